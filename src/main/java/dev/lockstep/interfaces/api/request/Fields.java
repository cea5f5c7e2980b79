package dev.lockstep.interfaces.api.request;

import dev.lockstep.interfaces.overview.ClusterView;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/// An allowlist of the response fields that a guest (an unprivileged local user) may see. The values of all other
/// fields are masked. The fields themselves remain, so that clients always get the same structure. A list becomes
/// empty, a string becomes [ClusterView#HIDDEN], and a path or number becomes null. Immutable.
public final class Fields {
    private static final Pattern TOKEN = Pattern.compile("[\\w*]+\\{?|}");
    private static final Fields VALUES = new Fields(Map.of(), true);
    private static final Fields NONE = new Fields(Map.of(), false);

    private final Map<String, Fields> allowed;
    /// Whether a string or number in the field that this object describes is shown instead of masked.
    private final boolean showsValues;

    private Fields(Map<String, Fields> allowed, boolean showsValues) {
        this.allowed = allowed;
        this.showsValues = showsValues;
    }

    /// Parses an allowlist such as `index found{path size}`. Braces enclose the fields of an object, or of the
    /// objects in a list. For a list of strings, empty braces mask all items, so the client learns only whether
    /// the list is empty. `*` matches every field name.
    public static Fields of(String text) {
        return parse(TOKEN.matcher(text).results().map(MatchResult::group).iterator());
    }

    private static Fields parse(Iterator<String> tokens) {
        Map<String, Fields> allowed = new HashMap<>();
        while (tokens.hasNext()) {
            String token = tokens.next();
            if (token.equals("}")) {
                break;
            }
            allowed.put(token.replace("{", ""), token.endsWith("{") ? parse(tokens) : VALUES);
        }
        return new Fields(allowed, false);
    }

    /// Returns the allowed field names. Nested fields are written with a dot, as in `found.path`.
    Stream<String> names() {
        return allowed.entrySet().stream()
                .flatMap(field -> Stream.concat(
                        Stream.of(field.getKey()),
                        field.getValue().names().map(inner -> field.getKey() + "." + inner)));
    }

    JsonNode shown(JsonNode value) {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        if (value.isObject()) {
            ObjectNode shown = nodes.objectNode();
            value.forEachEntry((name, field) -> shown.set(name, shown(name, field)));
            return shown;
        }
        if (value.isArray()) {
            Stream<JsonNode> items = value.valueStream().map(this::shown);
            return nodes.arrayNode().addAll((allowed.isEmpty() && !showsValues ? items.distinct() : items).toList());
        }
        if (showsValues || (value.isString() && value.asString().isEmpty())) {
            return value;
        }
        return value.isString() ? nodes.stringNode(ClusterView.HIDDEN) : nodes.nullNode();
    }

    private JsonNode shown(String name, JsonNode value) {
        Fields inner = allowed.getOrDefault(name, allowed.get("*"));
        if (inner != null) {
            return inner.shown(value);
        }
        if (value.isArray()) {
            return JsonNodeFactory.instance.arrayNode();
        }
        return name.equals("path") ? JsonNodeFactory.instance.nullNode() : NONE.shown(value);
    }
}
