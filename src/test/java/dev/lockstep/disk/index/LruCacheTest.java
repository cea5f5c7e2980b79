package dev.lockstep.disk.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LruCacheTest {
    private final List<String> reads = new ArrayList<>();
    private final LruCache<String, String> cache = new LruCache<>(
            key -> {
                reads.add(key);
                return key;
            },
            1000,
            _ -> 0,
            String::length);

    @Test
    void largeValueEvictsTheLeastRecentlyUsedOnes() {
        String large = "x".repeat(800);
        List.of("a", "b", "a", large, "a", "b").forEach(cache::get);
        assertThat(reads).containsExactly("a", "b", large, "b");
    }

    @Test
    void valueIsKeptUntilTheStoreHasIt() {
        cache.put("a", "unwritten");
        cache.get("x".repeat(2000));
        assertThat(cache.get("a")).isEqualTo("unwritten");
        cache.written();
        assertThat(cache.get("a")).isEqualTo("a");
    }
}
