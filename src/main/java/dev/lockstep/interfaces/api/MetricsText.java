package dev.lockstep.interfaces.api;

import dev.lockstep.cluster.members.Members;
import dev.lockstep.interfaces.node.status.HistoryStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.StageTime;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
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

/// Formats a status as Prometheus text. Labels never contain the paths of files.
final class MetricsText {
    private MetricsText() {}

    private record Figure(String name, String help, Labels labels, double value) {
        /// The same figure in the series that has one sample for each folder.
        Figure of(String folder) {
            return new Figure(name.replace("lockstep_", "lockstep_folder_"), help, labels.add("folder", folder), value);
        }
    }

    /// @param folders of this machine; empty if another node reports them
    static String of(
            NodeStatus status,
            Members members,
            List<StageTime> times,
            Duration longestTask,
            long streamFallbacks,
            List<FolderBoard.Row> folders)
            throws IOException {
        List<Figure> figures = figures(status);
        figures.add(gauge(
                "lockstep_loop_longest_task_seconds",
                "Longest task of the control loop in the last 5 to 10 minutes",
                longestTask));
        figures.add(gauge(
                "lockstep_servers",
                "Voters that have the folder",
                members.servers().size()));
        figures.add(flag(
                "lockstep_witnesses",
                "Voters without a folder",
                members.witness().isPresent()));
        figures.add(gauge(
                "lockstep_readers",
                "Members that have the folder and never vote",
                members.readers().size()));
        figures.add(gauge(
                "lockstep_stream_fallbacks",
                "Transfers since the start that used calls because a stream failed",
                streamFallbacks));
        for (FolderBoard.Row row : folders) {
            List<Figure> own = row.status() == null ? new ArrayList<>() : figures(row.status());
            own.add(flag("lockstep_up", "1 while the node of this folder runs and answers", row.status() != null));
            own.add(flag("lockstep_stopped", "1 while an administrator has stopped this folder", row.isStopped()));
            own.forEach(figure -> figures.add(figure.of(row.folder())));
        }
        List<MetricSnapshot> all = new ArrayList<>(List.of(stages(times)));
        figures.stream().collect(Collectors.groupingBy(Figure::name)).values().forEach(one -> all.add(series(one)));
        MetricSnapshots snapshots = new MetricSnapshots(all);
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PrometheusTextFormatWriter.create().write(out, snapshots);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static List<Figure> figures(NodeStatus status) {
        List<Figure> all = new ArrayList<>(log(status));
        all.addAll(folder(status));
        all.addAll(undone(status.undone()));
        all.addAll(history(status.history(), status.historyBytes()));
        all.addAll(lag(status));
        return all;
    }

    private static List<Figure> log(NodeStatus status) {
        return List.of(
                flag("lockstep_leader", "1 while this node leads", status.role().equals("leader")),
                flag("lockstep_quorum", "1 while this node sees a quorum", status.hasQuorum()),
                gauge("lockstep_term", "Leadership number", status.term()),
                gauge("lockstep_commit_index", "Last agreed log index", status.commitIndex()),
                gauge("lockstep_applied_index", "Last log index in the catalog", status.appliedIndex()),
                gauge("lockstep_placed_index", "Last log index in the folder", status.placedIndex()),
                gauge("lockstep_snapshot_index", "Last log index in a snapshot", status.snapshotIndex()));
    }

    private static List<Figure> folder(NodeStatus status) {
        return List.of(
                flag("lockstep_in_sync", "1 while folder and catalog agree", status.inSync()),
                gauge("lockstep_entries", "Entries in the folder", status.entries()),
                gauge("lockstep_pending_changes", "Local changes not committed yet", status.pending()),
                gauge("lockstep_entries_to_place", "Entries of the catalog not placed yet", status.toPlace()),
                gauge(
                        "lockstep_unplaceable_entries",
                        "Entries that cannot be placed",
                        status.unplaceable().size()),
                gauge(
                        "lockstep_unreadable_entries",
                        "Entries that cannot be read",
                        status.unreadable().size()),
                gauge(
                        "lockstep_unsupported_entries",
                        "Entries of a kind that is not replicated",
                        status.unsupported().size()),
                gauge(
                        "lockstep_files_without_room",
                        "Local files that do not fit on a majority",
                        status.noRoom().size()),
                gauge(
                        "lockstep_contents_with_too_few_holders",
                        "Contents that this server lacks and less than a majority holds; sum over the servers",
                        status.holders().tooFew()),
                gauge(
                        "lockstep_files_without_holder",
                        "Files whose bytes no server has",
                        status.holders().none()),
                gauge("lockstep_conflict_copies", "Conflict copies in the catalog", status.conflicts()),
                gauge(
                        "lockstep_loose_places",
                        "Places that are not replicated",
                        status.loosePlaces().size()),
                flag("lockstep_deletions_halted", "1 while no deletion is proposed", status.deletionsHalted() != null),
                flag(
                        "lockstep_watch_degraded",
                        "1 while events are missed",
                        !status.watch().equals("ok")),
                gauge("lockstep_watched_directories", "Directories with a watch", status.watchedDirectories()),
                gauge("lockstep_disk_bytes", "Size of the folder's file system", status.diskBytes()),
                gauge("lockstep_free_bytes", "Bytes free on the folder's file system", status.freeBytes()));
    }

    private static List<Figure> history(HistoryStatus history, long bytes) {
        long nowMillis = System.currentTimeMillis();
        return List.of(
                gauge("lockstep_history_bytes", "Disk usage of the old versions on this node", bytes),
                gauge(
                        "lockstep_history_complete_seconds",
                        "How far back a complete rewind reaches",
                        Duration.ofMillis(nowMillis - history.completeSince())),
                gauge(
                        "lockstep_history_deleted_seconds",
                        "How far back the last versions of deleted and overwritten files are kept",
                        Duration.ofMillis(nowMillis - history.deletedSince())),
                new Figure(
                        "lockstep_history_pruned_early",
                        "1 if a limit has pruned the last version of a file before history-age",
                        Labels.of("limit", Objects.requireNonNullElse(history.prunedEarlyBy(), "none")),
                        history.prunedEarlyBy() == null ? 0 : 1),
                gauge(
                        "lockstep_erasing_members",
                        "Members that have not finished an erasure",
                        history.erasing().size()));
    }

    private static List<Figure> undone(UndoneStatus undone) {
        return List.of(
                gauge("lockstep_undone_changes", "Local changes undone since the start", undone.changes()),
                gauge("lockstep_undone_files", "Copies of undone files", undone.files()),
                gauge("lockstep_undone_bytes", "Size of the copies of undone files", undone.bytes()),
                gauge("lockstep_undone_unsent", "Undone versions not in the history yet", undone.unsent()),
                flag("lockstep_undone_large", "1 while the copies of undone files take much room", undone.isLarge()));
    }

    private static List<Figure> lag(NodeStatus status) {
        return status.peers().stream()
                .filter(peer -> peer.lag() >= 0)
                .map(peer -> new Figure(
                        "lockstep_peer_lag",
                        "Commits that a peer does not hold yet; told by the leader only",
                        Labels.of("peer", peer.node()),
                        (double) peer.lag()))
                .toList();
    }

    private static MetricSnapshot stages(List<StageTime> times) {
        HistogramSnapshot.Builder stages = HistogramSnapshot.builder()
                .name("lockstep_stage_seconds")
                .help("How long the stages of edits take: read, agreed, placed");
        for (StageTime one : times) {
            stages.dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                    .labels(Labels.of("stage", one.stage()))
                    .classicHistogramBuckets(ClassicHistogramBuckets.of(one.upToSeconds(), one.counts()))
                    .sum(one.sumSeconds())
                    .build());
        }
        return stages.build();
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

    /// @param figures of one name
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
