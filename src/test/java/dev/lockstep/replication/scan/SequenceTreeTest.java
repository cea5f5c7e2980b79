package dev.lockstep.replication.scan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class SequenceTreeTest {
    @Test
    void findsTheSameNumberAsASearchOfAllPaths() {
        SplittableRandom random = new SplittableRandom(1);
        SequenceTree tree = new SequenceTree();
        List<Map.Entry<RelativePath, Long>> all = new ArrayList<>();
        for (int round = 0; round < 5000; round++) {
            if (random.nextInt(20) < all.size()) {
                Map.Entry<RelativePath, Long> removed = all.remove(random.nextInt(all.size()));
                tree.remove(removed.getKey(), removed.getValue());
            } else {
                all.add(Map.entry(path(random), random.nextLong(20)));
                tree.add(all.getLast().getKey(), all.getLast().getValue());
            }
            Subtree asked = new Subtree(path(random));
            assertThat(tree.lowest(asked.top()))
                    .isEqualTo(all.stream()
                            .filter(one -> asked.contains(one.getKey()))
                            .mapToLong(Map.Entry::getValue)
                            .min()
                            .orElse(Long.MAX_VALUE));
        }
        all.forEach(one -> tree.remove(one.getKey(), one.getValue()));
        assertThat(tree.size()).isZero();
    }

    static RelativePath path(SplittableRandom random) {
        return new RelativePath(random.ints(random.nextInt(5), 0, 3)
                .mapToObj(number -> Name.of("d" + number))
                .toList());
    }
}
