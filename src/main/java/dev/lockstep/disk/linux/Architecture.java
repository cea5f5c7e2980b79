package dev.lockstep.disk.linux;

/// The processor architecture.
final class Architecture {
    /// All other machines are treated as x86-64, the only other supported architecture.
    static final boolean IS_AARCH64 = System.getProperty("os.arch").equals("aarch64");

    private Architecture() {}
}
