package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Attributes;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The access control lists (ACLs) of a file or directory. In text form, the entries are separated by commas, as
/// in `u::rw,u:games:r,g::-,m::r,o::-`. Entries of the default ACL begin with `d:`.
///
/// The lists are replicated in the group field, after the group's name and a comma. Releases without support for
/// ACLs treat the whole field as the name of a group.
///
/// @param access the access ACL; empty if the permission bits are sufficient
/// @param defaults the default ACL for new entries in a directory; empty if there is none
public record AccessLists(AccessList access, AccessList defaults) {
    public static final AccessLists NONE = new AccessLists(AccessList.NONE, AccessList.NONE);

    private static final String DEFAULT = "d:";
    private static final Pattern RULE = Pattern.compile("(?:d:)?(?:[ug]:[^,]*|[mo]:):(?:-|r?w?x?)");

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

    /// Replaces names with ids, or ids with names, in both lists. See [AccessList#translated].
    public AccessLists translated(UnaryOperator<String> translation) {
        return new AccessLists(access.translated(translation), defaults.translated(translation));
    }

    /// Adds to both local ACLs the replicated entries that this node could not set on its disk. See
    /// [AccessList#completed].
    public AccessLists completed(AccessLists agreed, AccessLists left) {
        return new AccessLists(
                access.completed(agreed.access, left.access), defaults.completed(agreed.defaults, left.defaults));
    }

    /// Drops the access ACL if it has no named users or groups. The permission bits already express such an ACL.
    public AccessLists besideMode() {
        return access.named().isEmpty() ? new AccessLists(AccessList.NONE, defaults) : this;
    }

    // --- encoding in the replicated group field ---

    /// Extracts the group name from the `group` field of the replicated attributes. ACLs may follow the name in
    /// that field, and are left out.
    public static String groupIn(String replicated) {
        int comma = replicated.indexOf(',');
        boolean isFollowed = comma >= 0
                && Stream.of(replicated.substring(comma + 1).split(",", -1)).allMatch(RULE.asMatchPredicate());
        return isFollowed ? replicated.substring(0, comma) : replicated;
    }

    /// Extracts the ACLs from the `group` field of the replicated attributes, where they follow the group name.
    public static AccessLists in(String replicated) {
        int end = groupIn(replicated).length();
        return end == replicated.length() ? NONE : parse(replicated.substring(end + 1));
    }

    /// Builds the `group` field of the replicated attributes: the group name, followed by these ACLs. Returns
    /// only the name if the lists are empty or too long, or if a user or group name contains a comma.
    public String behind(String group) {
        String replicated = isEmpty() ? group : group + "," + this;
        return Attributes.isGroupField(replicated) && in(replicated).equals(this) ? replicated : group;
    }
}
