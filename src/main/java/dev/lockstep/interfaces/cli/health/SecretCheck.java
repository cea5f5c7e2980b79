package dev.lockstep.interfaces.cli.health;

import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.io.IOException;
import java.nio.file.Files;

/// Checks the secret file of a node. The findings never quote the content of that file.
final class SecretCheck {
    private SecretCheck() {}

    static void run(Secret secret, Findings findings) {
        String file = "the secret file " + secret.file();
        if (!Files.notExists(secret.file()) && !Files.isReadable(secret.file())) {
            findings.unseen("user " + System.getProperty("user.name") + " may not read " + file);
            return;
        }
        secret.problem().ifPresent(problem -> findings.add(FindingCode.SETUP_DOUBTFUL, problem, "see docs/up.md"));
        try {
            for (String doubt : secret.doubts()) {
                findings.add(
                        FindingCode.SETUP_DOUBTFUL,
                        file + ": " + doubt,
                        "put each comment on its own line, starting with \"# \"; generate a secret with `openssl"
                                + " rand -hex 32`");
            }
        } catch (IOException unreadable) {
            // `secret.problem()` above has already reported that the file is unreadable.
        }
    }
}
