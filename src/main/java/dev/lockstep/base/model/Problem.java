package dev.lockstep.base.model;

/// A path that is not replicated or not materialized, and the reason.
public record Problem(RelativePath path, String reason) {}
