package dev.lockstep.it;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/// One cluster for the tests of a class and then for those of another class, since starting three nodes takes ten
/// seconds of processor time. Nodes that a test leaves dead or stopped run again before the next test, and the
/// folders are emptied for the next class. After a failed test the logs are printed, and the next test gets a new
/// cluster.
final class SharedCluster implements TestInstancePreConstructCallback, AfterEachCallback, AfterAllCallback {
    /// To found a cluster takes less time than to delete more entries.
    private static final int ENTRIES_MAX = 1_500;

    /// The cluster with the usual flags that the last class had. It ends with the virtual machine.
    private static @Nullable LocalCluster spare;

    private static final AtomicInteger AREAS = new AtomicInteger();

    private final List<String> flags;
    private final int[] embedded;
    private @Nullable LocalCluster cluster;

    /// @param flags of each node's virtual machine, besides the usual ones
    SharedCluster(String... flags) {
        this(List.of(flags));
    }

    private SharedCluster(List<String> flags, int... embedded) {
        this.flags = flags;
        this.embedded = embedded;
    }

    /// For a class whose tests need no signal, user, namespace or heap limit; see [EmbeddedNode].
    static SharedCluster inThisJvm() {
        return new SharedCluster().embedding(1, 2, 3);
    }

    /// See [LocalCluster#embedding].
    SharedCluster embedding(int... numbers) {
        return new SharedCluster(flags, numbers);
    }

    private boolean isUsual() {
        return flags.isEmpty() && embedded.length == 0;
    }

    LocalCluster cluster() {
        if (cluster == null) {
            throw new IllegalStateException("only during a test");
        }
        return cluster;
    }

    /// A directory of the test's own that stands on every node.
    Area area() throws IOException {
        return Area.open(cluster(), "area" + AREAS.incrementAndGet());
    }

    /// Runs before the test object is made, so that its fields can hold the cluster.
    @Override
    public void preConstructTestInstance(TestInstanceFactoryContext factory, ExtensionContext context)
            throws Exception {
        boolean isNewHere = cluster == null;
        if (isNewHere && isUsual()) {
            cluster = spare;
            spare = null;
        }
        if (cluster == null) {
            cluster = LocalCluster.founded(flags, embedded);
            return;
        }
        try {
            cluster.contAll();
            cluster.startAll();
            if (isNewHere) {
                cluster.empty();
            }
        } catch (Exception | Error e) {
            abandon("NOT READY BEFORE " + context.getDisplayName());
            throw e;
        }
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        if (context.getExecutionException().isPresent()) {
            abandon("FAILED " + context.getDisplayName());
        }
    }

    private void abandon(String why) throws IOException {
        if (cluster != null) {
            System.err.println(why + "\n" + cluster.report());
            cluster.close();
            cluster = null;
        }
    }

    @Override
    public void afterAll(ExtensionContext context) throws Exception {
        if (cluster == null) {
            return;
        }
        if (isUsual() && isSmall(cluster)) {
            cluster.stopAll();
            spare = cluster;
        } else {
            cluster.close();
        }
        cluster = null;
    }

    private static boolean isSmall(LocalCluster cluster) throws IOException, InterruptedException {
        List<Node> running = cluster.running();
        return !running.isEmpty() && running.getFirst().status().get("entries").asLong() <= ENTRIES_MAX;
    }
}
