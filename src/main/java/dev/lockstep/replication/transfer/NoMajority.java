package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Causes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Signals that the content of a file could not be stored on a majority of the voters.
public final class NoMajority extends IOException {
    private final String remediable;

    NoMajority(int holders, int voters, List<String> reasons) {
        this(holders, voters, reasons.stream().sorted().collect(Collectors.joining("; ")));
    }

    private NoMajority(int holders, int voters, String remediable) {
        super("the file content is stored on only " + holders + " of " + voters + " nodes"
                + (remediable.isEmpty() ? "" : ": " + remediable));
        this.remediable = remediable;
    }

    /// Returns a text that lists the voters that could not write the content to disk, with their reasons. Returns
    /// empty if the failure was not caused by such a refusal.
    public static Optional<String> refusals(@Nullable Throwable failure) {
        return Causes.find(failure, NoMajority.class).map(few -> few.remediable).filter(text -> !text.isEmpty());
    }
}
