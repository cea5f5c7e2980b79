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

/// The files in which a node records its cluster membership. The state directory holds its own id (the *store
/// id*), the node's key, the [Identity] and the [FoundingRecord]. The replicated folder holds the [FolderMarker].
/// Thread-safe.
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

    /// Reads the node's membership files. If the state directory has no id yet, creates the id durably.
    ///
    /// @throws StartRefused if the state directory and the folder do not belong together, or belong to another
    ///     node
    public static LocalStore open(NodeHome home, DurableFiles files) throws IOException, StartRefused {
        KeyRenewal.complete(home, files);
        return new LocalStore(home, files, FolderMarker.read(home.folder()));
    }

    /// @param marker the marker of the folder, or empty to skip the checks of the marker
    public LocalStore(NodeHome home, DurableFiles files, Optional<FolderMarker> marker)
            throws IOException, StartRefused {
        this.home = home;
        this.files = files;
        this.marker = marker;
        Path state = home.state();
        Optional<Identity> identity = Identity.read(state);
        if (marker.isPresent()) {
            requireOwnMarker(home, marker.get(), identity.isPresent());
        }
        if (identity.isPresent()) {
            identity.get().requireOf(home);
            requireOwnFolder(home, identity.get(), marker);
        }
        this.identity = identity.orElse(null);
        this.key = KeyFile.read(state);
        this.id = identity.isPresent()
                ? identity.get().self().store()
                : key.isPresent() ? key.get().store() : storeId(files, state);
        if (id.isKey() && !key.map(NodeKey::store).equals(Optional.of(id))) {
            throw new StartRefused("the key of " + home.node() + " is missing in " + state
                    + "/keys: restore the key, or run this on a healthy server: lockstep members replace "
                    + home.node());
        }
        Optional<String> record = CheckedFile.read(state, RECORD_FILE);
        this.record = record.isEmpty() ? Optional.empty() : Optional.of(FoundingRecord.decode(record.get()));
    }

    private static void requireOwnMarker(NodeHome home, FolderMarker marker, boolean isMember) throws StartRefused {
        if (!marker.node().equals(home.node())) {
            throw new StartRefused("the folder " + home.folder() + " belongs to " + marker.node() + " in cluster "
                    + marker.cluster() + ", not to " + home.node()
                    + ": correct --id or --folder. If you copied the folder from that other node, run this instead: "
                    + (isMember
                            ? FolderMarker.restoreCommand(home.folder(), home.state())
                            : FolderMarker.removal(home.folder())));
        }
    }

    private static void requireOwnFolder(NodeHome home, Identity identity, Optional<FolderMarker> marker)
            throws StartRefused {
        boolean hasRun = StateDirectory.hasRun(home.state());
        if (marker.isEmpty() && hasRun) {
            throw StartRefused.forNow("the folder " + home.folder()
                    + " has no marker. Check that the disk with the folder is mounted, or restore the folder from a"
                    + " backup. If the folder is correct, and you want its missing files to be deleted on all nodes,"
                    + " run: "
                    + FolderMarker.restoreCommand(home.folder(), home.state()));
        }
        if (marker.isEmpty()) {
            return;
        }
        if (!marker.get().cluster().equals(identity.cluster())) {
            throw new StartRefused("the folder " + home.folder() + " belongs to cluster "
                    + marker.get().cluster() + ", but the state directory " + home.state() + " belongs to cluster "
                    + identity.cluster() + ": correct --folder or --state");
        }
        if (!marker.get().store().equals(identity.self().store()) && hasRun) {
            throw new StartRefused("the folder " + home.folder() + " was last used with a different state directory"
                    + " (id " + marker.get().store() + "), not with " + home.state() + " (id "
                    + identity.self().store() + "): correct --state or --folder");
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

    /// Returns the identity of this node, which must have joined a cluster that uses keys.
    ///
    /// @throws StartRefused if the node has not joined such a cluster
    public Identity member() throws IOException, StartRefused {
        if (identity == null || !id.isKey()) {
            throw StartRefused.forNow(
                    home.node() + " belongs to no cluster yet: create a cluster with `lockstep init`, or run `lockstep"
                            + " invite` on a member to get the command for joining");
        }
        return become(identity);
    }

    public StoreId id() {
        return id;
    }

    /// Returns the marker that the folder had when this object was opened.
    public Optional<FolderMarker> marker() {
        return marker;
    }

    public synchronized Optional<Identity> identity() {
        return Optional.ofNullable(identity);
    }

    public synchronized Optional<FoundingRecord> record() {
        return record;
    }

    /// Accepts a proposal to found a cluster, and stores the founding record durably. The new record replaces the
    /// record of any earlier, unsuccessful attempt.
    ///
    /// @throws IOException if this node refuses the record; the message gives the reason
    public synchronized void take(FoundingRecord offered, Peers given) throws IOException {
        if (identity != null) {
            throw new IOException(home.node() + " belongs to cluster " + identity.cluster());
        }
        if (marker.isPresent()) {
            throw new IOException("the folder of " + home.node() + " belongs to cluster "
                    + marker.get().cluster());
        }
        if (!offered.member(id).map(Member::node).equals(Optional.of(home.node()))) {
            throw new IOException("the request to found a cluster does not list the state directory of " + home.node());
        }
        if (!offered.peers().equals(given)) {
            throw new IOException(
                    home.node() + " was started with different --peers: " + given + "; give every node the same list");
        }
        if (record.isPresent() && record.get().isNewerThan(offered)) {
            throw new IOException(home.node() + " has already accepted a newer request to found a cluster");
        }
        if (!record.equals(Optional.of(offered))) {
            CheckedFile.write(files, home.state(), RECORD_FILE, offered.encode());
            record = Optional.of(offered);
        }
    }

    /// Makes this node a member by writing its identity file and the folder marker. If a crash interrupted an
    /// earlier call, this method completes the remaining steps.
    ///
    /// @throws IOException if this node has agreed in the meantime to found another cluster
    public synchronized Identity become(Identity member) throws IOException {
        if (identity == null) {
            if (!member.isJoiner() && !record.map(FoundingRecord::cluster).equals(Optional.of(member.cluster()))) {
                throw new IOException(home.node() + " has not agreed to found the cluster " + member.cluster());
            }
            member.write(files, home.state());
            identity = member;
        }
        new FolderMarker(member.cluster(), home.node(), id, Optional.of(home.state()))
                .write(files, home.folder(), home.state());
        return member;
    }
}
