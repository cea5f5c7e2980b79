package dev.lockstep.history.query;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.effort.Effort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Writes archives and reads them back with the JDK's ZIP reader, which relies on the ZIP central directory.
final class ZipWriterTest implements ZipWriter.Overflow {
    private static final Instant MODIFIED = Instant.parse("2026-06-01T12:00:01Z");

    @TempDir
    private Path home;

    private final ByteArrayOutputStream overflow = new ByteArrayOutputStream();

    @Override
    public void add(ByteBuffer bytes) {
        overflow.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
    }

    @Override
    public void readBack(OpenContent.Sink sink) throws IOException {
        sink.write(ByteBuffer.wrap(overflow.toByteArray()));
    }

    /// The archive has more than 65,535 entries. In the long-running (soak) variant of the test, the sizes and
    /// offsets also exceed 32 bits.
    @Test
    void jdkReadsALargeZip64Archive() throws IOException {
        int mebibytes = Effort.of(1, 4_200);
        Path archive = home.resolve("large.zip");
        try (OutputStream out = Files.newOutputStream(archive);
                ZipWriter zip = new ZipWriter(out, this, ZoneId.of("Pacific/Chatham"))) {
            zip.addFile(new ZipWriter.Header("large", 0644, MODIFIED, (long) mebibytes << 20), false, sink -> {
                for (int i = 0; i < mebibytes; i++) {
                    sink.write(ByteBuffer.allocate(1 << 20));
                }
            });
            for (int i = 0; i < 66_000; i++) {
                zip.addDirectory(new ZipWriter.Header(i + "/", 0755, Instant.EPOCH, 0));
            }
            zip.addFile(
                    new ZipWriter.Header("größte", 0600, MODIFIED, 4),
                    true,
                    sink -> sink.write(Bytes.utf8("last").buffer()));
            zip.finish();
        }

        try (ZipFile read = new ZipFile(archive.toFile())) {
            assertThat(read.size()).isEqualTo(66_002);
            assertThat(read.getInputStream(read.getEntry("large")).transferTo(OutputStream.nullOutputStream()))
                    .isEqualTo((long) mebibytes << 20);
            assertThat(read.getInputStream(read.getEntry("größte"))).hasContent("last");
            assertThat(read.getEntry("größte").getLastModifiedTime().toInstant())
                    .isEqualTo(MODIFIED);
        }
    }
}
