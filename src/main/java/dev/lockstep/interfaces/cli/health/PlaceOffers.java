package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.Candidate;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ShellWord;
import dev.lockstep.interfaces.overview.ClusterView;
import dev.lockstep.interfaces.overview.OfferedPlace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// The places that other members have and this server lacks, each with the command that makes it here. Nothing is
/// mounted, and the paths are untrusted text.
public final class PlaceOffers {
    /// For the first report of another member.
    private static final Duration START_MAX = Duration.ofSeconds(5);

    private static final Duration ASK_AGAIN = Duration.ofMillis(250);

    private final ApiClient node;
    private final ClusterView cluster;

    record Offer(String fact, String command) {}

    PlaceOffers(ApiClient node, ClusterView cluster) {
        this.node = node;
        this.cluster = cluster;
    }

    public static PlaceOffers of(ApiClient node) throws IOException {
        return new PlaceOffers(node, node.cluster());
    }

    /// Prints the offers of a node that has just been started. A failure does not end the command, or the node.
    public static void afterStart(ApiClient node) throws InterruptedException {
        try {
            Polling.every(ASK_AGAIN)
                    .atMost(START_MAX)
                    .poll(() -> of(node), PlaceOffers::hasHeardOthers)
                    .tellOffers();
        } catch (IOException unknown) {
            LogFormat.tell("`lockstep place` lists the places of other servers, which are not known yet: "
                    + unknown.getMessage());
        }
    }

    /// Also true for the only member. A node that has just joined may know no member yet.
    private boolean hasHeardOthers() {
        int members = cluster.nodes().size();
        return members > 0 && members - unheard().size() >= Math.min(members, 2);
    }

    private List<String> unheard() {
        return cluster.nodes().stream()
                .filter(member -> member.version() == null)
                .map(ClusterView.Row::node)
                .toList();
    }

    /// Prints the offers, and the members that may have further places.
    public void tell() {
        tellOffers();
        if (!unheard().isEmpty()) {
            LogFormat.tell("no answer from " + String.join(", ", unheard()) + ", which may have further places in "
                    + ShellWord.of(cluster.folder()));
        }
    }

    private void tellOffers() {
        all().forEach(offer -> LogFormat.tell(offer.fact() + "; to have it here, too: " + offer.command()));
    }

    /// Empty for an ordinary user, and from an older build.
    List<Offer> all() {
        return cluster.offeredPlaces().stream().map(this::offer).toList();
    }

    private Offer offer(OfferedPlace place) {
        String directory = place.directory();
        String name = place.name();
        String nodes = String.join(", ", place.nodes());
        boolean isOwnName = directory.substring(directory.lastIndexOf('/') + 1).equals(name);
        return new Offer(
                ShellWord.of(directory) + " is a place on " + nodes,
                "sudo lockstep place " + ShellWord.of(directory) + (isOwnName ? "" : " --as=" + ShellWord.of(name))
                        + selection());
    }

    /// The option that leads a command to this node from any directory.
    private String selection() {
        String folder = cluster.folder();
        Path first = Candidate.usualConfiguration();
        if (Folders.of(Path.of(folder), first).isEmpty()) {
            return " --api " + ShellWord.of(node.address().toString());
        }
        return Folders.further(first).isEmpty() ? "" : " --folder " + ShellWord.of(folder);
    }
}
