package dev.lockstep.disk.folder;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// Lets a test access files without root privileges, even if root runs the test.
public final class OrdinaryUser {
    private static final int NOBODY = 65534;
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    private static final long SETGROUPS = System.getProperty("os.arch").equals("aarch64") ? 159 : 116;

    private OrdinaryUser() {}

    /// Makes the ordinary user the owner of a directory tree.
    public static void own(Path top) throws IOException {
        if (IS_ROOT) {
            try (Stream<Path> all = Files.walk(top)) {
                for (Path path : all.toList()) {
                    Files.setAttribute(path, "unix:uid", NOBODY);
                }
            }
        }
    }

    /// Runs the work on a new thread that accesses all files as the ordinary user.
    public static void run(Callable<?> work) throws ExecutionException, InterruptedException {
        FutureTask<?> task = new FutureTask<>(() -> {
            if (IS_ROOT) {
                call("setfsuid", NOBODY);
            }
            return work.call();
        });
        Thread.ofPlatform().start(task);
        task.get();
    }

    /// Makes the calling thread, which must run as root, act as another user with a single group. This applies to
    /// file access and to the sockets that the thread opens.
    public static void become(int user, int group) {
        // Use the raw system call, because the C library's setgroups would change all threads.
        call("syscall", SETGROUPS);
        call("setfsgid", group);
        call("setfsuid", user);
    }

    /// Calls a function of the C library with the given argument, followed by two zeros.
    @SuppressWarnings("restricted") // Java has no calls for this
    private static void call(String name, long argument) {
        Linker linker = Linker.nativeLinker();
        FunctionDescriptor numbers =
                FunctionDescriptor.ofVoid(ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG);
        try {
            linker.downcallHandle(linker.defaultLookup().findOrThrow(name), numbers)
                    .invokeExact(argument, 0L, 0L);
        } catch (Throwable impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
