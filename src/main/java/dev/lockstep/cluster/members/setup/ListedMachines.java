package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileOwnerAttributeView;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps asking the machines that `lockstep up --with` has listed, after this machine has become a member. Only
/// one thread may call [#round].
///
/// Without a quorum, the node looks for the other members at the listed addresses. If all machines get new
/// addresses at once, no member could otherwise announce its address to any other.
///
/// The node also reports a listed machine that has the shared secret but belongs to another cluster. Two clusters
/// can form if one host name resolves to different machines for different founders.
public final class ListedMachines {
    private static final String FILE = "with";
    private static final Duration ROUND = Duration.ofSeconds(5);
    /// With a quorum, the machines are asked half a minute after the start, and then every five minutes.
    private static final int FIRST_ROUNDS = 6;

    private static final int LATER_ROUNDS = 60;
    private static final Logger log = LoggerFactory.getLogger(ListedMachines.class);

    private final Member self;
    private final UUID cluster;
    private final Path state;
    private final Members members;
    private final PeerCalls calls;
    private final BooleanSupplier hasQuorum;
    private long rounds;
    private volatile List<String> ofOtherClusters = List.of();

    public ListedMachines(
            Member self, UUID cluster, Path state, Members members, PeerCalls calls, BooleanSupplier hasQuorum) {
        this.self = self;
        this.cluster = cluster;
        this.state = state;
        this.members = members;
        this.calls = calls;
        this.hasQuorum = hasQuorum;
    }

    /// Stores the value of `--with` in the state directory of a member, whose node may be running.
    public static void remember(Path state, String with) throws IOException {
        Path file = state.resolve(FILE);
        if (Files.exists(file) && Bytes.wrap(Files.readAllBytes(file)).equals(Bytes.utf8(with))) {
            return;
        }
        new DurableFiles().write(file, Bytes.utf8(with));
        // The command may run as root, while the service runs as the owner of the state directory.
        UserPrincipal owner = Files.getOwner(state);
        if (!Files.getOwner(file, LinkOption.NOFOLLOW_LINKS).equals(owner)) {
            Files.getFileAttributeView(file, FileOwnerAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                    .setOwner(owner);
        }
    }

    /// Returns the addresses of the listed machines that belong to another cluster. Any thread may call this.
    public List<String> ofOtherClusters() {
        return ofOtherClusters;
    }

    /// @return the pause before the next round
    public Optional<Duration> round(Secret secret) throws InterruptedException {
        long round = rounds++;
        // Every node is without a quorum at the moment of its start, so the first round asks nobody.
        if (round % LATER_ROUNDS == FIRST_ROUNDS || (round > 0 && !hasQuorum.getAsBoolean())) {
            askAll(new SecretCalls(self.store(), secret, calls));
        }
        return Optional.of(ROUND);
    }

    private void askAll(SecretCalls asking) throws InterruptedException {
        List<String> others = new ArrayList<>();
        for (Address address : addresses()) {
            try {
                Wire.Introduction told = asking.meetAt(address);
                if (told.getCluster().equals(cluster.toString())) {
                    follow(MemberCodec.decode(told.getSelf()), asking);
                } else if (!told.getCluster().isEmpty()) {
                    others.add(address.toString());
                }
            } catch (IOException silent) {
                log.atDebug().addKeyValue("address", address).log("a listed machine did not answer");
            }
        }
        if (!ofOtherClusters.containsAll(others)) {
            log.atWarn()
                    .addKeyValue("addresses", others)
                    .log("machines in the list of `lockstep up --with` belong to another cluster");
        }
        ofOtherClusters = List.copyOf(others);
    }

    private List<Address> addresses() {
        try {
            return Seeds.read(Files.readString(state.resolve(FILE))).resolve(self.address()).stream()
                    .filter(address -> !address.equals(self.address()))
                    .toList();
        } catch (IOException | InvalidConfiguration noList) {
            return List.of();
        }
    }

    /// Records the address that a member has stated as its own. If a node with the same key still answers at the
    /// known address, the address is not changed, because one of the two nodes is a clone.
    private void follow(Member found, SecretCalls asking) throws IOException, InterruptedException {
        for (Member known : members.all()) {
            if (known.store().equals(found.store())
                    && !known.store().equals(self.store())
                    && !known.address().equals(found.address())
                    && !answers(known, asking)) {
                members.moved(known.node(), found.address());
                log.atInfo()
                        .addKeyValue("node", known.node())
                        .addKeyValue("address", found.address())
                        .log("found a member at a new address");
            }
        }
    }

    private static boolean answers(Member member, SecretCalls asking) throws InterruptedException {
        try {
            return asking.find(member.address()).store().equals(Optional.of(member.store()));
        } catch (IOException silent) {
            return false;
        }
    }
}
