package dev.lockstep.it;

import java.io.IOException;
import java.net.ConnectException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/// Shares one cluster among the tests of a class, and then passes it on to the next class, because starting three
/// nodes takes ten seconds of processor time.
///
/// Nodes that a test has killed or paused are running again before the next test. The folders are emptied for the
/// next class. After a failed test, the logs are printed and the next test gets a new cluster.
final class SharedCluster implements TestInstancePreConstructCallback, AfterEachCallback, AfterAllCallback {
    /// The maximum number of files and directories in a reusable cluster. Above this number, creating a new
    /// cluster is faster than emptying the folders.
    private static final int ENTRIES_MAX = 1_500;

    /// The cluster with default flags that the previous test class has left for reuse. It is shut down when the
    /// JVM exits.
    private static @Nullable LocalCluster spare;

    private static final AtomicInteger AREAS = new AtomicInteger();

    private final List<String> flags;
    private final int[] embedded;
    private @Nullable LocalCluster cluster;

    /// @param flags additional flags for the JVM of each node
    SharedCluster(String... flags) {
        this(List.of(flags));
    }

    private SharedCluster(List<String> flags, int... embedded) {
        this.flags = flags;
        this.embedded = embedded;
    }

    /// Runs all three nodes in the test's JVM, see [EmbeddedNode]. Use this if the tests need no signals, and no
    /// separate user, namespace or heap limit.
    static SharedCluster inThisJvm() {
        return new SharedCluster().embedding(1, 2, 3);
    }

    /// Runs the nodes with these numbers in the test's JVM, see [LocalCluster#embedding].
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

    /// Creates a new directory for one test, and waits until it exists on every node.
    Area area() throws IOException {
        return Area.open(cluster(), "area" + AREAS.incrementAndGet());
    }

    /// Runs before the test instance is constructed, so that its field initializers can use the cluster.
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

    /// Asks the first node that answers. The last test may have started a node without waiting for it.
    private static boolean isSmall(LocalCluster cluster) throws IOException, InterruptedException {
        for (Node node : cluster.running()) {
            try {
                return node.status().get("entries").asLong() <= ENTRIES_MAX;
            } catch (ConnectException starting) {
                System.err.println(node.id() + " does not answer yet");
            }
        }
        return false;
    }
}
