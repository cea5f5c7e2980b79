package dev.lockstep.folder;

import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// Lets a test work on files without the rights of root, also if root runs it.
public final class OrdinaryUser {
    private static final int NOBODY = 65534;
    private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

    @SuppressWarnings("restricted") // Java has no call for it
    private static final MethodHandle SET_USER = Linker.nativeLinker()
            .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("setfsuid"),
                    FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_INT));

    private OrdinaryUser() {}

    /// Gives a tree to this user.
    public static void own(Path top) throws IOException {
        if (IS_ROOT) {
            try (Stream<Path> all = Files.walk(top)) {
                for (Path path : all.toList()) {
                    Files.setAttribute(path, "unix:uid", NOBODY);
                }
            }
        }
    }

    /// Runs the work on a thread that is this user for all files.
    public static void run(Callable<?> work) throws ExecutionException, InterruptedException {
        FutureTask<?> task = new FutureTask<>(() -> {
            if (IS_ROOT) {
                becomeNobody();
            }
            return work.call();
        });
        Thread.ofPlatform().start(task);
        task.get();
    }

    private static void becomeNobody() {
        try {
            int _ = (int) SET_USER.invokeExact(NOBODY);
        } catch (Throwable impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
