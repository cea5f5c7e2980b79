package dev.lockstep.interfaces.volumes.kubernetes;

import tools.jackson.databind.JsonNode;

/// The metadata that every object of the Kubernetes API has.
interface KubernetesObject {
    JsonNode object();

    default String name() {
        return object().at("/metadata/name").asString("");
    }

    default String uid() {
        return object().at("/metadata/uid").asString("");
    }

    /// Returns whether somebody has deleted the object, which still exists because of a finalizer.
    default boolean isDeleted() {
        return object().path("metadata").hasNonNull("deletionTimestamp");
    }
}
