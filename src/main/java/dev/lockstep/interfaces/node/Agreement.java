package dev.lockstep.interfaces.node;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ratis.RatisConfig;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.JoinAnswers;
import dev.lockstep.cluster.members.KnownMembers;
import dev.lockstep.cluster.members.MemberAddresses;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.history.query.LogProgress;
import dev.lockstep.history.verify.CatalogComparison;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.function.LongConsumer;

/// The consensus subsystem of a node: the Raft log, the catalog that is built from the log, and the members of
/// the cluster.
///
/// @param questions sends requests to the voters that store the folder. This excludes the witness, a voter
///     without a folder
/// @param withWitness sends requests to the servers and to the witness
record Agreement(
        Consensus consensus,
        CatalogDriver driver,
        LogProgress progress,
        CatalogComparison comparison,
        Members members,
        PeerQuestions questions,
        PeerQuestions withWitness) {
    /// Starts the Raft log, and begins to answer the membership calls of other nodes.
    ///
    /// @param onApplied runs on the thread that applies commits, each time the catalog reaches a new log index
    static Agreement start(ThisRun run, Endpoint endpoint, Storage storage, Runnable onApplied)
            throws StartRefused, IOException, InterruptedException {
        Catalog catalog = storage.catalog();
        Member self = endpoint.self();
        PeerPort port = endpoint.port();
        CatalogComparison comparison = new CatalogComparison(run.node(), catalog);
        LogProgress progress = run.life().add(new LogProgress(catalog.appliedIndex()));
        run.directory().followClusterFormat(catalog.clusterFormat());
        LongConsumer passed = logIndex -> {
            run.directory().followClusterFormat(catalog.clusterFormat());
            comparison.applied(logIndex);
            progress.passed(logIndex);
            onApplied.run();
        };
        CatalogDriver driver = new CatalogDriver(catalog, run.lastRun().syncedIndex(), passed, run.life()::fail);
        RatisConsensus consensus =
                run.life().add(RatisConsensus.start(ratisConfig(run, endpoint), port, driver, storage.disk()));
        if (consensus.isOlder()) {
            run.lastRun().markRestored();
        }
        Members members = new Members(
                self,
                consensus,
                catalog,
                endpoint.addresses(),
                port,
                run.config().state(),
                InstantSource.system());
        PeerQuestions servers = new PeerQuestions(self, port, members::servers, members::all);
        endpoint.top().describeByNumber(() -> run.config().asksForOwnerNumbers() || catalog.hasOwnerNumbers());
        KnownMembers known = new KnownMembers(endpoint.identity(), consensus, port);
        port.trust(known);
        port.serve(
                JoinAnswers.PREFIX,
                new JoinAnswers(
                        endpoint.identity().cluster(),
                        members,
                        catalog,
                        storage.folder(),
                        port,
                        InstantSource.system(),
                        () -> endpoint.top().describeWith(servers)));
        port.serve("cluster.", (caller, method, request) -> switch (method) {
            case KnownMembers.LIST -> known.list();
            case MemberAddresses.EXCHANGE -> endpoint.addresses().exchange(caller, request, port);
            default -> throw CodedException.unknownCall(method);
        });
        return new Agreement(
                consensus,
                driver,
                progress,
                comparison,
                members,
                servers,
                new PeerQuestions(self, port, members::list, members::all));
    }

    private static RatisConfig ratisConfig(ThisRun run, Endpoint endpoint) {
        Identity identity = endpoint.identity();
        return new RatisConfig(
                identity.cluster(),
                endpoint.self(),
                identity.isJoiner() ? List.of() : identity.members(),
                run.directory().part("raft"),
                !StateDirectory.hasRun(run.directory().path()),
                Long.getLong("lockstep.snapshotTriggerEntries", RatisConfig.SNAPSHOT_TRIGGER_ENTRIES),
                Integer.getInteger("lockstep.segmentBytesMax", RatisConfig.SEGMENT_BYTES_MAX),
                RatisConfig.SILENCE_MILLIS);
    }
}
