package dev.lockstep.replication.order;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OrderedDirectoriesTest {
    /// A tree that is defined by a list of paths.
    ///
    /// @param paths the paths of files and empty directories; the path of a directory ends with a slash
    private record PathList(List<String> paths) implements OrderedDirectories.Names<String> {
        @Override
        public String root() {
            return "";
        }

        @Override
        public Optional<OrderedDirectories.Child<String>> child(String directory, Name name) {
            String path = directory + name;
            return paths.stream()
                    .filter(one -> one.equals(path) || one.startsWith(path + "/"))
                    .findFirst()
                    .map(one -> new OrderedDirectories.Child<>(path + "/", !one.equals(path)));
        }
    }

    /// The test looks up the ordered directory above the first path of each row.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # paths                                             | .lockstepordered | ordered directory
        a/b/f                                               |                  | none
        app/.git/index                                      |                  | app/.git
        app/main.c app/.git/index                           |                  | none
        a/x/objects/1/2 a/x/HEAD a/x/refs/                  |                  | a/x
        a/x/objects/1/2 a/x/HEAD/ a/x/refs/                 |                  | none
        objects/1 HEAD refs/                                |                  | /
        b/data/00/f b/config b/keys/k                       |                  | b
        b/data/0/1 b/config b/README                        |                  | b
        b/data/0/1 b/config/id b/archives/                  |                  | b
        b/data/f b/config                                   |                  | none
        r/docker/registry/v2/repositories/x                 |                  | r/docker/registry/v2
        r/blobs/sha256/x r/repositories/                    |                  | r
        a/.hg/store/00changelog.i                           |                  | a/.hg
        s/db/current s/format s/locks/                      |                  | s
        s/db/current s/format                               |                  | none
        l/000003.log l/CURRENT l/LOCK                       |                  | l
        r/appendonlydir/x.aof                               |                  | r/appendonlydir
        r/aof/x.aof r/aof/appendonly.aof.manifest           |                  | r/aof
        a/.git/modules/m/.git/f                             |                  | a/.git
        a/live/x/f                                          | live/            | a/live
        a/live/x/f                                          | /live/           | none
        a/live                                              | live             | none
        a/b/f                                               | /a/*/            | a/b
        a/f                                                 | /                | /
        app/.git/index                                      | !.git            | none
        old/app/.git/index                                  | !/old/           | none
        app/.git/index                                      | !/               | none
        old/live/f                                          | !/old/,live/     | old/live
        a/live/f                                            | BOM#x CR,live/CR | a/live
        a/f                                                 | BOM/CR           | /
        """)
    void orderedReplicationAppliesToRepositoriesAndConfiguredPaths(
            String paths, @Nullable String list, String expected) {
        String text =
                list == null ? "" : list.replace(",", "\n").replace("CR", "\r").replace("BOM", "\uFEFF") + "\n";
        OrderedDirectories.Listed listed = OrderedDirectories.Listed.parse(Bytes.utf8(text));
        List<String> all = List.of(paths.split(" ", -1));

        Optional<RelativePath> found =
                new OrderedDirectories<>(new PathList(all), () -> listed).above(RelativePath.of(all.getFirst()));

        assertThat(found.map(one -> one.isRoot() ? "/" : one.toString()).orElse("none"))
                .isEqualTo(expected);
        assertThat(listed.rules().problems()).isEmpty();
    }
}
