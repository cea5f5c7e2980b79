package dev.lockstep.disk.linux;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The kernel's reason for a failure. The errno numbers are the same on all architectures except a few old ones.
@SuppressWarnings("ImmutableEnumChecker") // an unmodifiable list
public enum Errno {
    NOT_FOUND("no such file or directory", 2),
    EXISTS("a file or directory with that name already exists", 17),
    NOT_EMPTY("the directory is not empty", 39),
    /// The disk space, the inodes or the quota are exhausted. From [Inotify#addWatch], it means that the limit on
    /// watches has been reached.
    NO_SPACE("no space left", 28, 122),
    READ_ONLY("the file system is read-only", 30),
    PERMISSION("permission denied", 1, 13),
    IS_DIRECTORY("it is a directory", 21),
    /// A parent of the entry is not a directory. A parent that is a symlink can also cause this error.
    NOT_DIRECTORY("a component of the path is not a directory", 20),
    /// The entry or one of its parents is a symlink. Lockstep never follows symlinks.
    LOOP("a component of the path is a symlink", 40),
    /// The entry is a FIFO, a socket or a device. Lockstep never opens such entries.
    NOT_REGULAR("it is not a regular file", -1),
    OTHER_DEVICE("it is on another file system", 18),
    NAME_TOO_LONG("the name is too long", 36),
    /// The file system accepts only names in a certain encoding, as exFAT does.
    INVALID_NAME("the name is not valid on this file system", 84),
    TOO_MANY_LINKS("too many links", 31),
    TOO_MANY_OPEN("too many open files", 24, 23),
    TOO_LARGE("the file is too large", 27),
    BUSY("the file or device is busy", 16, 26),
    /// The kernel or the file system does not support the call or flag, or the request is impossible, such as
    /// moving a directory into itself.
    UNSUPPORTED("the kernel or the file system does not support this operation", 38, 95, 22),
    TRY_AGAIN("the resource is temporarily unavailable", 11),
    NO_ATTRIBUTE("no such extended attribute", 61),
    /// The disk or its connection failed, or the handle of an open file became stale.
    DEVICE_FAILED("the device failed", 5, 116, 19, 6, 107, 121),
    NO_MEMORY("the kernel is out of memory", 12),
    OTHER("the operation failed");

    private static final Map<Integer, Errno> BY_NUMBER = Stream.of(values())
            .flatMap(errno -> errno.numbers.stream().map(number -> Map.entry(number, errno)))
            .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue));

    private final String text;
    private final List<Integer> numbers;

    Errno(String text, Integer... numbers) {
        this.text = text;
        this.numbers = List.of(numbers);
    }

    public static Errno of(int number) {
        return BY_NUMBER.getOrDefault(number, OTHER);
    }

    /// A short description for the user.
    public String text() {
        return text;
    }
}
