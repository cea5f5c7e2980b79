package dev.lockstep.disk.linux;

/// The processor architecture.
final class Architecture {
    /// True on 64-bit ARM. Any other machine is treated as x86-64, which is the only other supported
    /// architecture.
    static final boolean IS_AARCH64 = System.getProperty("os.arch").equals("aarch64");

    private Architecture() {}
}
