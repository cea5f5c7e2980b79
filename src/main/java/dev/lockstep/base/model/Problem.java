package dev.lockstep.base.model;

/// A path that cannot be replicated or cannot be written to the folder, together with the reason.
public record Problem(RelativePath path, String reason) {}
