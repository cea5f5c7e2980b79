package dev.lockstep.disk.index;

/// Describes how a program that has a file open for writing affects the file's index record.
///
/// @param isMidway whether the recorded content was read while the program was writing, and may be incomplete
/// @param isOvertaken whether this node has appended to the file since the program opened it. The program may
///     have read the shorter content, so its edit counts as based on the recorded revision only if the edit keeps
///     the appended bytes
public record Writer(boolean isMidway, boolean isOvertaken) {
    public static final Writer NONE = new Writer(false, false);
    public static final Writer MIDWAY = new Writer(true, false);
    public static final Writer OVERTAKEN = new Writer(false, true);

    public boolean isOpen() {
        return isMidway || isOvertaken;
    }
}
