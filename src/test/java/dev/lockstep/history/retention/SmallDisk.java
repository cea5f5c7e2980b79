package dev.lockstep.history.retention;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Wraps a real directory to simulate a small disk. The wrapper reports less free space, and fails the writes
/// that do not fit.
final class SmallDisk implements InvocationHandler {
    private final Object real;
    private final Path location;
    volatile long sizeBytes;
    /// The number of calls that have read a whole directory listing into memory.
    int wholeListings;
    /// The name of a file whose ctime is reported as five minutes earlier than it really is.
    volatile @Nullable Name old;

    SmallDisk(FolderRoot root, long sizeBytes) {
        this(root, root.location(), sizeBytes);
    }

    private SmallDisk(Object real, Path location, long sizeBytes) {
        this.real = real;
        this.location = location;
        this.sizeBytes = sizeBytes;
    }

    FolderRoot root() {
        return as(FolderRoot.class, this);
    }

    private static <T> T as(Class<T> type, SmallDisk disk) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, disk));
    }

    long freeBytes() throws IOException {
        try (Stream<Path> files = Files.walk(location)) {
            return sizeBytes
                    - files.filter(Files::isRegularFile)
                            .mapToLong(file -> file.toFile().length())
                            .sum();
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        Object[] plain = arguments == null
                ? new Object[0]
                : Arrays.stream(arguments).map(SmallDisk::unwrapped).toArray();
        wholeListings += method.getName().equals("list") ? 1 : 0;
        if (method.getName().equals("freeSpace")) {
            return new FreeSpace(sizeBytes, Math.max(0, freeBytes()), 0, 0);
        }
        if (method.getName().equals("write") && ((ByteBuffer) plain[0]).remaining() > freeBytes()) {
            throw FolderException.of(Errno.NO_SPACE, "write", RelativePath.ROOT);
        }
        try {
            Object answer = method.invoke(real, plain);
            if (answer instanceof Stamp stamp
                    && plain.length > 0
                    && plain[0] instanceof RelativePath path
                    && isOld(path)) {
                return earlier(stamp);
            }
            return answer instanceof FileHandle
                    ? as(FileHandle.class, new SmallDisk(answer, location, sizeBytes))
                    : answer;
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }

    private boolean isOld(RelativePath path) {
        return !path.isRoot() && path.name().equals(old);
    }

    private static Stamp earlier(Stamp stamp) {
        return new Stamp(
                stamp.kind(),
                stamp.device(),
                stamp.inode(),
                stamp.birthNanos(),
                stamp.sizeBytes(),
                stamp.mtimeNanos(),
                stamp.ctimeNanos() - Duration.ofMinutes(5).toNanos(),
                stamp.mode(),
                stamp.links(),
                stamp.owner(),
                stamp.group());
    }

    private static Object unwrapped(Object argument) {
        boolean isWrapped =
                Proxy.isProxyClass(argument.getClass()) && Proxy.getInvocationHandler(argument) instanceof SmallDisk;
        return isWrapped ? ((SmallDisk) Proxy.getInvocationHandler(argument)).real : argument;
    }
}
