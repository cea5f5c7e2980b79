package dev.lockstep.interfaces.volumes;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// A simulated cluster that provides only the guarantees of [NodeApi]. Requests and responses can get lost, a
/// change can take effect long after its request has failed, and local reads can be stale. Only one thread may
/// use the cluster at a time.
final class ModelCluster {
    /// The text of a directory that only root may enter.
    private static final String PRIVATE = "private";

    final Set<String> members = new HashSet<>();
    /// The percentage of requests that fail.
    int failingPercent;

    boolean hasMajority = true;
    /// Whether committed files cannot be written to the folders.
    boolean isDiskFull;
    /// Receives the path of each entry before the entry is deleted.
    Consumer<String> deleting = _ -> {};
    /// Runs at every point where another thread could be scheduled.
    Runnable pause = () -> {};

    private final Random random;
    private final Path folder;
    /// The catalog at each log index.
    private final List<NavigableMap<String, Entry>> log = new ArrayList<>(List.of(new TreeMap<>()));
    /// `late` contains the changes that will still take effect, although their request has failed. The next
    /// field, `saved`, contains the files that were saved but are not committed yet.
    private final List<Runnable> late = new ArrayList<>();

    private final List<String> saved = new ArrayList<>();

    private record Entry(int index, boolean isDirectory, String text) {
        String revision() {
            return index + ".0";
        }
    }

    ModelCluster(Random random, Path folder) {
        this.random = random;
        this.folder = folder;
    }

    NodeApi node(String name) {
        members.add(name);
        return new Machine(name);
    }

    /// Simulates an application that saves a file. The file is committed later, at the latest when `gather` is
    /// called.
    void save(String path) {
        saved.add(path);
    }

    /// Completes one pending operation: a delayed change or the commit of a saved file.
    void catchUpOnce() {
        if (!late.isEmpty() && random.nextBoolean()) {
            late.remove(random.nextInt(late.size())).run();
        } else if (!saved.isEmpty()) {
            put(saved.removeFirst(), false, "");
        }
    }

    void catchUp() {
        while (!late.isEmpty() || !saved.isEmpty()) {
            catchUpOnce();
        }
    }

    boolean isPrivate(String directory) {
        return Objects.requireNonNull(now().get(directory)).text().equals(PRIVATE);
    }

    boolean has(String path) {
        return now().containsKey(path);
    }

    /// Returns the files below a directory, including saved files that are not committed yet.
    Set<String> files(String directory) {
        Set<String> files = new HashSet<>(below(now(), directory).keySet());
        saved.stream().filter(path -> path.startsWith(directory + "/")).forEach(files::add);
        return files;
    }

    void put(String path, boolean isDirectory, String text) {
        NavigableMap<String, Entry> next = new TreeMap<>(now());
        for (int slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
            next.putIfAbsent(path.substring(0, slash), new Entry(log.size(), true, ""));
        }
        next.put(path, new Entry(log.size(), isDirectory, text));
        log.add(next);
    }

    private NavigableMap<String, Entry> now() {
        return log.getLast();
    }

    private static NavigableMap<String, Entry> below(NavigableMap<String, Entry> catalog, String directory) {
        return catalog.subMap(directory + "/", false, directory + "0", false);
    }

    private Optional<String> revision(String path) {
        return Optional.ofNullable(now().get(path)).map(Entry::revision);
    }

    private final class Machine implements NodeApi {
        private final String name;
        private int appliedIndex;

        Machine(String name) {
            this.name = name;
        }

        private <T> T request(Supplier<T> effect) throws IOException {
            pause.run();
            if (!hasMajority || random.nextInt(100) < failingPercent) {
                if (hasMajority && random.nextBoolean()) {
                    late.add(() -> {
                        var _ = effect.get();
                    });
                }
                throw new IOException("not decided in time");
            }
            T answer = effect.get();
            pause.run();
            return answer;
        }

        private NavigableMap<String, Entry> catalog(Reading reading) throws IOException {
            if (reading == Reading.AGREED) {
                return request(ModelCluster.this::now);
            }
            pause.run();
            int lag = log.size() - 1 - appliedIndex;
            appliedIndex += failingPercent == 0 ? lag : random.nextInt(lag + 1);
            return log.get(appliedIndex);
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public Path folder() {
            return folder;
        }

        @Override
        public Set<String> members() {
            return Set.copyOf(members);
        }

        @Override
        public boolean awaitMajority(Duration patience) {
            return hasMajority;
        }

        @Override
        public Optional<Document> read(String path, Reading reading) throws IOException {
            return Optional.ofNullable(catalog(reading).get(path))
                    .map(entry -> new Document(entry.revision(), entry.text()));
        }

        @Override
        public List<Child> list(String directory, Reading reading) throws IOException {
            List<Child> children = new ArrayList<>();
            below(catalog(reading), directory).forEach((path, entry) -> {
                String child = path.substring(directory.length() + 1);
                if (!child.contains("/")) {
                    children.add(new Child(child, entry.isDirectory(), entry.revision()));
                }
            });
            return children;
        }

        @Override
        public boolean replace(String path, Optional<String> revision, String text) throws IOException {
            return request(() -> {
                boolean isExpected = revision(path).equals(revision);
                // The real node does not have to create a new revision if an upload contains the same bytes.
                if (isExpected
                        && (!has(path)
                                || !Objects.requireNonNull(now().get(path))
                                        .text()
                                        .equals(text))) {
                    put(path, false, text);
                }
                return isExpected;
            });
        }

        @Override
        public void makeDirectory(String path) throws IOException {
            var _ = request(() -> {
                if (!has(path)) {
                    put(path, true, "");
                }
                return true;
            });
        }

        @Override
        public void makePrivateDirectory(String path) throws IOException {
            var _ = request(() -> {
                if (!has(path)) {
                    put(path, true, PRIVATE);
                }
                return true;
            });
        }

        @Override
        public boolean deleteDirectory(String path, String revision, long until) throws IOException {
            while (request(() -> deleteOne(path, revision, until))) {
                // Each entry is deleted by a separate commit.
            }
            return !has(path);
        }

        private boolean deleteOne(String directory, String revision, long until) {
            Map.Entry<String, Entry> last = below(now(), directory).lastEntry();
            if (!revision(directory).equals(Optional.of(revision))
                    || (last != null
                            && !last.getValue().isDirectory()
                            && last.getValue().index() > until)) {
                return false;
            }
            String path = last == null ? directory : last.getKey();
            deleting.accept(path);
            NavigableMap<String, Entry> next = new TreeMap<>(now());
            next.remove(path);
            log.add(next);
            return true;
        }

        @Override
        public Gathered gather(String path, Duration patience) throws IOException {
            Gathered committed = commitEverywhere(path, patience);
            return isDiskFull ? new Gathered(committed.index(), List.of("no space left")) : committed;
        }

        @Override
        public Gathered commitEverywhere(String path, Duration patience) throws IOException {
            return request(() -> {
                while (!saved.isEmpty()) {
                    put(saved.removeFirst(), false, "");
                }
                return new Gathered(log.size() - 1, List.of());
            });
        }

        @Override
        public void rewind(String path, long to, long now) throws IOException {
            for (Map.Entry<String, Entry> old : below(log.get((int) to), path).entrySet()) {
                var _ = request(() -> {
                    if (!has(old.getKey())) {
                        put(
                                old.getKey(),
                                old.getValue().isDirectory(),
                                old.getValue().text());
                    }
                    return true;
                });
            }
        }
    }
}
