package dev.lockstep.interfaces.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CaseClashesTest {
    @Test
    void namesThatDifferOnlyInCaseAreListedAtAnyDepth(@TempDir Path folder) throws IOException {
        for (String path :
                List.of("Invoices/1", "invoices/2", "a/b/c/d/e/f/g/Offer", "a/b/c/d/e/f/g/offer", "a/OFFER")) {
            Files.createDirectories(folder.resolve(path));
        }
        Findings findings = new Findings("");

        CaseClashes.run(folder, findings);

        assertThat(findings.toString())
                .contains("normalization: Invoices and invoices; a/b/c/d/e/f/g/Offer and a/b/c/d/e/f/g/offer\n");
    }

    @Test
    void composedAndDecomposedNamesAreListed(@TempDir Path folder) throws IOException {
        String decomposed = Normalizer.normalize("café", Normalizer.Form.NFD);
        for (String name : List.of("café", decomposed, "cafe")) {
            Files.createFile(folder.resolve(name));
        }
        Findings findings = new Findings("");

        CaseClashes.run(folder, findings);

        assertThat(findings.toString()).contains("normalization: " + decomposed + " and café\n");
    }
}
