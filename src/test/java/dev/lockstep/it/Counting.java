package dev.lockstep.it;

import dev.lockstep.benchmark.MethodCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/// Counts the work of a running node with the JDK's flight recorder.
final class Counting {
    private final Node node;
    private final Path file;

    /// A kind of work, with the methods whose calls are counted for it.
    enum Count {
        SYSTEM_CALLS(MethodCalls.SYSTEM_CALL),
        STORE_OPERATIONS(
                "dev.lockstep.disk.index.rocksdb.RocksIndexStore::get",
                "dev.lockstep.disk.index.rocksdb.RocksIndexStore::scan",
                "dev.lockstep.cluster.catalog.rocksdb.Generation$Reading::get",
                "dev.lockstep.cluster.catalog.rocksdb.Generation$Reading::scan",
                "org.rocksdb.AbstractWriteBatch::put",
                "org.rocksdb.AbstractWriteBatch::delete"),
        HASH_PASSES(MethodCalls.HASH_PASS),
        COMPARISONS(MethodCalls.COMPARISON),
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
        MethodCalls calls = new MethodCalls(events);
        Map<Count, Double> counts = new EnumMap<>(Count.class);
        for (Count count : Count.values()) {
            counts.put(count, (double) calls.sum(count.methods().toList()));
        }
        counts.put(Count.ALLOCATED_KB, allocatedBytes(events) / 1000.0);
        return counts;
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
