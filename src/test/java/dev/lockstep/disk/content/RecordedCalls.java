package dev.lockstep.disk.content;

import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Wraps a real `FolderRoot`, and records the method calls on it and on the file handles that it returns. Not
/// thread-safe.
final class RecordedCalls implements InvocationHandler {
    private final Object real;
    private final List<String> calls;

    private RecordedCalls(Object real, List<String> calls) {
        this.real = real;
        this.calls = calls;
    }

    /// Returns a recording wrapper for the root.
    ///
    /// @param calls receives the names of the called methods, in order
    static FolderRoot of(FolderRoot root, List<String> calls) {
        return proxy(FolderRoot.class, root, calls);
    }

    private static <T> T proxy(Class<T> type, T real, List<String> calls) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new RecordedCalls(real, calls)));
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        calls.add(method.getName());
        List<@Nullable Object> plain = new ArrayList<>();
        for (Object argument : arguments == null ? new Object[0] : arguments) {
            boolean isRecorded =
                    argument instanceof Proxy && Proxy.getInvocationHandler(argument) instanceof RecordedCalls;
            plain.add(isRecorded ? ((RecordedCalls) Proxy.getInvocationHandler(argument)).real : argument);
        }
        try {
            Object answer = method.invoke(real, plain.toArray());
            return answer instanceof FileHandle file ? proxy(FileHandle.class, file, calls) : answer;
        } catch (InvocationTargetException failed) {
            throw failed.getCause();
        }
    }
}
