package dev.lockstep.cluster.consensus.transport;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;

/// Accesses fields and methods of the bundled Ratis version by reflection, where Ratis has no public method or
/// setting. A name is looked up only in the class of `owner` itself. Every failure, including an exception from a
/// called method, is thrown as an [IllegalStateException].
public final class RatisInternals {
    private RatisInternals() {}

    @FunctionalInterface
    private interface ReflectiveStep<T> {
        T run() throws ReflectiveOperationException;
    }

    public static Object call(Object owner, String name) {
        return call(owner, name, List.of());
    }

    public static Object call(Object owner, String name, List<Class<?>> parameters, Object... arguments) {
        Method method = method(owner, name, parameters.toArray(Class<?>[]::new));
        return access(() -> method.invoke(owner, arguments));
    }

    public static Method method(Object owner, String name, Class<?>... parameters) {
        Method method = access(() -> owner.getClass().getDeclaredMethod(name, parameters));
        method.setAccessible(true);
        return method;
    }

    public static Object get(Object owner, String name) {
        return get(owner, field(owner.getClass(), name));
    }

    public static Object get(Object owner, Field field) {
        return access(() -> field.get(owner));
    }

    public static void set(Object owner, String name, Object value) {
        set(owner, field(owner.getClass(), name), value);
    }

    public static void set(Object owner, Field field, Object value) {
        var _ = access(() -> {
            field.set(owner, value);
            return value;
        });
    }

    public static Field field(Class<?> type, String name) {
        Field field = access(() -> type.getDeclaredField(name));
        field.setAccessible(true);
        return field;
    }

    private static <T> T access(ReflectiveStep<T> access) {
        try {
            return access.run();
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException(
                    "unsupported Ratis version: an internal field or method is not accessible", another);
        }
    }
}
