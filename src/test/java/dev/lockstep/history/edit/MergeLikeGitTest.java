package dev.lockstep.history.edit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares the merge of lists of similar records with `git merge-file`.
final class MergeLikeGitTest {
    private static final int SEEDS = Integer.getInteger("lockstep.seeds", Effort.of(100, 300, 5_000));

    @TempDir
    private Path home;

    private record Account(String name, boolean isEnabled, boolean isAdmin) {}

    @ParameterizedTest
    @ValueSource(
            strings = {
                "- name: %s\n  enabled: %s\n  admin: %s\n",
                "[%s]\nenabled = %s\nadmin = %s\n\n",
                "%s is %s and %s.\n"
            })
    void everyMergeIsTheOneThatGitMakes(String format) throws Exception {
        int mergedByGit = 0;
        int mergedByBoth = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            List<Account> base = IntStream.range(0, 3 + random.nextInt(10))
                    .mapToObj(i -> account(random))
                    .toList();
            MergedText merged = MergedText.of(
                    "accounts",
                    save("base", base, format),
                    new MergedText.Side(save("file", edit(base, random), format), "file"),
                    new MergedText.Side(save("copy", edit(base, random), format), "copy"));
            Process git = new ProcessBuilder("git", "merge-file", "--stdout", "file", "base", "copy")
                    .directory(home.toFile())
                    .start();
            String expected = Bytes.wrap(git.getInputStream().readAllBytes()).toUtf8();

            mergedByGit += git.waitFor() == 0 ? 1 : 0;
            if (merged.overlaps() == 0) {
                mergedByBoth++;
                assertThat(merged.bytes().toUtf8()).as("seed %d", seed).isEqualTo(expected);
            }
        }
        System.out.println("Git merged " + mergedByGit + " of " + SEEDS + " triples, and Lockstep " + mergedByBoth);
        // The rest are changes that several diffs describe equally well.
        assertThat(mergedByBoth).isGreaterThan(mergedByGit * 8 / 10);
    }

    private static Account account(Random random) {
        return new Account("user" + random.nextInt(1_000_000), random.nextInt(4) > 0, random.nextInt(4) == 0);
    }

    private static List<Account> edit(List<Account> base, Random random) {
        List<Account> edited = new ArrayList<>(base);
        for (int edits = 1 + random.nextInt(2); edits > 0; edits--) {
            int at = random.nextInt(edited.size());
            Account old = edited.get(at);
            switch (random.nextInt(7)) {
                case 0 -> edited.remove(at);
                case 1 -> edited.add(random.nextInt(edited.size() + 1), account(random));
                case 2 -> Collections.swap(edited, at, random.nextInt(edited.size()));
                case 3 -> edited.sort(Comparator.comparing(Account::name));
                case 4 -> edited.set(at, new Account(old.name(), !old.isEnabled(), old.isAdmin()));
                default -> edited.set(at, new Account(old.name(), old.isEnabled(), !old.isAdmin()));
            }
        }
        return edited;
    }

    private Bytes save(String name, List<Account> accounts, String format) throws IOException {
        String text = accounts.stream()
                .map(one -> format.formatted(one.name(), one.isEnabled(), one.isAdmin()))
                .collect(Collectors.joining());
        Files.writeString(home.resolve(name), text);
        return Bytes.utf8(text);
    }
}
