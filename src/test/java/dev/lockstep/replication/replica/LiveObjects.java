package dev.lockstep.replication.replica;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Counts the heap objects that are reachable from one object. It follows the fields of Lockstep's own classes
/// and the elements of collections.

final class LiveObjects {
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            List<Field> fields = Stream.of(type.getDeclaredFields())
                    .filter(field -> !field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers()))
                    .toList();
            fields.forEach(field -> field.setAccessible(true));
            return fields;
        }
    };

    private LiveObjects() {}

    /// @param leftOut the types whose references are not followed
    static int from(Object root, List<Class<?>> leftOut) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> open = new ArrayDeque<>(List.of(root));
        while (!open.isEmpty()) {
            Object next = open.pop();
            if (seen.add(next) && leftOut.stream().noneMatch(type -> type.isInstance(next))) {
                references(next).filter(Objects::nonNull).forEach(open::push);
            }
        }
        return seen.size();
    }

    private static Stream<?> references(Object object) {
        return switch (object) {
            case Collection<?> elements -> elements.stream();
            case Map<?, ?> map -> Stream.concat(map.keySet().stream(), map.values().stream());
            case Optional<?> optional -> optional.stream();
            default ->
                object.getClass().getName().startsWith("dev.lockstep.")
                        ? FIELDS.get(object.getClass()).stream().flatMap(field -> value(field, object).stream())
                        : Stream.empty();
        };
    }

    private static Optional<Object> value(Field field, Object owner) {
        try {
            return Optional.ofNullable(field.get(owner));
        } catch (IllegalAccessException closed) {
            throw new LinkageError(field + " cannot be read", closed);
        }
    }
}
