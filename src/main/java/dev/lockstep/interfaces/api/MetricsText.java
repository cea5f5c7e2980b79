package dev.lockstep.interfaces.api;

import dev.lockstep.cluster.members.Members;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.node.status.HistoryStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.StageTime;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/// Formats the status of a node in the Prometheus text format. Labels never contain the paths of files.
final class MetricsText {
    private MetricsText() {}

    private record Figure(String name, String help, Labels labels, double value) {
        /// Returns a copy of this sample with a `folder` label and with the name prefix `lockstep_folder_`.
        Figure of(String folder) {
            return new Figure(name.replace("lockstep_", "lockstep_folder_"), help, labels.add("folder", folder), value);
        }
    }

    /// The counts since the node started, the current lag, and the current mirrors.
    record Totals(long changes, long sentBytes, long streamFallbacks, long lag, Responses.MirrorCount mirrors) {}

    static String of(
            NodeStatus status,
            Members members,
            List<StageTime> times,
            Duration longestTask,
            Totals totals,
            List<LockState.Holder> locks,
            FolderRegistry folders)
            throws IOException {
        List<Figure> figures = figures(status, folders);
        figures.add(gauge(
                "lockstep_loop_longest_task_seconds",
                "Longest time that the node's control loop spent on a single task in the last 5 to 10 minutes",
                longestTask));
        figures.add(gauge(
                "lockstep_servers",
                "Number of voters that store the folder",
                members.servers().size()));
        figures.add(flag(
                "lockstep_witnesses",
                "Number of voters that do not store the folder",
                members.witness().isPresent()));
        figures.add(gauge(
                "lockstep_readers",
                "Number of members that store the folder and never vote",
                members.readers().size()));
        figures.add(gauge(
                "lockstep_stream_fallbacks",
                "Number of file transfers since startup that used remote procedure calls because the streaming"
                        + " connection failed",
                totals.streamFallbacks()));
        figures.add(gauge(
                "lockstep_lag_commits",
                "Number of commits that are not completely written to the folder yet",
                totals.lag()));
        figures.addAll(locks(locks));
        figures.addAll(mirrors(totals.mirrors()));
        for (FolderRegistry.Row row : folders.rows(status)) {
            List<Figure> own = row.status() == null ? new ArrayList<>() : figures(row.status(), folders);
            own.add(flag(
                    "lockstep_up",
                    "1 while the node that replicates this folder is running and responding",
                    row.status() != null));
            own.add(flag("lockstep_stopped", "1 if an administrator has stopped this folder", row.isStopped()));
            own.forEach(figure -> figures.add(figure.of(row.folder())));
        }
        List<MetricSnapshot> all = new ArrayList<>(List.of(
                stages(times),
                counter(
                        "lockstep_changes",
                        "Number of entries that commits have changed since startup",
                        totals.changes()),
                counter("lockstep_sent_bytes", "Bytes sent to other nodes since startup", totals.sentBytes())));
        figures.stream().collect(Collectors.groupingBy(Figure::name)).values().forEach(one -> all.add(series(one)));
        MetricSnapshots snapshots = new MetricSnapshots(all);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrometheusTextFormatWriter.create().write(out, snapshots);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static List<Figure> figures(NodeStatus status, FolderRegistry folders) {
        List<Figure> all = new ArrayList<>(log(status));
        all.addAll(folder(status));
        all.addAll(undone(status.undone()));
        all.addAll(history(status.history(), status.historyBytes()));
        all.addAll(lag(status));
        folders.findings(status.folder()).stream()
                .map(one -> Labels.of("code", one.code(), "severity", one.severity(), "subject", one.subject()))
                .distinct()
                .forEach(labels -> all.add(new Figure("lockstep_finding", "1 for each current finding", labels, 1)));
        return all;
    }

    private static List<Figure> log(NodeStatus status) {
        return List.of(
                flag(
                        "lockstep_leader",
                        "1 while this node is the leader",
                        status.role().equals("leader")),
                flag("lockstep_quorum", "1 while this node can reach a majority of the voters", status.hasQuorum()),
                gauge("lockstep_term", "Current Raft term", status.term()),
                gauge("lockstep_commit_index", "Log index of the last committed change", status.commitIndex()),
                gauge(
                        "lockstep_applied_index",
                        "Log index of the last change applied to the catalog",
                        status.appliedIndex()),
                gauge(
                        "lockstep_placed_index",
                        "Log index of the last change written to the folder",
                        status.placedIndex()),
                gauge(
                        "lockstep_snapshot_index",
                        "Log index of the last change included in a snapshot",
                        status.snapshotIndex()));
    }

    private static List<Figure> folder(NodeStatus status) {
        return List.of(
                flag(
                        "lockstep_in_sync",
                        "1 while the folder matches the committed state of the cluster",
                        status.inSync()),
                gauge("lockstep_entries", "Number of entries in the folder", status.entries()),
                gauge(
                        "lockstep_pending_changes",
                        "Number of local changes that are not committed yet",
                        status.pending()),
                gauge(
                        "lockstep_entries_to_place",
                        "Number of committed entries that are not written to the folder yet",
                        status.toPlace()),
                gauge(
                        "lockstep_unplaceable_entries",
                        "Number of entries that cannot be written to the folder",
                        status.unplaceable().size()),
                gauge(
                        "lockstep_unreadable_entries",
                        "Number of entries that cannot be read from the folder",
                        status.unreadable().size()),
                gauge(
                        "lockstep_unsupported_entries",
                        "Number of entries that are not replicated because of their file type",
                        status.unsupported().size()),
                gauge(
                        "lockstep_files_without_room",
                        "Number of local files that are waiting for free disk space on a majority of the servers",
                        status.noRoom().size()),
                gauge(
                        "lockstep_contents_with_too_few_holders",
                        "Number of file versions that are missing on this server and stored on fewer than a majority"
                                + " of the servers; add up the values of all servers",
                        status.holders().tooFew()),
                gauge(
                        "lockstep_files_without_holder",
                        "Number of files whose data is not stored on any server",
                        status.holders().none()),
                gauge(
                        "lockstep_database_lag_seconds",
                        "Longest time for which a SQLite transaction has waited on this node",
                        Duration.ofMillis(status.databases().lagMillis())),
                gauge("lockstep_conflict_copies", "Number of conflict copies in the catalog", status.conflicts()),
                gauge(
                        "lockstep_loose_places",
                        "Number of directories that were added with lockstep place but are not being replicated",
                        status.loosePlaces().size()),
                flag(
                        "lockstep_deletions_halted",
                        "1 while this node has stopped replicating deletions",
                        status.deletionsHalted() != null),
                flag(
                        "lockstep_watch_degraded",
                        "1 while inotify does not watch the whole folder",
                        !status.watch().equals("ok")),
                gauge(
                        "lockstep_watched_directories",
                        "Number of directories that inotify watches",
                        status.watchedDirectories()),
                gauge("lockstep_disk_bytes", "Size of the folder's file system", status.diskBytes()),
                gauge("lockstep_free_bytes", "Free space on the folder's file system", status.freeBytes()));
    }

    private static List<Figure> history(HistoryStatus history, long bytes) {
        long nowMillis = System.currentTimeMillis();
        return List.of(
                gauge("lockstep_history_bytes", "Disk usage of the old versions on this node", bytes),
                gauge(
                        "lockstep_history_complete_seconds",
                        "Age of the oldest state to which the folder can be rewound without missing files",
                        Duration.ofMillis(nowMillis - history.completeSince())),
                gauge(
                        "lockstep_history_deleted_seconds",
                        "How far back the history has the last version of every deleted or overwritten file",
                        Duration.ofMillis(nowMillis - history.deletedSince())),
                new Figure(
                        "lockstep_history_pruned_early",
                        "1 if a limit forced this node to prune the last version of a file before that version reached"
                                + " history-age",
                        Labels.of("limit", Objects.requireNonNullElse(history.prunedEarlyBy(), "none")),
                        history.prunedEarlyBy() == null ? 0 : 1),
                gauge(
                        "lockstep_erasing_members",
                        "Number of members that have not finished erasing the versions selected with lockstep erase",
                        history.erasing().size()));
    }

    private static List<Figure> locks(List<LockState.Holder> locks) {
        long nowMillis = System.currentTimeMillis();
        long oldestMillis = locks.stream().mapToLong(LockState.Holder::since).reduce(nowMillis, Math::min);
        return List.of(
                gauge("lockstep_locks_held", "Number of cluster locks that are held", locks.size()),
                gauge(
                        "lockstep_locks_oldest_seconds",
                        "How long the oldest of the held locks has been held",
                        Duration.ofMillis(nowMillis - oldestMillis)));
    }

    private static List<Figure> mirrors(Responses.MirrorCount mirrors) {
        return List.of(
                gauge("lockstep_mirrors", "Number of mirrors that this node serves", mirrors.served()),
                gauge("lockstep_mirrors_behind", "Number of mirrors that are fetching changes", mirrors.behind()),
                gauge(
                        "lockstep_mirrors_lag_seconds",
                        "Longest time for which a mirror has been behind",
                        Duration.ofMillis(mirrors.lagMillis())));
    }

    private static List<Figure> undone(UndoneStatus undone) {
        return List.of(
                gauge(
                        "lockstep_undone_changes",
                        "Number of local changes that this node has reverted since startup",
                        undone.changes()),
                gauge("lockstep_undone_files", "Number of saved copies of reverted files", undone.files()),
                gauge("lockstep_undone_bytes", "Total size of the saved copies of reverted files", undone.bytes()),
                gauge(
                        "lockstep_undone_unsent",
                        "Number of reverted file versions that are not recorded in the history yet",
                        undone.unsent()),
                flag(
                        "lockstep_undone_large",
                        "1 while the saved copies of reverted files exceed 100,000 files or 1 GiB",
                        undone.isLarge()));
    }

    private static List<Figure> lag(NodeStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.lag() >= 0)
                .map(peer -> new Figure(
                        "lockstep_peer_lag",
                        "Number of commits that a peer has not received yet; reported only by the leader",
                        Labels.of("peer", peer.node()),
                        (double) peer.lag()))
                .toList();
    }

