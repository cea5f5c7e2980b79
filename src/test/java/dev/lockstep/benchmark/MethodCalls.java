package dev.lockstep.benchmark;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;

/// The calls that the JDK's flight recorder has counted, so that Lockstep itself needs no counters. A method is
/// named as in the recorder's filter: `package.Class::method`.
public final class MethodCalls {
    public static final String EVENT = "jdk.MethodTiming";

    /// The system calls for the folder, its inotify watch and the content store, but not those of the databases and
    /// the network.
    public static final String SYSTEM_CALL = "dev.lockstep.disk.linux.NativeCalls::call";

    public static final String HASH_PASS = "dev.lockstep.base.model.Digest::finish";
    public static final String COMPARISON = "dev.lockstep.replication.scan.compare.FolderScanner::compare";

    private final Map<String, Long> calls = new HashMap<>();

    /// Overloaded methods call each other, so a name gets the highest count of its overloads instead of their sum.
    public MethodCalls(List<RecordedEvent> events) {
        for (RecordedEvent event : events) {
            if (event.getEventType().getName().equals(EVENT)) {
                RecordedMethod method = event.getValue("method");
                calls.merge(
                        method.getType().getName() + "::" + method.getName(), event.getLong("invocations"), Math::max);
            }
        }
    }

    /// Fails if the recording lacks one of the methods, because a renamed method would otherwise count as never called.
    public long sum(List<String> methods) {
        assertThat(calls.keySet()).containsAll(methods);
        return methods.stream().mapToLong(calls::get).sum();
    }
}
