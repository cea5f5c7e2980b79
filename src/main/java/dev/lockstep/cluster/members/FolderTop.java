package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.owners.TopOwnership;
import dev.lockstep.disk.owners.TopPermissions;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The top directory of this node's folder. Its permissions protect all files, but are not in the catalog. A node
/// therefore takes them from the other servers just before it becomes a member, when it has placed no file yet.
/// Later changes are not replicated. Each member reports its permissions, so that differences become a finding.
///
/// If this server cannot set the wanted permissions exactly, the state directory records them. The node then
/// reports the wanted permissions instead of their substitutes, and [#correct] sets them once that is possible.
/// The record loses its effect when an administrator changes the directory.
///
/// Any thread may describe the directory. Only one thread at a time may change it.
public final class FolderTop {
    private static final String FILE = "top";
    private static final Duration CORRECT_EVERY = Duration.ofSeconds(10);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(3);
    private static final Set<String> NO_USER_FILES = Set.of(FolderMarker.NAME, "lost+found");
    private static final Logger log = LoggerFactory.getLogger(FolderTop.class);

    private final NodeHome home;
    private final TopOwnership byName;
    private final TopOwnership byNumber;
    private final Consumer<String> tell;
    private volatile BooleanSupplier isByNumber = () -> false;
    private volatile boolean isCreated;
    /// The local ids with which [#correct] last set the recorded permissions.
    private List<String> triedIds = List.of();

    /// @param isCreated whether this process has created the directory
    /// @param nodeUser the id of the user that runs the node
    /// @param tell prints a line on the terminal
    public FolderTop(NodeHome home, boolean isCreated, int nodeUser, Consumer<String> tell) {
        this.home = home;
        this.isCreated = isCreated;
        this.byName = new TopOwnership(home.folder(), nodeUser, false, System::nanoTime);
        this.byNumber = new TopOwnership(home.folder(), nodeUser, true, System::nanoTime);
        this.tell = tell;
    }

    /// Sets whether the directory is described with numeric ids. By default, it is described with names.
    public void describeByNumber(BooleanSupplier wanted) {
        isByNumber = wanted;
    }

    // --- describing the directory ---

    /// Describes the directory for another node. The result is empty if the directory cannot be read, and
    /// on a witness, whose directory is private and stays empty.
    public Optional<Wire.Top> describe() {
        try {
            return JoinTerms.read(home.state()).isWitness()
                    ? Optional.empty()
                    : Optional.of(TopCodec.encode(permissions(isByNumber.getAsBoolean())));
        } catch (IOException unreadable) {
            log.atDebug().addKeyValue("cause", unreadable.toString()).log("the top directory cannot be read");
            return Optional.empty();
        }
    }

    /// Like [#describe], but includes the origin of the directory, which [#agreeWith] needs.
    public Optional<Wire.Top> introduce() {
        return describe().map(top -> top.toBuilder().setOrigin(origin()).build());
    }

    private Wire.Top.Origin origin() {
        try (Stream<Path> entries = Files.list(home.folder())) {
            if (entries.anyMatch(entry -> !NO_USER_FILES.contains(String.valueOf(entry.getFileName())))) {
                return Wire.Top.Origin.HAS_FILES;
            }
            return isCreated ? Wire.Top.Origin.CREATED : Wire.Top.Origin.EMPTY;
        } catch (IOException | UncheckedIOException unreadable) {
            return Wire.Top.Origin.HAS_FILES;
        }
    }

    /// Describes this directory and those of the other servers that answer, for a node that joins. A server that
    /// runs version 1.2 describes nothing.
    public List<Wire.Top> describeWith(PeerQuestions servers) throws InterruptedException {
        List<Wire.Top> tops = new ArrayList<>(describe().stream().toList());
        for (Bytes answer : servers.answers(PeerQuestions.REPORT, Bytes.EMPTY, REPORT_TIMEOUT)
                .values()) {
            Wire.NodeReport report = Messages.decode(Wire.NodeReport.parser(), answer);
            if (report.hasTop()) {
                tops.add(report.getTop());
            }
        }
        return tops;
    }

    private TopOwnership disk(boolean asNumbers) {
        return asNumbers ? byNumber : byName;
    }

    private TopPermissions permissions(boolean asNumbers) throws IOException {
        Optional<TopPermissions> wanted = recorded().filter(top -> top.isByNumber() == asNumbers);
        return wanted.isPresent() ? wanted.get() : disk(asNumbers).read();
    }

    // --- taking the cluster's permissions ---

