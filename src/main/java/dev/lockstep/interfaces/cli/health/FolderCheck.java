package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.node.checks.FolderTrial;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitOption;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Checks a directory: permissions, free space, and files that must not be replicated individually.
final class FolderCheck {
    private static final int DEPTH_MAX = 6;
    private static final int VISITED_MAX = 200_000;
    private static final Pattern DATABASE = Pattern.compile(
            ".*\\.(sqlite3?|db3?)-(wal|shm|journal)|ibdata1|.*\\.ibd|PG_VERSION|.*\\.mdb|.*\\.wt|WiredTiger|.*\\.rdb");

    private FolderCheck() {}

    /// Read-only.
    static void run(Path folder, Findings findings) {
        String user = System.getProperty("user.name");
        if (Files.notExists(folder) || Files.isRegularFile(folder)) {
            findings.problem("there is no directory " + folder, "create it, or mount its disk");
            return;
        }
        if (!Files.isReadable(folder) || !Files.isExecutable(folder)) {
            findings.unseen("user " + user + " may not look into " + folder);
            return;
        }
        files(folder, user, findings);
        try {
            room(folder, findings);
            unsuitable(folder, findings);
        } catch (IOException failed) {
            findings.problem(folder + " cannot be read: " + failed.getMessage(), "see what its disk says: dmesg");
        }
    }

    /// Tries with real files, which are removed again.
    private static void files(Path folder, String user, Findings findings) {
        try {
            if (!FolderTrial.hasNoGap(folder)) {
                findings.warning(
                        "the file system of " + folder + " cannot exchange two names",
                        "a file that another node has changed is missing for a moment while it is replaced; ext4, xfs"
                                + " and btrfs have no such gap");
            }
            String refusal = InstalledService.refusal(folder);
            if (refusal == null) {
                findings.good(folder + " can be read and written");
            } else {
                findings.problem("the service cannot write to " + folder + ": " + refusal, InstalledService.LIMITS);
            }
        } catch (IOException refused) {
            if (user.equals("root")) {
                findings.problem(
                        folder + " cannot be written: " + refused.getMessage(),
                        "see whether its disk is mounted read-only: findmnt -T " + folder);
            } else {
                findings.unseen(
                        "user " + user + " may not write to " + folder + ", and cannot tell whether the node may");
            }
        }
    }

    private static void room(Path folder, Findings findings) throws IOException {
        FileStore disk = Files.getFileStore(folder);
        long free = disk.getUsableSpace();
        String room = free < 1L << 30 ? (free >> 20) + " MB" : (free >> 30) + " GB";
        if (NodeStatus.isNearlyFull(disk.getTotalSpace(), free)) {
            findings.problem("only " + room + " are free at " + folder, "free some room on " + disk);
        } else {
            findings.good(room + " are free at " + folder);
        }
    }

    private static void unsuitable(Path folder, Findings findings) throws IOException {
        Map<String, String> found = new TreeMap<>();
        int[] visited = {0};
        List<Path> closed = new ArrayList<>();
        Files.walkFileTree(folder, EnumSet.noneOf(FileVisitOption.class), DEPTH_MAX, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = String.valueOf(directory.getFileName());
                if (name.equals(".lockstep")) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                if (name.equals(".git")) {
                    found.putIfAbsent(
                            "a git repository: " + directory,
                            "fine if only one server commits; else push to a bare repository elsewhere");
                    return FileVisitResult.SKIP_SUBTREE;
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (DATABASE.matcher(String.valueOf(file.getFileName())).matches()) {
                    found.putIfAbsent(
                            "files of a running database: " + file.getParent(),
                            "move it out and replicate it by its own means; its dumps are welcome here");
                }
                return ++visited[0] < VISITED_MAX ? FileVisitResult.CONTINUE : FileVisitResult.TERMINATE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failed) {
                if (failed instanceof AccessDeniedException) {
                    closed.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        found.forEach(findings::warning);
        if (!closed.isEmpty()) {
            findings.unseen("user " + System.getProperty("user.name") + " may not look into "
                    + (closed.size() == 1 ? "" : closed.size() + " directories, such as ") + closed.getFirst());
        }
    }
}
