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

/// How a node takes part. That is decided when it joins, and kept in its state directory.
///
/// @param precedence until the node has joined; for a [Duty#READER] for good
public record JoinTerms(Duty duty, Precedence precedence) {
    public static final JoinTerms USUAL = new JoinTerms(Duty.SERVER, Precedence.LOG);

    static final String FILE = "terms";

    public enum Duty {
        /// Votes, and has the folder.
        SERVER,
        /// Votes, and has no folder.
        WITNESS,
        /// Has the folder, never votes, and changes nothing.
        READER,
        /// A reader whose changes are replicated.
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

    /// Durable on return.
    public void write(NodeHome home) throws IOException {
        if (isWitness()) {
            // Who may enter the folder may read the cluster's files through the API.
            Files.setPosixFilePermissions(home.folder(), PosixFilePermissions.fromString("rwx------"));
        }
        write(home.state());
    }

    void write(Path state) throws IOException {
        CheckedFile.write(new DurableFiles(), state, FILE, duty + " " + precedence + "\n");
    }

    /// Records that the files which the folder had before have been compared with the cluster's.
    ///
    /// @return the precedence from now on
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

    /// Why this node changes no file; empty if it may.
    public Optional<String> refusal(NodeId node) {
        return switch (duty) {
            case WITNESS -> Optional.of(node + " is a witness and has no folder: do this on one of the servers");
            case READER -> Optional.of(node + " is a reader and only receives: do this on one of the servers");
            case SERVER, WRITING_READER -> Optional.empty();
        };
    }
}
