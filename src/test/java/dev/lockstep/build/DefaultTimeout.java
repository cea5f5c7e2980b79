package dev.lockstep.build;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/// Raises Awaitility's default timeout of 10 s, which a busy machine can exceed without a hang. JUnit finds this
/// class through `META-INF/services`.
public final class DefaultTimeout implements BeforeAllCallback {
    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
    }
}
