package dev.lockstep.replication.replica;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Simulates disks that are mounted on a directory inside a folder, without needing root privileges. The files
/// below that directory report a different device number, and renames into or out of it fail.
final class FakeDisk {
    private static final long FIRST_NUMBER = 1L << 62;

    private final Path folder;
    private final Path point;
    private final RelativePath path;
    private final Path aside;
    private volatile long device;

    /// @param aside the directory that stores the files of unmounted disks
    FakeDisk(Path folder, String name, Path aside) throws IOException {
        this.folder = folder;
        this.point = Files.createDirectories(folder.resolve(name));
        this.path = RelativePath.of(name);
        this.aside = Files.createDirectories(aside);
    }

    /// @param disk the number of the disk. Each disk keeps its files while it is unmounted
    void mount(int disk) throws IOException {
        Files.move(point, aside.resolve("bare"));
        device = FIRST_NUMBER + disk;
        Files.move(Files.createDirectories(aside.resolve("disk" + disk)), point);
    }

    void unmount() throws IOException {
        Files.move(point, aside.resolve("disk" + (device - FIRST_NUMBER)));
        device = 0;
        Files.move(aside.resolve("bare"), point);
    }

    FolderRoot under(FolderRoot root) {
        return proxy(FolderRoot.class, new Seen(root, root.location().equals(folder)));
    }

    private final class Seen implements InvocationHandler {
        private final Object real;
        private final boolean isFolder;

        private Seen(Object real, boolean isFolder) {
            this.real = real;
            this.isFolder = isFolder;
        }

        private long deviceAt(Object at) {
            return isFolder && ((RelativePath) at).startsWith(path) ? device : 0;
        }

        @Override
        public @Nullable Object invoke(Object self, Method method, Object @Nullable [] arguments) throws Throwable {
            Object[] given = arguments == null ? new Object[0] : arguments;
            if (method.getName().equals("look")) {
                return InvocationHandler.invokeDefault(self, method, given);
            }
            if (method.getName().equals("rename")
                    && deviceAt(given[0]) != seen(given[1]).deviceAt(given[2])) {
                throw FolderException.of(Errno.OTHER_DEVICE, "rename", given[0]);
            }
            Object result;
            try {
                result = method.invoke(
                        real, Arrays.stream(given).map(FakeDisk::unwrapped).toArray());
            } catch (InvocationTargetException failed) {
                throw failed.getCause();
            }
            if (result instanceof FileHandle file) {
                return proxy(FileHandle.class, new Seen(file, isFolder));
            }
            return result instanceof Stamp stamp && !method.getName().equals("ownedByProcess")
                    ? on(stamp, deviceAt(real instanceof FileHandle file ? file.path() : given[0]))
                    : result;
        }
    }

    private static Stamp on(Stamp one, long device) {
        return new Stamp(
                one.kind(),
                device,
                one.inode(),
                one.birthNanos(),
                one.sizeBytes(),
                one.mtimeNanos(),
                one.ctimeNanos(),
                one.mode(),
                one.links(),
                one.owner(),
                one.group(),
                one.lists(),
                null);
    }

    private static <T> T proxy(Class<T> type, Seen seen) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, seen));
    }

    private static Seen seen(Object proxy) {
        return (Seen) Proxy.getInvocationHandler(proxy);
    }

    private static Object unwrapped(Object argument) {
        if (argument instanceof Stamp stamp) {
            return on(stamp, 0);
        }
        return Proxy.isProxyClass(argument.getClass()) && Proxy.getInvocationHandler(argument) instanceof Seen seen
                ? seen.real
                : argument;
    }
}
