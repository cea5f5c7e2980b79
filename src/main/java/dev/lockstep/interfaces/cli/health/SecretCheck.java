package dev.lockstep.interfaces.cli.health;

import dev.lockstep.cluster.members.setup.Secret;
import java.io.IOException;
import java.nio.file.Files;

/// Checks the secret file of a node. No finding contains a line of that file.
final class SecretCheck {
    private SecretCheck() {}

    static void run(Secret secret, Findings findings) {
        String file = "the secret file " + secret.file();
        if (!Files.notExists(secret.file()) && !Files.isReadable(secret.file())) {
            findings.unseen("user " + System.getProperty("user.name") + " may not read " + file);
            return;
        }
        secret.problem().ifPresent(problem -> findings.warning(problem, "see docs/up.md"));
        try {
            for (String doubt : secret.doubts()) {
                findings.warning(
                        file + ": " + doubt,
                        "put a comment on a line of its own that begins with \"# \"; make a secret by `openssl rand -hex 32`");
            }
        } catch (IOException unreadable) {
            // Reported above.
        }
    }
}
