package dev.lockstep.disk.index;

/// Flags for the folder index record of a file that a program has open for writing.
///
/// @param isMidway whether the recorded content was read while the program was writing, and may be incomplete
/// @param isOvertaken whether this node has appended replicated bytes to the file since the program opened it.
///     The program may not have seen those bytes. If the program writes a version without those bytes, that
///     version is treated as a conflict
public record Writer(boolean isMidway, boolean isOvertaken) {
    public static final Writer NONE = new Writer(false, false);
    public static final Writer MIDWAY = new Writer(true, false);
    public static final Writer OVERTAKEN = new Writer(false, true);

    public boolean isOpen() {
        return isMidway || isOvertaken;
    }
}
