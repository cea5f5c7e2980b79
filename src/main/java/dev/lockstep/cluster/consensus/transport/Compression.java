package dev.lockstep.cluster.consensus.transport;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.util.Native;
import java.io.IOException;
import java.util.Arrays;
import org.slf4j.LoggerFactory;

/// Compresses messages for high-latency peers with Zstandard. The first byte of a compressed message says whether
/// the rest is a Zstandard frame or the uncompressed message. The native library is loaded when the first
/// high-latency peer appears. Thread-safe.
public final class Compression {
    private static final byte AS_IT_IS = 0;
    private static final byte ZSTD = 1;
    private static final int LEVEL = 3;
    private static final int BYTES_MIN = 256;

    private Compression() {}

    private static final class Library {
        private static final boolean IS_LOADED = load();

        private static boolean load() {
            try {
                Native.load();
                return true;
            } catch (LinkageError unusable) {
                LoggerFactory.getLogger(Compression.class)
                        .atWarn()
                        .addKeyValue(
                                "cause",
                                String.valueOf(unusable.getMessage())
                                        .lines()
                                        .findFirst()
                                        .orElse(""))
                        .log("the Zstandard library cannot be loaded, so network traffic is not compressed; set"
                                + " -Djava.io.tmpdir in LOCKSTEP_JAVA_OPTS to a directory that is not mounted noexec");
                return false;
            }
        }
    }

    static boolean isAvailable() {
        return Library.IS_LOADED;
    }

    public static byte[] compress(byte[] message) {
        byte[] frame = message.length < BYTES_MIN ? message : Zstd.compress(message, LEVEL);
        boolean helps = frame.length < message.length;
        byte[] body = helps ? frame : message;
        byte[] whole = new byte[1 + body.length];
        whole[0] = helps ? ZSTD : AS_IT_IS;
        System.arraycopy(body, 0, whole, 1, body.length);
        return whole;
    }

    /// @throws IOException if the bytes are not a compressed message, or if the decompressed size exceeds
    ///     `bytesMax`
    public static byte[] expand(byte[] whole, int bytesMax) throws IOException {
        if (whole.length > 0 && whole[0] == AS_IT_IS) {
            return Arrays.copyOfRange(whole, 1, whole.length);
        }
        if (whole.length < 2 || whole[0] != ZSTD || !isAvailable()) {
            throw new IOException("a message has an unsupported compression type");
        }
        long size = Zstd.getFrameContentSize(whole, 1, whole.length - 1);
        if (size < 0 || size > bytesMax) {
            throw new IOException("a compressed message has an invalid or excessive size");
        }
        byte[] message = new byte[(int) size];
        try {
            if (Zstd.decompressByteArray(message, 0, message.length, whole, 1, whole.length - 1) != size) {
                throw new IOException("a compressed message is truncated");
            }
        } catch (ZstdException damaged) {
            throw new IOException("a compressed message is damaged", damaged);
        }
        return message;
    }
}
