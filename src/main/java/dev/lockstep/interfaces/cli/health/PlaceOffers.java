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

/// Lists the directories that were added with `lockstep place` on other members but not on this server. For each
/// directory, suggests the command that adds it on this server. This class mounts nothing. The paths come from
/// other servers, so they are untrusted text.
public final class PlaceOffers {
    /// How long to wait for a newly started node to receive its first status report from another member.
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

    /// Prints the suggestions for a node that has just been started. A failure to fetch the suggestions is
    /// printed, but does not stop the command or the node.
    public static void afterStart(ApiClient node) throws InterruptedException {
        try {
            Polling.every(ASK_AGAIN)
                    .atMost(START_MAX)
                    .poll(() -> of(node), PlaceOffers::hasHeardOthers)
                    .tellOffers();
        } catch (IOException unknown) {
            LogFormat.tell("could not list the directories that other servers have added (" + unknown.getMessage()
                    + "). Run `lockstep place` later to see the list");
        }
    }

    /// Returns true if a status report from another member has arrived, or if this node is the only member.
    /// Returns false while the member list is empty. The list can be empty just after the node has joined.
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

    /// Prints the suggestions. Also names the members that have sent no status report, because their directories
    /// may be missing from the suggestions.
    public void tell() {
        tellOffers();
        if (!unheard().isEmpty()) {
            LogFormat.tell("no answer from " + String.join(", ", unheard())
                    + ", so the list may not show all directories that were added to "
                    + ShellWord.of(cluster.folder()));
        }
    }

    private void tellOffers() {
        all().forEach(offer -> LogFormat.tell(offer.fact() + "; to add it on this server, run: " + offer.command()));
    }

    /// Returns all suggestions. The list is empty if the user is not an administrator.
    List<Offer> all() {
        return cluster.offeredPlaces().stream().map(this::offer).toList();
    }

    private Offer offer(OfferedPlace place) {
        String directory = place.directory();
        String name = place.name();
        String nodes = String.join(", ", place.nodes());
        boolean isOwnName = directory.substring(directory.lastIndexOf('/') + 1).equals(name);
        return new Offer(
                ShellWord.of(directory) + " was added with `lockstep place` on " + nodes,
                "sudo lockstep place " + ShellWord.of(directory) + (isOwnName ? "" : " --as=" + ShellWord.of(name))
                        + selection());
    }

    /// Returns the `--api` or `--folder` option to add to the suggested `lockstep place` command. The option
    /// selects this node regardless of the working directory. Returns an empty string if no option is needed.
    private String selection() {
        String folder = cluster.folder();
        Path first = Candidate.usualConfiguration();
        if (Folders.of(Path.of(folder), first).isEmpty()) {
            return " --api " + ShellWord.of(node.address().toString());
        }
        return Folders.further(first).isEmpty() ? "" : " --folder " + ShellWord.of(folder);
    }
}
