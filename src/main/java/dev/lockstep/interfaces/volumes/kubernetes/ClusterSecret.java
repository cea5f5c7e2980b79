package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/// The Kubernetes Secret through which the pods agree on their Lockstep cluster. The first pod creates the
/// Secret, and every change is a compare-and-swap. Thread-safe.
final class ClusterSecret {
    static final String NAME = "lockstep-cluster";

    private static final int ATTEMPTS_MAX = 30;
    private static final int RANDOM_BYTES = 32;

    private final KubernetesApi api;

    /// The content of the Secret.
    ///
    /// @param secret the shared secret for `lockstep up`
    /// @param founder identifies the machine that creates the cluster. The value is empty until such a machine is
    ///     chosen, or until a machine reports that it is already a member. It never becomes empty again.
    /// @param nodes the Kubernetes nodes on which a pod has run; while `founder` is empty, none of these nodes
    ///     has any Lockstep state
    record Terms(String secret, String founder, Set<String> nodes) {
        Terms {
            nodes = Collections.unmodifiableSet(new TreeSet<>(nodes));
        }

        Terms foundedBy(String candidate) {
            return founder.isEmpty() ? new Terms(secret, candidate, nodes) : this;
        }

        Terms with(String node) {
            Set<String> more = new TreeSet<>(nodes);
            more.add(node);
            return new Terms(secret, founder, more);
        }

        Terms without(String node) {
            Set<String> fewer = new TreeSet<>(nodes);
            fewer.remove(node);
            return new Terms(secret, founder, fewer);
        }
    }

    ClusterSecret(KubernetesApi api) {
        this.api = api;
    }

    static String randomText() {
        byte[] bytes = new byte[RANDOM_BYTES];
        new SecureRandom().nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    Optional<Terms> read() throws IOException, InterruptedException {
        return api.find(path()).map(ClusterSecret::decode);
    }

    /// Updates the Secret, and creates it if it does not exist. Writes nothing if the content is unchanged.
    ///
    /// @return the content of the Secret after the update
    Terms change(UnaryOperator<Terms> change) throws IOException, InterruptedException {
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            Optional<JsonNode> stored = api.find(path());
            Terms before = stored.map(ClusterSecret::decode).orElse(new Terms("", "", Set.of()));
            Terms after = change.apply(
                    before.secret().isEmpty() ? new Terms(randomText(), before.founder(), before.nodes()) : before);
            if (after.equals(before) || write(stored, after)) {
                return after;
            }
        }
        throw new IOException("the Secret " + NAME + " could not be updated: other pods changed it " + ATTEMPTS_MAX
                + " times during the update");
    }

    private boolean write(Optional<JsonNode> stored, Terms terms) throws IOException, InterruptedException {
        Map<String, String> data = Map.of(
                "secret", encode(terms.secret()),
                "founder", encode(terms.founder()),
                "nodes", encode(String.join("\n", terms.nodes())));
        if (stored.isPresent() && stored.get() instanceof ObjectNode object) {
            data.forEach(object.withObjectProperty("data")::put);
            return api.replace(path(), object);
        }
        return api.create(collection(), Map.of("metadata", Map.of("name", NAME), "data", data));
    }

    private String collection() {
        return "/api/v1/namespaces/" + api.namespace() + "/secrets";
    }

    private String path() {
        return collection() + "/" + NAME;
    }

    private static Terms decode(JsonNode object) {
        return new Terms(
                field(object, "secret"),
                field(object, "founder"),
                new TreeSet<>(field(object, "nodes").lines().toList()));
    }

    private static String field(JsonNode object, String key) {
        return new String(Base64.getDecoder().decode(object.at("/data/" + key).asString("")), StandardCharsets.UTF_8);
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
