package dev.lockstep.disk.index;

/// A program that has a recorded file open for writing.
///
/// @param isMidway whether the recorded content was read while it was writing, and may be a part
/// @param isOvertaken whether this node has appended to the file since the program opened it. The program may have
///     read the shorter content, so only an edit that keeps the appended bytes is based on the recorded revision
public record Writer(boolean isMidway, boolean isOvertaken) {
    public static final Writer NONE = new Writer(false, false);
    public static final Writer MIDWAY = new Writer(true, false);
    public static final Writer OVERTAKEN = new Writer(false, true);

    public boolean isOpen() {
        return isMidway || isOvertaken;
    }
}
