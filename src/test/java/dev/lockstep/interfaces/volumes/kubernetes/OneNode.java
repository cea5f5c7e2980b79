package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.NodeApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// A fake node named `m1` that uses real directories, and keeps the volume records in memory. The node's history
/// contains one version of each directory.
final class OneNode implements NodeApi, PodNode {
    final List<Colleague> colleagues = new CopyOnWriteArrayList<>(List.of(new Colleague("m1", true, false)));
    final Set<String> indispensable = ConcurrentHashMap.newKeySet();
    /// The mode that each directory had when it was committed.
    final Map<String, String> committed = new ConcurrentHashMap<>();

    /// The members that do not answer.
    final Set<String> silent = ConcurrentHashMap.newKeySet();

    volatile boolean isRedundant = true;
    volatile boolean isRunning = true;
    volatile boolean hasMajority = true;
    volatile boolean isLeader = true;
    volatile boolean hasState;
    volatile Condition condition = new Condition(true, true, 0);
    volatile long placedIndex;
    volatile List<String> unsettled = List.of();
    volatile Runnable duringGather = () -> {};

    private final Path folder;
    private final Map<String, Document> documents = new ConcurrentHashMap<>();
    private final AtomicLong index = new AtomicLong();

    OneNode(Path folder) {
        this.folder = folder;
    }

    private void answer(Reading reading) throws IOException {
        if (!isRunning || (reading == Reading.AGREED && !hasMajority)) {
            throw new IOException(isRunning ? "no quorum" : "no node answers");
        }
    }

    @Override
    public String name() throws IOException {
        answer(Reading.LOCAL);
        return "m1";
    }

    @Override
    public Path folder() throws IOException {
        answer(Reading.LOCAL);
        return folder;
    }

    @Override
    public Set<String> members() {
        return colleagues.stream().map(Colleague::name).collect(Collectors.toSet());
    }

    @Override
    public boolean awaitMajority(Duration patience) throws IOException {
        answer(Reading.LOCAL);
        return hasMajority;
    }

    @Override
    public Optional<Document> read(String path, Reading reading) throws IOException {
        answer(reading);
        return Optional.ofNullable(documents.get(path));
    }

    @Override
    public List<Child> list(String directory, Reading reading) throws IOException {
        answer(reading);
        if (!Files.isDirectory(folder.resolve(directory))) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(folder.resolve(directory))) {
            return entries.map(entry -> new Child(
                            entry.getFileName().toString(),
                            Files.isDirectory(entry),
                            documents
                                    .getOrDefault(folder.relativize(entry).toString(), new Document("1.0", ""))
                                    .revision()))
                    .toList();
        }
    }

    @Override
    public synchronized boolean replace(String path, Optional<String> revision, String text) throws IOException {
        if (!read(path, Reading.AGREED).map(Document::revision).equals(revision)) {
            return false;
        }
        documents.put(path, new Document(index.incrementAndGet() + ".0", text));
        Files.createDirectories(folder.resolve(path).getParent());
        Files.writeString(folder.resolve(path), text);
        return true;
    }

    @Override
    public void makeDirectory(String path) throws IOException {
        answer(Reading.AGREED);
        if (!Files.isDirectory(folder.resolve(path))) {
            Files.setPosixFilePermissions(
                    Files.createDirectories(folder.resolve(path)), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
    }

    @Override
    public void makePrivateDirectory(String path) throws IOException {
        answer(Reading.AGREED);
        Files.createDirectories(folder);
        Files.createDirectories(
                folder.resolve(path),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    @Override
    public boolean deleteDirectory(String path, String revision, long until) throws IOException {
        Files.move(folder.resolve(path), history(path));
        return true;
    }

    @Override
    public void rewind(String path, long to, long now) throws IOException {
        Files.move(history(path), folder.resolve(path));
    }

    private Path history(String path) {
        return folder.resolveSibling(path.replace('/', '_'));
    }

    @Override
    public Gathered gather(String path, Duration patience) throws IOException {
        answer(Reading.AGREED);
        duringGather.run();
        return new Gathered(index.get(), unsettled);
    }

    @Override
    public Gathered commitEverywhere(String path, Duration patience) throws IOException {
        return gather(path, patience);
    }

    @Override
    public Health health() {
        Set<String> answering = new HashSet<>(members());
        answering.removeAll(silent);
        return new Health(answering, answering);
    }

    @Override
    public boolean isRedundant() {
        return isRedundant;
    }

    /// If the voter is indispensable, the heir is promoted, but the voter keeps its vote.
    @Override
    public void transferVote(String voter, String heir) throws IOException {
        colleagues.replaceAll(one -> one.name().equals(heir) ? new Colleague(heir, true, false) : one);
        prepareLoss(voter);
        colleagues.replaceAll(one -> one.name().equals(voter) ? new Colleague(voter, false, true) : one);
    }

    @Override
    public void prepareLoss(String voter) throws IOException {
        if (indispensable.contains(voter)) {
            throw new IOException("the other servers are still copying the files of " + voter);
        }
    }

    @Override
    public boolean commitOwnChanges() {
        return unsettled.isEmpty();
    }

    @Override
    public boolean hasBeenMember() {
        return hasState;
    }

    @Override
    public boolean isLeader() {
        return isLeader;
    }

    @Override
    public Condition condition() throws IOException {
        answer(Reading.LOCAL);
        return condition;
    }

    @Override
    public boolean hasPlaced(long logIndex) {
        return placedIndex >= logIndex;
    }

    @Override
    public List<Colleague> colleagues() {
        return List.copyOf(colleagues);
    }

    @Override
    public void remove(String member) throws IOException {
        if (indispensable.contains(member)) {
            throw new IOException(member + " stays a member");
        }
        colleagues.removeIf(one -> one.name().equals(member));
    }

    @Override
    public void commit(String path) throws IOException {
        answer(Reading.AGREED);
        committed.put(path, PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(path))));
    }
}
