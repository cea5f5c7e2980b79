package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;

/// Counts the work of a running node with the JDK's flight recorder, so that Lockstep itself needs no counters
/// for this.
final class Counting {
    private final Node node;
    private final Path file;

    /// A kind of work, with the methods whose calls are counted for it.
    enum Count {
        /// System calls for the folder, its inotify watch and the content store. Calls by the databases and for
        /// the network are not included.
        SYSTEM_CALLS("dev.lockstep.disk.linux.NativeCalls::call"),
        STORE_OPERATIONS(
                "dev.lockstep.disk.index.rocksdb.RocksIndexStore::get",
                "dev.lockstep.disk.index.rocksdb.RocksIndexStore::scan",
                "dev.lockstep.cluster.catalog.rocksdb.Generation$Reading::get",
                "dev.lockstep.cluster.catalog.rocksdb.Generation$Reading::scan",
                "org.rocksdb.AbstractWriteBatch::put",
                "org.rocksdb.AbstractWriteBatch::delete"),
        HASH_PASSES("dev.lockstep.base.model.Digest::finish"),
        COMPARISONS("dev.lockstep.replication.scan.compare.FolderScanner::compare"),
        ALLOCATED_KB;

        private final String methods;

        Count(String... methods) {
            this.methods = String.join(";", methods);
        }

        private Stream<String> methods() {
            return Stream.of(methods.split(";")).filter(method -> !method.isEmpty());
        }
    }

    private Counting(Node node, Path file) {
        this.node = node;
        this.file = file;
    }

    static Counting begin(Node node, Path file) throws IOException, InterruptedException {
        String methods = Stream.of(Count.values()).flatMap(Count::methods).collect(Collectors.joining(";"));
        node.diagnose(
                "JFR.start name=counts settings=none +jdk.GCHeapSummary#enabled=true +jdk.MethodTiming#enabled=true"
                        + " +jdk.MethodTiming#period=endChunk +jdk.MethodTiming#filter=" + methods,
                "GC.run");
        return new Counting(node, file);
    }

    Map<Count, Double> end() throws IOException, InterruptedException {
        node.diagnose("GC.run", "JFR.stop name=counts filename=" + file);
        List<RecordedEvent> events = RecordingFile.readAllEvents(file);
        Map<String, Long> calls = calls(events);
        Map<Count, Double> counts = new EnumMap<>(Count.class);
        for (Count count : Count.values()) {
            // Check that the recording contains every listed method. Otherwise, a method that was renamed would
            // silently count as zero calls.
            assertThat(calls.keySet()).containsAll(count.methods().toList());
            counts.put(count, count.methods().mapToDouble(calls::get).sum());
        }
        counts.put(Count.ALLOCATED_KB, allocatedBytes(events) / 1000.0);
        return counts;
    }

    /// Returns the number of calls for each method name. Overloaded methods call each other, so the result uses
    /// the highest count among the overloads instead of their sum.
    private static Map<String, Long> calls(List<RecordedEvent> events) {
        Map<String, Long> calls = new HashMap<>();
        for (RecordedEvent event : of("jdk.MethodTiming", events)) {
            RecordedMethod method = event.getValue("method");
            calls.merge(method.getType().getName() + "::" + method.getName(), event.getLong("invocations"), Math::max);
        }
        return calls;
    }

    /// Returns the number of bytes allocated since the first garbage collection in the recording. This is the sum
    /// of the heap growth between consecutive collections.
    private static long allocatedBytes(List<RecordedEvent> events) {
        long sum = 0;
        long leftBytes = -1;
        for (RecordedEvent event : of("jdk.GCHeapSummary", events)) {
            if (event.getString("when").equals("After GC")) {
                leftBytes = event.getLong("heapUsed");
            } else if (leftBytes >= 0) {
                sum += event.getLong("heapUsed") - leftBytes;
            }
        }
        return sum;
    }

    private static List<RecordedEvent> of(String type, List<RecordedEvent> events) {
        return events.stream()
                .filter(event -> event.getEventType().getName().equals(type))
                .sorted(Comparator.comparing(RecordedEvent::getStartTime))
                .toList();
    }
}
