package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.ExtendedAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/// Which extended attributes a cluster replicates. Each value includes the values before it.
public enum AttributeSelection {
    NONE("none", 0),
    /// The namespace `user`, in which Samba stores alternate data streams and DOS attributes.
    USER("user", 1),
    /// The namespace `user`, and the attribute in which Samba stores Windows permissions.
    USER_AND_NTACL("user,security.NTACL", 2);

    private final String text;
    private final int number;

    AttributeSelection(String text, int number) {
        this.text = text;
        this.number = number;
    }

    /// Returns the value of the setting `extended-attributes`.
    public String text() {
        return text;
    }

    /// Returns the number that stands for this selection in the log and on disk.
    public int number() {
        return number;
    }

    /// @throws IllegalArgumentException if no selection has this number
    public static AttributeSelection of(int number) {
        return Arrays.stream(values())
                .filter(selection -> selection.number == number)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("unknown selection of attributes: " + number));
    }

    /// Parses the setting `extended-attributes`. The order of the list, spaces and upper case do not matter.
    public static Optional<AttributeSelection> parse(String setting) {
        return Arrays.stream(values())
                .filter(selection -> words(selection.text).equals(words(setting.isBlank() ? NONE.text : setting)))
                .findFirst();
    }

    private static List<String> words(String list) {
        return Arrays.stream(list.toLowerCase(Locale.ROOT).split(","))
                .map(word -> word.strip().replace("user.*", "user"))
                .sorted()
                .toList();
    }

    public boolean includes(AttributeSelection other) {
        return number >= other.number;
    }

    /// Returns whether the attribute is replicated. The attributes that a node writes for itself never are.
    public boolean includes(Bytes name) {
        String known = name.toUtf8();
        boolean isOwn = known.equals("user.lockstep") || known.startsWith("user.lockstep.");
        return name.equals(ExtendedAttributes.NTACL)
                ? this == USER_AND_NTACL
                : this != NONE && known.startsWith("user.") && !isOwn;
    }
}
