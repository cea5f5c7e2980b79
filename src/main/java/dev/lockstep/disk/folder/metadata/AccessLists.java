package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Attributes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The access control lists of a file or directory. In text form the entries are separated by commas, and those of
/// the default list begin with `d:`, for example `u::rw,u:games:r,g::-,m::r,o::-`. The lists are replicated in the
/// group's field, after its name and a comma; builds without support for lists treat the whole as the name of a
/// group.
///
/// @param access   empty if the permission bits are sufficient
/// @param defaults for new entries in a directory; empty if there are none
public record AccessLists(AccessList access, AccessList defaults) {
    public static final AccessLists NONE = new AccessLists(AccessList.NONE, AccessList.NONE);

    private static final String DEFAULT = "d:";
    private static final String RULE = "(?:d:)?(?:[ug]:[^,]*|[mo]:):(?:-|r?w?x?)";
    private static final Pattern TEXT = Pattern.compile(RULE + "(?:," + RULE + ")*");

    public static AccessLists parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        List<String> access = new ArrayList<>();
        List<String> defaults = new ArrayList<>();
        for (String rule : text.split(",", -1)) {
            if (rule.startsWith(DEFAULT)) {
                defaults.add(rule.substring(DEFAULT.length()));
            } else {
                access.add(rule);
            }
        }
        return new AccessLists(AccessList.parse(access), AccessList.parse(defaults));
    }

    @Override
    public String toString() {
        if (isEmpty()) {
            return "";
        }
        List<String> rules = new ArrayList<>(access.text());
        defaults.text().forEach(rule -> rules.add(DEFAULT + rule));
        return String.join(",", rules);
    }

    public boolean isEmpty() {
        return access.isEmpty() && defaults.isEmpty();
    }

    /// The users and groups that either list names, such as `u:games`.
    public List<String> named() {
        return Stream.concat(access.named().stream(), defaults.named().stream()).toList();
    }

    /// See [AccessList#translated].
    public AccessLists translated(UnaryOperator<String> translation) {
        return new AccessLists(access.translated(translation), defaults.translated(translation));
    }

    /// See [AccessList#completed].
    public AccessLists completed(AccessLists agreed, AccessLists left) {
        return new AccessLists(
                access.completed(agreed.access, left.access), defaults.completed(agreed.defaults, left.defaults));
    }

    /// Drops an access list that names nobody, because the permission bits are equivalent.
    public AccessLists besideMode() {
        return access.named().isEmpty() ? new AccessLists(AccessList.NONE, defaults) : this;
    }

    // --- replicated after the name of a group ---

    /// The name of the group without the lists.
    public static String groupIn(String replicated) {
        int comma = replicated.indexOf(',');
        boolean isFollowed = comma >= 0
                && TEXT.matcher(replicated)
                        .region(comma + 1, replicated.length())
                        .matches();
        return isFollowed ? replicated.substring(0, comma) : replicated;
    }

    /// The lists after the name of the group.
    public static AccessLists in(String replicated) {
        int end = groupIn(replicated).length();
        return end == replicated.length() ? NONE : parse(replicated.substring(end + 1));
    }

    /// @return the name alone if there are no lists, they are too long, or a name in them contains a comma
    public String behind(String group) {
        String replicated = isEmpty() ? group : group + "," + this;
        return Attributes.isName(replicated) && in(replicated).equals(this) ? replicated : group;
    }
}
