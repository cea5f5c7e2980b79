package dev.lockstep.interfaces.api.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Converts between JSON and the records of the API.
///
/// Parsing tolerates unknown and missing fields. The sender may run an older or newer version, and the class
/// `Fields` removes values from the responses to unprivileged users. Unknown fields are ignored. A missing or
/// null field becomes null only if the record component is `@Nullable`. Any other component gets `""`, 0, false,
/// an empty list or map, or a record with such default values.
///
/// Jackson's data binding is not used, because it does not apply these defaults and would slow the startup of
/// every command.
public final class RecordJson {
    private RecordJson() {}

    /// Reads a record from JSON.
    ///
    /// @param type a record whose components are strings, numbers, booleans, other such records, or lists and
    ///     maps of these types
    public static <T extends Record> T read(JsonNode json, Class<T> type) {
        return type.cast(record(json, type));
    }

    /// Serializes a request body, and omits the components that are null.
    ///
    /// @param asked one of the records in [RequestBodies]
    public static String write(Record asked) {
        Map<String, Object> fields = new LinkedHashMap<>();
        try {
            for (RecordComponent component : asked.getClass().getRecordComponents()) {
                Object value = component.getAccessor().invoke(asked);
                if (value != null) {
                    fields.put(name(component), value);
                }
            }
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException("cannot write " + asked.getClass(), bug);
        }
        return JsonMapper.shared().writeValueAsString(fields);
    }

    private static Object record(JsonNode json, Class<?> type) {
        RecordComponent[] components = type.getRecordComponents();
        Class<?>[] types = new Class<?>[components.length];
        @Nullable Object[] values = new Object[components.length];
        for (int i = 0; i < components.length; i++) {
            RecordComponent component = components[i];
            JsonNode field = json.path(name(component));
            boolean isNull = isAbsent(field, component.getType())
                    && component.getAnnotatedType().isAnnotationPresent(Nullable.class);
            types[i] = component.getType();
            values[i] = isNull ? null : value(field, component.getGenericType());
        }
        try {
            Constructor<?> canonical = type.getDeclaredConstructor(types);
            return canonical.newInstance(values);
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException("cannot read " + type, bug);
        }
    }

    /// Returns whether a JSON field is missing, is null, or has the wrong type. A value of the wrong type is
    /// treated as missing, because converting it to false or 0 would invent a value that the sender did not give.
    private static boolean isAbsent(JsonNode field, Class<?> type) {
        return field.isMissingNode()
                || field.isNull()
                || (type == Boolean.class && field.asBooleanOpt().isEmpty())
                || (Number.class.isAssignableFrom(type) && field.asLongOpt().isEmpty());
    }

    private static String name(RecordComponent component) {
        JsonProperty renamed = component.getAccessor().getAnnotation(JsonProperty.class);
        return renamed == null ? component.getName() : renamed.value();
    }

    private static Object value(JsonNode json, Type type) {
        if (type instanceof ParameterizedType many && many.getRawType() == List.class) {
            List<Object> items = new ArrayList<>();
            json.forEach(item -> items.add(value(item, many.getActualTypeArguments()[0])));
            return List.copyOf(items);
        }
        if (type instanceof ParameterizedType many && many.getRawType() == Map.class) {
            Map<String, Object> entries = new LinkedHashMap<>();
            json.forEachEntry((key, item) -> entries.put(key, value(item, many.getActualTypeArguments()[1])));
            return Collections.unmodifiableMap(entries);
        }
        if (type instanceof Class<?> nested && nested.isRecord()) {
            return record(json, nested);
        }
        return switch (type.getTypeName()) {
            case "java.lang.String" -> json.asString("");
            case "boolean", "java.lang.Boolean" -> json.asBoolean(false);
            case "int", "java.lang.Integer" -> json.asInt(0);
            case "long", "java.lang.Long" -> json.asLong(0);
            case "double" -> json.asDouble(0);
            default -> throw new IllegalStateException("cannot read " + type);
        };
    }
}