    private static MetricSnapshot stages(List<StageTime> times) {
        HistogramSnapshot.Builder stages = HistogramSnapshot.builder()
                .name("lockstep_stage_seconds")
                .help("Latency of each stage in the replication of an edit; the stages are named read, agreed"
                        + " (committed) and placed (written to the folder)");
        for (StageTime one : times) {
            stages.dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                    .labels(Labels.of("stage", one.stage()))
                    .classicHistogramBuckets(ClassicHistogramBuckets.of(one.upToSeconds(), one.counts()))
                    .sum(one.sumSeconds())
                    .build());
        }
        return stages.build();
    }

    /// The text format appends `_total` to the name.
    private static MetricSnapshot counter(String name, String help, long value) {
        return CounterSnapshot.builder()
                .name(name)
                .help(help)
                .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                        .value((double) value)
                        .build())
                .build();
    }

    private static Figure flag(String name, String help, boolean isSet) {
        return gauge(name, help, isSet ? 1 : 0);
    }

    private static Figure gauge(String name, String help, long value) {
        return new Figure(name, help, Labels.EMPTY, (double) value);
    }

    private static Figure gauge(String name, String help, Duration value) {
        return new Figure(name, help, Labels.EMPTY, value.toNanos() / 1e9);
    }

    /// Builds one gauge from samples that all have the same metric name.
    private static GaugeSnapshot series(List<Figure> figures) {
        GaugeSnapshot.Builder series = GaugeSnapshot.builder()
                .name(figures.getFirst().name())
                .help(figures.getFirst().help());
        for (Figure one : figures) {
            series.dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                    .labels(one.labels())
                    .value(one.value())
                    .build());
        }
        return series.build();
    }
}
