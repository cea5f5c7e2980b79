package dev.lockstep.disk.folder.metadata;

import static dev.lockstep.base.model.Attributes.ROOT;
import static dev.lockstep.base.model.Attributes.STICKY;

import dev.lockstep.base.model.Attributes;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/// The permissions of an entry, reduced to what is safe on a copy that has another owner, no ACL and no sticky
/// bit.
///
/// @param mode the permission bits, 0 to 0777. The bits of the group apply only to `group`
/// @param group the group's name, or an id such as `+1001`
public record PlainMode(int mode, String group) {

    private static final int OWNER = 0700;
    private static final int OTHERS = 07;

    private static final int WRITE_FOR_NON_OWNERS = 0022;
    private static final Pattern NUMBER = Pattern.compile("\\d+");

    /// @param mode the replicated permission bits, with the sticky bit
    /// @param group the replicated `group` field, with its ACLs
    public static PlainMode ofReplicated(int mode, String group) {
        AccessList access = AccessLists.in(group).access();
        int bits = access.isEmpty()
                ? mode
                : access.under(mode & Attributes.MODE_MASK).modeAlone();
        String name = AccessLists.groupIn(group);
        // Releases up to 1.2 recorded no name for the group of root.
        return reduced(bits | (mode & STICKY), name.isEmpty() || name.equals("+0") ? ROOT : name);
    }

    /// @param entry the stat data with the access control lists
    /// @param group the name of the entry's group, as the JDK reports it
    public static PlainMode ofLocal(Stamp entry, String group) {
        AccessList access =
                AccessLists.parse(entry.lists() == null ? "" : entry.lists()).access();
        return reduced(access.isEmpty() ? entry.mode() : access.modeAlone() | (entry.mode() & STICKY), named(group));
    }

    private static PlainMode reduced(int mode, String group) {
        // On the copy, the original's owner is just a member of the group, or one of the others.
        int bits = AccessList.of(mode).forOtherOwner().mode();
        return new PlainMode((mode & STICKY) == 0 ? bits : bits & ~WRITE_FOR_NON_OWNERS, group);
    }

    /// The JDK reports a group without a name as a bare number.
    private static String named(String local) {
        return local.equals("0") ? ROOT : NUMBER.matcher(local).matches() ? "+" + local : local;
    }

    /// Returns the permission bits for a copy.
    ///
    /// @param local the name of the copy's group, as the JDK reports it; empty if it is unknown
    public int onCopyOfGroup(String local) {
        return group.equals(named(local)) ? mode : forAnyGroup();
    }

    /// With another group, each class of the copy has members and non-members of the original's group.
    private int forAnyGroup() {
        return AccessList.of(mode).forOtherGroup().mode();
    }

    /// Returns these permissions without those of the users who cannot enter a directory above the entry.
    public PlainMode below(PlainMode directory) {
        int passing = OWNER | ((directory.mode & 010) == 0 ? 0 : 070) | ((directory.mode & 01) == 0 ? 0 : OTHERS);
        if (passing == Attributes.MODE_MASK) {
            return this;
        }
        return new PlainMode((group.equals(directory.group) ? mode : forAnyGroup()) & passing, directory.group);
    }

    /// Returns the form for an HTTP header, such as `750 www-data`.
    public String encode() {
        return Integer.toOctalString(mode) + " " + URLEncoder.encode(group, StandardCharsets.UTF_8);
    }

    /// @throws IllegalArgumentException if the text is not a result of [#encode]
    public static PlainMode decode(String text) {
        if (!text.matches("[0-7]{1,3} \\S+")) {
            throw new IllegalArgumentException("invalid permissions: " + text);
        }
        String[] parts = text.split(" ", 2);
        return new PlainMode(Integer.parseInt(parts[0], 8), URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
    }
}
