package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.text.ShellWord;
import dev.lockstep.interfaces.node.checks.FolderProbe;
import dev.lockstep.interfaces.node.status.FindingCode;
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
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/// Checks a directory's permissions and free space. Also looks for databases and Git repositories, which are
/// unsafe to replicate file by file.
final class FolderCheck {
    private static final int DEPTH_MAX = 6;
    private static final int VISITED_MAX = 200_000;
    private static final Pattern DATABASE = Pattern.compile(
            ".*\\.(sqlite3?|db3?)-(wal|shm|journal)|ibdata1|.*\\.ibd|PG_VERSION|.*\\.mdb|.*\\.wt|WiredTiger|.*\\.rdb");

    private FolderCheck() {}

    /// Runs all checks. No existing file is changed.
    static void run(Path folder, Findings findings) {
        String user = System.getProperty("user.name");
        if (Files.notExists(folder) || Files.isRegularFile(folder)) {
            findings.add(
                    FindingCode.FOLDER_UNUSABLE,
                    "there is no directory " + folder,
                    "create the directory, or mount its disk");
            return;
        }
        if (!Files.isReadable(folder) || !Files.isExecutable(folder)) {
            findings.unseen("user " + user + " may not read the directory " + folder);
            return;
        }
        files(folder, user, findings);
        try {
            freeSpace(folder, findings);
            openVolumes(folder.resolve("volumes"), findings);
            unsuitable(folder, findings);
            CaseClashes.run(folder, findings);
        } catch (IOException failed) {
            findings.add(
                    FindingCode.FOLDER_UNUSABLE,
                    folder + " cannot be read: " + failed.getMessage(),
                    "check the kernel log for disk errors: dmesg");
        }
    }

    /// Checks that the folder is writable and supports atomic replacement, using test files that are removed
    /// afterwards.
    private static void files(Path folder, String user, Findings findings) {
        try {
            if (!FolderProbe.replacesAtomically(folder)) {
                findings.add(
                        FindingCode.SETUP_DOUBTFUL,
                        "the file system of " + folder + " cannot swap two files atomically",
                        "on this file system, a file disappears briefly when an update from another node replaces it."
                                + " To avoid this, use ext4, xfs or btrfs");
            }
            String refusal = InstalledService.refusal(folder);
            if (refusal == null) {
                findings.good(folder + " can be read and written");
            } else {
                findings.add(
                        FindingCode.FOLDER_UNUSABLE,
                        "the service cannot write to " + folder + ": " + refusal,
                        InstalledService.LIMITS);
            }
        } catch (IOException refused) {
            if (user.equals("root")) {
                findings.add(
                        FindingCode.FOLDER_UNUSABLE,
                        folder + " cannot be written: " + refused.getMessage(),
                        "check whether its disk is mounted read-only: findmnt -T " + folder);
            } else {
                findings.unseen("user " + user + " may not write to " + folder
                        + ", so the node's write access could not be checked");
            }
        }
    }

    private static void freeSpace(Path folder, Findings findings) throws IOException {
        FileStore disk = Files.getFileStore(folder);
        long free = disk.getUsableSpace();
        String size = Words.bytes(free);
        if (NodeStatus.isNearlyFull(disk.getTotalSpace(), free)) {
            findings.add(
                    FindingCode.DISK_NEARLY_FULL,
                    "only " + size + " are free at " + folder,
                    "free up disk space on " + disk);
        } else {
            findings.good(size + " are free at " + folder);
        }
    }

    /// Warns if other users can reach the container volumes. Older versions created their directory with mode
    /// 755. Lockstep does not change that mode for Docker, because programs on the host may be reading the
    /// volumes.
    private static void openVolumes(Path volumes, Findings findings) throws IOException {
        if (Files.isDirectory(volumes.resolve(".records"))
                && Files.getPosixFilePermissions(volumes).contains(PosixFilePermission.OTHERS_EXECUTE)) {
            findings.add(
                    FindingCode.SETUP_DOUBTFUL,
                    "every user of this machine can reach the container volumes in " + volumes,
                    "unless programs on the host need them, run this on one server: sudo chmod 700 "
                            + ShellWord.of(volumes.toString()));
        }
    }

    /// The node reports a SQLite database itself if it cannot protect it.
    private static boolean isBesideSqlite(Path file) {
        String main = file.toString().replaceFirst("-(wal|shm|journal)$", "");
        return !main.equals(file.toString()) && Files.isRegularFile(Path.of(main));
    }

    private static void unsuitable(Path folder, Findings findings) throws IOException {
        Set<Path> databases = new TreeSet<>();
        int[] visited = {0};
        List<Path> denied = new ArrayList<>();
        Files.walkFileTree(folder, EnumSet.noneOf(FileVisitOption.class), DEPTH_MAX, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = String.valueOf(directory.getFileName());
                if (name.equals(".lockstep")) {
                    return FileVisitResult.SKIP_SUBTREE;
                }
                if (name.equals(".git")) {
                    findings.add(
                            FindingCode.GIT_REPOSITORY,
                            "found a git repository: " + directory,
                            "a git repository is safe only if you commit on a single server. Otherwise, push to a bare"
                                    + " repository outside the folder");
                    return FileVisitResult.SKIP_SUBTREE;
                }
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (DATABASE.matcher(String.valueOf(file.getFileName())).matches() && !isBesideSqlite(file)) {
                    databases.add(file.resolveSibling(""));
                }
                return ++visited[0] < VISITED_MAX ? FileVisitResult.CONTINUE : FileVisitResult.TERMINATE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failed) {
                if (failed instanceof AccessDeniedException) {
                    denied.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        databases.stream()
                .filter(one -> databases.stream().filter(one::startsWith).count() == 1)
                .forEach(one -> findings.add(
                        FindingCode.DATABASE_UNPROTECTED,
                        "found files of a running database: " + one,
                        "move it out of the folder, and use its own replication or dumps"));
        if (!denied.isEmpty()) {
            findings.unseen("user " + System.getProperty("user.name") + " may not read "
                    + (denied.size() == 1 ? "" : denied.size() + " directories, such as ") + denied.getFirst());
        }
    }
}
