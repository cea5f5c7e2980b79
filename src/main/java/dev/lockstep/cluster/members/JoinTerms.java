package dev.lockstep.cluster.members;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/// The role in which a node takes part in the cluster. The role is chosen when the node joins, and is stored in
/// its state directory.
///
/// @param precedence which side wins if a local file differs from the cluster's version. For a [Duty#READER], the
///     precedence applies permanently. For other nodes, it applies only until the node has joined
public record JoinTerms(Duty duty, Precedence precedence) {
    public static final JoinTerms USUAL = new JoinTerms(Duty.SERVER, Precedence.LOG);

    static final String FILE = "terms";

    public enum Duty {
        /// The node votes and has a copy of the folder.
        SERVER,
        /// The node votes but has no copy of the folder.
        WITNESS,
        /// The node has a read-only copy of the folder and never votes.
        READER,
        /// The node is a reader whose local changes are replicated.
        WRITING_READER;

        public boolean isReader() {
            return this == READER || this == WRITING_READER;
        }
    }

    public JoinTerms {
        precedence = duty == Duty.READER ? Precedence.THEIRS : precedence;
    }

    public static JoinTerms read(Path state) throws IOException {
        return CheckedFile.read(state, FILE)
                .map(text -> text.strip().split(" "))
                .map(words -> new JoinTerms(Duty.valueOf(words[0]), Precedence.valueOf(words[1])))
                .orElse(USUAL);
    }

    /// Writes these terms durably to the node's state directory.
    public void write(NodeHome home) throws IOException {
        if (isWitness()) {
            // The witness's folder is made private, because the API lets every user with access to the folder
            // read the cluster's files.
            Files.setPosixFilePermissions(home.folder(), PosixFilePermissions.fromString("rwx------"));
        }
        write(home.state());
    }

    void write(Path state) throws IOException {
        CheckedFile.write(new DurableFiles(), state, FILE, duty + " " + precedence + "\n");
    }

    /// Records that joining is complete: the folder's existing files have been compared with the cluster's files.
    ///
    /// @return the precedence that applies after joining
    public Precedence joined(NodeHome home) throws IOException {
        JoinTerms after = new JoinTerms(duty, Precedence.LOG);
        if (!after.equals(this)) {
            after.write(home);
        }
        return after.precedence();
    }

    public boolean isWitness() {
        return duty == Duty.WITNESS;
    }

    /// Returns the reason why this node may not change files, or empty if it may change them.
    public Optional<String> refusal(NodeId node) {
        return switch (duty) {
            case WITNESS ->
                Optional.of(node + " is a witness and has no folder: make this change on one of the servers");
            case READER ->
                Optional.of(node + " is a reader and only receives changes: make this change on one of the servers");
            case SERVER, WRITING_READER -> Optional.empty();
        };
    }
}
