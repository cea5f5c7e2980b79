package dev.lockstep;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ManualTest {
    private static final Pattern LINK = Pattern.compile("\\]\\((?!https?:)([^)#]*)#?([^)]*)\\)");
    private static final Pattern TYPE = Pattern.compile("`([A-Z][a-z]\\w+)(?:\\.(\\w+))?`");
    private static final Pattern WORD = Pattern.compile("\\S+", Pattern.UNICODE_CHARACTER_CLASS);
    private static final Pattern LIMITS = Pattern.compile("\\*Limits:\\*\\s+\\S");
    private static final Pattern TESTS_ROW = Pattern.compile("(?m)^\\| ([^|]+) \\| " + TYPE.pattern());
    private static final Path TESTS = Path.of("docs/inside/guarantee-tests.md");

    private static List<Path> files(String directory, int depth, String ending) throws IOException {
        try (Stream<Path> all = Files.walk(Path.of(directory), depth)) {
            return all.filter(file -> file.toString().endsWith(ending)).toList();
        }
    }

    private static List<String> anchors(Path page) throws IOException {
        return Files.readAllLines(page).stream()
                .filter(line -> line.startsWith("#"))
                .map(line -> line.toLowerCase(Locale.ROOT)
                        .replaceAll("[^a-z0-9 -]", "")
                        .strip()
                        .replace(' ', '-'))
                .toList();
    }

    @Test
    void everyRelativeLinkAndAnchorExists() throws IOException {
        List<Path> pages = new ArrayList<>(files(".", 1, ".md"));
        pages.addAll(files("docs", 3, ".md"));
        List<String> broken = new ArrayList<>();
        for (Path page : pages) {
            for (MatchResult link :
                    LINK.matcher(Files.readString(page)).results().toList()) {
                Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
                if (!Files.exists(target)
                        || !(link.group(2).isEmpty() || anchors(target).contains(link.group(2)))) {
                    broken.add(page + ": " + link.group());
                }
            }
        }
        assertThat(pages).hasSizeGreaterThan(30);
        assertThat(broken).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"docs, docs", "docs, docs/inside", "docs/inside/adr, docs/inside/adr"})
    void manualIndexLinksToEveryPage(String home, String directory) throws IOException {
        Path index = Path.of(home, "README.md");
        List<Path> listed = LINK.matcher(Files.readString(index))
                .results()
                .map(link -> index.resolveSibling(link.group(1)))
                .toList();
        assertThat(files(directory, 1, ".md"))
                .filteredOn(page -> !page.equals(index))
                .isNotEmpty()
                .isSubsetOf(listed);
    }

    @Test
    void manualHasAtMostFiftyThousandWords() throws IOException {
        List<Path> pages = new ArrayList<>(files("docs", 1, ".md"));
        Stream.of("README.md", "CHANGELOG.md", "SECURITY.md").map(Path::of).forEach(pages::add);
        long words = 0;
        for (Path page : pages) {
            words += WORD.matcher(Files.readString(page)).results().count();
        }
        assertThat(words).isLessThanOrEqualTo(50_000);
    }

    /// Returns the text of each guarantee, from the words of its heading up to the next heading.
    private static List<String> guarantees() throws IOException {
        return Stream.of(Files.readString(Path.of("docs/guarantees.md")).split("\n### "))
                .skip(1)
                .map(section -> section.split("\n#", 2)[0])
                .toList();
    }

    @Test
    void everyGuaranteeListsItsLimits() throws IOException {
        assertThat(guarantees()).isNotEmpty().allMatch(LIMITS.asPredicate());
    }

    @Test
    void everyGuaranteeHasARowOfTests() throws IOException {
        List<String> headings = new ArrayList<>();
        for (String text : guarantees()) {
            headings.add(text.substring(0, text.indexOf('\n')));
        }
        Stream<MatchResult> rows = TESTS_ROW.matcher(Files.readString(TESTS)).results();
        assertThat(rows.map(row -> row.group(1))).isNotEmpty().isEqualTo(headings);
    }

    @Test
    void everyTestOfAGuaranteeExists() throws IOException {
        List<Path> tests = files("src/test", 10, ".java");
        String page = Files.readString(TESTS);
        assertThat(TYPE.matcher(page).results())
                .isNotEmpty()
                .allSatisfy(named -> assertThat(tests.stream().filter(file -> file.endsWith(named.group(1) + ".java")))
                        .as(named.group())
                        .singleElement()
                        .satisfies(file -> assertThat(file)
                                .content()
                                .contains(named.group(2) == null ? "@Test" : "void " + named.group(2) + "(")));
    }

    @Test
    void ratisPageMentionsOnlyExistingClassesAndTests() throws IOException {
        List<Path> sources = files("src", 10, ".java");
        assertThat(TYPE.matcher(Files.readString(Path.of("docs/inside/ratis.md")))
                        .results())
                .isNotEmpty()
                .allSatisfy(named -> assertThat(
                                sources.stream().filter(file -> file.endsWith(named.group(1) + ".java")))
                        .as(named.group())
                        .singleElement()
                        .satisfies(file ->
                                assertThat(file).content().contains(named.group(named.group(2) == null ? 1 : 2))));
    }
}
