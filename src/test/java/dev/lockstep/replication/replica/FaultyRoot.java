package dev.lockstep.replication.replica;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.linux.Errno;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Wraps a real folder root, so that a test can make selected operations fail, or run an action before a path is
/// read. Thread-safe.
public final class FaultyRoot implements InvocationHandler {
    /// The operations that currently fail, by method name, such as `syncfs`. The special name `renameOut` stands
    /// for a rename from one root into another.
    public static final class Faults {
        private final Map<String, Errno> byOperation = new ConcurrentHashMap<>();
        private final AtomicInteger met = new AtomicInteger();
        private volatile Consumer<RelativePath> atLook = _ -> {};

        private volatile Runnable atOpen = () -> {};

        /// Sets the action to run before a file is opened for reading.
        public void atOpen(Runnable act) {
            atOpen = act;
        }

        /// Whether the file system supports only plain rename(2) without flags, as FUSE file systems may.
        volatile boolean isPlain;

        /// The action to run before a hard link is created.
        volatile Callable<?> beforeLink = () -> null;

        /// Sets the action to run before the stat data of a path is read.
        void atLook(Consumer<RelativePath> act) {
            atLook = act;
        }

        public void set(String operation, Errno errno) {
            byOperation.put(operation, errno);
        }

        public void clear() {
            byOperation.clear();
        }

        /// Returns the number of calls that have been made to fail.
        public int met() {
            return met.get();
        }
    }

    private final FolderRoot root;
    private final Faults faults;

    private FaultyRoot(FolderRoot root, Faults faults) {
        this.root = root;
        this.faults = faults;
    }

    public static FolderRoot of(FolderRoot root, Faults faults) {
        return (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(), new Class<?>[] {FolderRoot.class}, new FaultyRoot(root, faults));
    }

    /// Compares references on purpose, because a proxy delegates `equals` to the wrapped root.
    @SuppressWarnings("ReferenceEquality")
    private static String operation(Object proxy, Method method, Object @Nullable [] arguments) {
        boolean isOut = method.getName().equals("rename") && arguments != null && arguments[1] != proxy;
        return isOut ? "renameOut" : method.getName();
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws Throwable {
        if (Set.of("look", "openFound", "isMarked", "unlinkIfThere").contains(method.getName())) {
            // Run default methods on the proxy instead of the real root, so that faults also apply to the
            // operations that those methods call.
            return InvocationHandler.invokeDefault(proxy, method, arguments);
        }
        Errno errno = faults.byOperation.get(operation(proxy, method, arguments));
        boolean isMissingMode = faults.isPlain
                && method.getName().equals("rename")
                && arguments != null
                && arguments[3] != RenameMode.REPLACE;
        errno = isMissingMode ? Errno.UNSUPPORTED : errno;
        if (errno != null) {
            faults.met.incrementAndGet();
            throw FolderException.of(errno, method.getName(), root.location());
        }
        if (method.getName().equals("link")) {
            faults.beforeLink.call();
        }
        if (method.getName().startsWith("stat") && arguments != null) {
            faults.atLook.accept((RelativePath) arguments[0]);
        }
        if (method.getName().equals("openRead")) {
            faults.atOpen.run();
        }
        Object[] plain = arguments == null
                ? new Object[0]
                : Arrays.stream(arguments).map(FaultyRoot::unwrapped).toArray();
        try {
            return method.invoke(root, plain);
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }

    private static @Nullable Object unwrapped(@Nullable Object argument) {
        boolean isFaulty = argument != null
                && Proxy.isProxyClass(argument.getClass())
                && Proxy.getInvocationHandler(argument) instanceof FaultyRoot;
        return isFaulty ? ((FaultyRoot) Proxy.getInvocationHandler(argument)).root : argument;
    }
}
