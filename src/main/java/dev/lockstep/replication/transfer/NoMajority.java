package dev.lockstep.replication.transfer;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Too few voters have taken a content.
public final class NoMajority extends IOException {
    private static final long serialVersionUID = 1;

    private final String remediable;

    NoMajority(int holders, int voters, List<String> reasons) {
        this(holders, voters, reasons.stream().sorted().collect(Collectors.joining("; ")));
    }

    private NoMajority(int holders, int voters, String remediable) {
        super("the content is on " + holders + " of " + voters + " nodes only"
                + (remediable.isEmpty() ? "" : ": " + remediable));
        this.remediable = remediable;
    }

    /// The voters whose disks have refused the content, and why, if a failure is of this kind.
    public static Optional<String> refusals(@Nullable Throwable failure) {
        if (failure instanceof NoMajority few) {
            return Optional.of(few.remediable).filter(text -> !text.isEmpty());
        }
        return failure == null ? Optional.empty() : refusals(failure.getCause());
    }
}
