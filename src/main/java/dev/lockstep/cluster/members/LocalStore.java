package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The records in a node's state directory and folder about its cluster. Thread-safe.
public final class LocalStore {
    private static final String STORE_FILE = "store";
    private static final String RECORD_FILE = "founding";

    private final NodeHome home;
    private final DurableFiles files;
    private final StoreId id;
    private final Optional<NodeKey> key;
    private final Optional<FolderMarker> marker;
    private @Nullable Identity identity;
    private Optional<FoundingRecord> record;

    private LocalStore(
            NodeHome home,
            DurableFiles files,
            Optional<FolderMarker> marker,
            StoreId id,
            Optional<NodeKey> key,
            @Nullable Identity identity,
            Optional<FoundingRecord> record) {
        this.home = home;
        this.files = files;
        this.marker = marker;
        this.id = id;
        this.key = key;
        this.identity = identity;
        this.record = record;
    }

    /// Creates a durable store id if there is none.
    ///
    /// @throws StartRefused if state directory and folder do not belong together, or belong to another node
    public static LocalStore open(NodeHome home, DurableFiles files) throws IOException, StartRefused {
        KeyRenewal.complete(home, files);
        return open(home, files, FolderMarker.read(home.folder()));
    }

    /// @param marker the folder's; empty to ignore it
    public static LocalStore open(NodeHome home, DurableFiles files, Optional<FolderMarker> marker)
            throws IOException, StartRefused {
        Path state = home.state();
        Optional<Identity> identity = Identity.read(state);
        if (marker.isPresent()) {
            requireOwnMarker(home, marker.get(), identity.isPresent());
        }
        if (identity.isPresent()) {
            identity.get().requireOf(home);
            requireOwnFolder(home, identity.get(), marker);
        }
        Optional<NodeKey> key = KeyFile.read(state);
        StoreId id = identity.isPresent()
                ? identity.get().self().store()
                : key.isPresent() ? key.get().store() : storeId(files, state);
        if (id.isKey() && !key.map(NodeKey::store).equals(Optional.of(id))) {
            throw new StartRefused("the key of " + home.node() + " is missing in " + state
                    + "/keys: bring it back, or run" + " on a living node: lockstep members replace " + home.node());
        }
        Optional<String> record = CheckedFile.read(state, RECORD_FILE);
        return new LocalStore(
                home,
                files,
                marker,
                id,
                key,
                identity.orElse(null),
                record.isEmpty() ? Optional.empty() : Optional.of(FoundingRecord.decode(record.get())));
    }

    private static void requireOwnMarker(NodeHome home, FolderMarker marker, boolean isMember) throws StartRefused {
        if (!marker.node().equals(home.node())) {
            throw new StartRefused("the folder " + home.folder() + " is that of " + marker.node() + " in cluster "
                    + marker.cluster() + ", not of " + home.node() + ": correct --id or --folder, or, if it is a"
                    + " copy: "
                    + (isMember
                            ? FolderMarker.wayBack(home.folder(), home.state())
                            : FolderMarker.removal(home.folder())));
        }
    }

    private static void requireOwnFolder(NodeHome home, Identity identity, Optional<FolderMarker> marker)
            throws StartRefused {
        boolean hasRun = StateDirectory.hasRun(home.state());
        if (marker.isEmpty() && hasRun) {
            throw StartRefused.forNow("the folder " + home.folder()
                    + " has no marker: is its file system mounted? Bring it back; or, if it is the right folder and what is missing"
                    + " in it shall be deleted everywhere: " + FolderMarker.wayBack(home.folder(), home.state()));
        }
        if (marker.isEmpty()) {
            return;
        }
        if (!marker.get().cluster().equals(identity.cluster())) {
            throw new StartRefused("the folder " + home.folder() + " belongs to cluster "
                    + marker.get().cluster() + ", the state directory " + home.state() + " to cluster "
                    + identity.cluster() + ": correct --folder or --state");
        }
        if (!marker.get().store().equals(identity.self().store()) && hasRun) {
            throw new StartRefused("the state directory " + home.state() + " (store "
                    + identity.self().store() + ") is not the one that the folder " + home.folder()
                    + " was used with last (store " + marker.get().store() + "): correct --state or --folder");
        }
    }

    private static StoreId storeId(DurableFiles files, Path state) throws IOException {
        Optional<String> kept = CheckedFile.read(state, STORE_FILE);
        if (kept.isPresent()) {
            return new StoreId(kept.get().strip());
        }
        byte[] random = new byte[8];
        new SecureRandom().nextBytes(random);
        StoreId made = new StoreId(HexFormat.of().formatHex(random));
        CheckedFile.write(files, state, STORE_FILE, made.value());
        return made;
    }

    public Optional<NodeKey> key() {
        return key;
    }

    /// The identity of a node that has joined a cluster with keys.
    ///
    /// @throws StartRefused if it has not joined one
    public Identity member() throws IOException, StartRefused {
        if (identity == null || !id.isKey()) {
            throw StartRefused.forNow(
                    home.node() + " belongs to no cluster yet: begin one by `lockstep init`, or join one by"
                            + " the command that `lockstep invite` prints on a member");
        }
        return become(identity);
    }

    public StoreId id() {
        return id;
    }

    /// The folder's marker at the start.
    public Optional<FolderMarker> marker() {
        return marker;
    }

    public synchronized Optional<Identity> identity() {
        return Optional.ofNullable(identity);
    }

    public synchronized Optional<FoundingRecord> record() {
        return record;
    }

    /// Stores a founding record durably, replacing one that is not in force.
    ///
    /// @throws IOException if this store refuses the record; the message has the reason
    public synchronized void take(FoundingRecord offered, Peers given) throws IOException {
        if (identity != null) {
            throw new IOException(home.node() + " belongs to cluster " + identity.cluster());
        }
        if (marker.isPresent()) {
            throw new IOException("the folder of " + home.node() + " belongs to cluster "
                    + marker.get().cluster());
        }
        if (!offered.member(id).map(Member::node).equals(Optional.of(home.node()))) {
            throw new IOException("the founding record does not name the store of " + home.node());
        }
        if (!offered.peers().equals(given)) {
            throw new IOException(home.node() + " was given other --peers: " + given + "; give every node the same");
        }
        if (record.isPresent() && record.get().isNewerThan(offered)) {
            throw new IOException(home.node() + " holds a newer founding record");
        }
        if (!record.equals(Optional.of(offered))) {
            CheckedFile.write(files, home.state(), RECORD_FILE, offered.encode());
            record = Optional.of(offered);
        }
    }

    /// Makes this store a member and marks the folder as the member's. Completes steps that a kill interrupted.
    ///
    /// @throws IOException if this store has meanwhile agreed to found another cluster
    public synchronized Identity become(Identity member) throws IOException {
        if (identity == null) {
            if (!member.isJoiner() && !record.map(FoundingRecord::cluster).equals(Optional.of(member.cluster()))) {
                throw new IOException(home.node() + " does not hold the founding record of " + member.cluster());
            }
            member.write(files, home.state());
            identity = member;
        }
        new FolderMarker(member.cluster(), home.node(), id, Optional.of(home.state()))
                .write(files, home.folder(), home.state());
        return member;
    }
}