    /// Takes the permissions for a node that founds a cluster together with others. The directories that contain
    /// files decide. If there are none, those that an administrator has created decide.
    ///
    /// @param others the results of [#introduce] on the other machines
    public void agreeWith(List<Wire.Top> others) throws IOException {
        Wire.Top.Origin deciding = Stream.concat(
                        Stream.of(origin(), Wire.Top.Origin.EMPTY),
                        others.stream().map(Wire.Top::getOrigin))
                .max(Comparator.naturalOrder())
                .orElseThrow();
        take(others.stream().filter(top -> top.getOrigin() == deciding).toList());
    }

    /// Takes the permissions for a node that joins a cluster. A directory that this process has created gets the
    /// narrowest permissions of the servers. An existing directory is narrowed if it is more open.
    ///
    /// @throws IOException if the directory is too open, and this process may not change it
    public void adopt(List<Wire.Top> servers) throws IOException {
        if (servers.isEmpty()) {
            tell.accept("warning: no server has reported the permissions of its folder, which version 1.2 does not do."
                    + " Check that " + home.folder() + " is not more open than the folder on the other servers");
        }
        take(servers);
    }

    private void take(List<Wire.Top> servers) throws IOException {
        for (Wire.Top server : servers) {
            TopPermissions limit = TopCodec.decode(server);
            TopPermissions own = permissions(limit.isByNumber());
            if (isCreated) {
                give(limit);
                isCreated = false;
            } else if (own.isMoreOpenThan(limit)) {
                narrow(own, limit);
            }
        }
        isCreated = false;
        Optional<TopPermissions> wanted = recorded();
        if (wanted.isPresent()) {
            tell.accept("the folder " + home.folder() + " should be "
                    + wanted.get().text() + ", but this server lacks an account, a privilege or ACLs. For now, it is "
                    + byName.read().text());
        }
    }

    private void narrow(TopPermissions own, TopPermissions limit) throws IOException {
        try {
            give(own.narrowedTo(limit));
        } catch (IOException refused) {
            throw new IOException(
                    "the folder " + home.folder() + " (" + own.text() + ") is more open than on another server ("
                            + limit.text() + "), and cannot be narrowed: " + refused.getMessage()
                            + ". Restrict it with chown and chmod, and try again",
                    refused);
        }
        tell.accept("narrowed the permissions of " + home.folder() + " from " + own.text() + " to "
                + disk(own.isByNumber()).read().text() + ", because the folder was more open than on another server");
    }

    private void give(TopPermissions wanted) throws IOException {
        TopOwnership disk = disk(wanted.isByNumber());
        disk.give(wanted);
        TopPermissions given = disk.read();
        TopPermissions here = new TopPermissions(
                wanted.owner(),
                wanted.group(),
                wanted.directoryBits(),
                wanted.lists(),
                wanted.isByNumber(),
                given.isOwnedByNode() && given.owner().equals(wanted.owner()));
        if (given.equals(here)) {
            Files.deleteIfExists(home.state().resolve(FILE));
        } else {
            CheckedFile.write(new DurableFiles(), home.state(), FILE, word(here) + "\n" + word(byNumber.read()) + "\n");
        }
    }

    // --- substitutes ---

    /// Returns the wanted permissions, if the directory still has the substitutes that this node gave it.
    private Optional<TopPermissions> recorded() throws IOException {
        List<String> lines =
                CheckedFile.read(home.state(), FILE).orElse("").lines().toList();
        return lines.isEmpty() || !lines.getLast().equals(word(byNumber.read()))
                ? Optional.empty()
                : Optional.of(TopCodec.decode(TopCodec.parse(lines.getFirst())));
    }

    private static String word(TopPermissions top) {
        return TopCodec.word(TopCodec.encode(top));
    }

    /// Sets the recorded permissions again after a start, and whenever one of their accounts has appeared.
    ///
    /// @return the pause before the next round, or empty if nothing is left to correct
    public Optional<Duration> correct() {
        try {
            Optional<TopPermissions> wanted = recorded();
            if (wanted.isEmpty()) {
                Files.deleteIfExists(home.state().resolve(FILE));
                return Optional.empty();
            }
            List<String> ids = disk(wanted.get().isByNumber()).ids(wanted.get());
            if (!ids.equals(triedIds)) {
                triedIds = ids;
                give(wanted.get());
            }
            return Optional.of(CORRECT_EVERY);
        } catch (IOException failed) {
            log.atWarn()
                    .addKeyValue("cause", failed.getMessage())
                    .log("the permissions of the top directory cannot be corrected");
            return Optional.empty();
        }
    }
}
