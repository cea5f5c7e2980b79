package dev.lockstep.cluster.consensus.ratis;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;

/// Runs an action on the thread that writes the Raft log, whenever that thread logs a certain message at any
/// level. Ratis has no other hook between the steps of that thread.
public final class LogMessageHook extends TurboFilter implements AutoCloseable {
    private final LoggerContext logs = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final String message;
    private final String group;
    private final Consumer<String> action;

    /// @param action receives the name of the writer, which begins with the id of its member
    public LogMessageHook(String message, UUID group, Consumer<String> action) {
        this.message = message;
        this.group = RaftGroupId.valueOf(group).toString();
        this.action = action;
        logs.addTurboFilter(this);
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] parameters,
            @Nullable Throwable thrown) {
        if (message.equals(format)
                && parameters != null
                && parameters[0] instanceof String writer
                && writer.contains(group)) {
            action.accept(writer);
        }
        return FilterReply.NEUTRAL;
    }

    @Override
    public void close() {
        logs.getTurboFilterList().remove(this);
    }
}
