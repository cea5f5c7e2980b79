package dev.lockstep.disk.owners;

/// The users and groups that a machine knows.
public record MachineAccounts(AccountLookup users, AccountLookup groups) {
    public static final MachineAccounts SYSTEM = new MachineAccounts(
            new NativeLookup("getpwuid_r", "getpwnam_r"), new NativeLookup("getgrgid_r", "getgrnam_r"));
}
