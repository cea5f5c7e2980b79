package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Invitation;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.setup.JoinPlan;
import dev.lockstep.cluster.members.setup.Joining;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.health.PlaceOffers;
import dev.lockstep.interfaces.cli.text.Consent;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.CatchUpStatus;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.CatchUpText;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "join",
        description = "Add this server to a cluster. `lockstep invite` on a member prints the whole command.")
public final class JoinCommand implements Callable<Integer> {
    private static final Duration TELL_EVERY = Duration.ofSeconds(1);
    private static final int TELL_COMPARED_EVERY = 10_000;

    @Parameters(index = "0", paramLabel = "HOST:PORT", description = "Address of the member that made the invitation.")
    private String member = "";

    @Parameters(
            index = "1",
            paramLabel = "TOKEN",
            description = "The token of the invitation; - reads it from standard input.")
    private String token = "";

    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--witness",
            description = "Vote without having the folder, so that one of two servers may fail. Needs no --folder.")
    private boolean isWitness;

    @Option(names = "--reader", description = "Receive the folder, and never vote. Changes made here are undone.")
    private boolean isReader;

    @Option(names = "--writes", description = "With --reader: replicate the changes made here.")
    private boolean mayWrite;

    @Option(
            names = "--theirs",
            description = "The cluster's files win: those that differ or are only here are moved out of the folder.")
    private boolean isTheirs;

    @Option(
            names = "--ours",
            description = "This folder's files win: those that differ become the newest version on all servers.")
    private boolean isOurs;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean isAgreed;

    @Option(names = "--no-start", description = "Only set the node up; start it later by `lockstep node`.")
    private boolean isOnlySetUp;

    private boolean isMember;

    @Override
    public Integer call() {
        try {
            Optional<String> contradiction = contradiction();
            if (contradiction.isPresent()) {
                LogFormat.tell(contradiction.get());
                return ExitCode.WRONG_USAGE;
            }
            Address asked = address();
            Invitation invitation = invitation();
            if (isWitness) {
                options.withoutFolder();
            }
            NodeConfig given = configuration(asked);
            Optional<Identity> known = Identity.read(given.state());
            if (known.isPresent()) {
                requireSameOrder(known.get(), given, invitation);
                new SetUpAgain(options, given, known.get()).run(isOnlySetUp);
                return ExitCode.OK;
            }
            ExpectedMounts.beside(options.file()).require(given.home());
            Optional<Admitted> joined = join(given, asked, invitation);
            if (joined.isEmpty()) {
                LogFormat.tell("nothing was changed; the token can still be used");
                return ExitCode.FAILED;
            }
            isMember = true;
            NodeConfig config = joined.get().config();
            LogFormat.tell(config.node() + " is admitted; settings are in " + options.file());
            if (!isOnlySetUp) {
                NodeRun.asInstalled(
                        options, config, node -> tellProgress(node, joined.get().store()));
            }
            return ExitCode.OK;
        } catch (InterruptedException stopped) {
            return ExitCode.OK;
        } catch (StartRefused | IOException refused) {
            LogFormat.tell(String.valueOf(refused.getMessage()));
            if (isMember) {
                LogFormat.tell("this server is a member already; once that is mended, start it: "
                        + Objects.requireNonNullElse(InstalledService.howToStart(), "lockstep node"));
            }
            return ExitCode.FAILED;
        }
    }

    private Optional<String> contradiction() {
        if (isWitness && (isReader || isOurs || isTheirs)) {
            return Optional.of("a witness has no folder: leave out --reader, --ours and --theirs");
        }
        if (isOurs && isTheirs) {
            return Optional.of("only one side can win: choose --ours or --theirs");
        }
        if (mayWrite && !isReader) {
            return Optional.of("--writes is for --reader: a server always replicates its changes");
        }
        return Optional.of("a reader changes nothing: add --writes, or leave out --ours")
                .filter(_ -> isOurs && isReader && !mayWrite);
    }

    private JoinTerms terms() {
        JoinTerms.Duty reader = mayWrite ? JoinTerms.Duty.WRITING_READER : JoinTerms.Duty.READER;
        return new JoinTerms(
                isWitness ? JoinTerms.Duty.WITNESS : isReader ? reader : JoinTerms.Duty.SERVER,
                isOurs ? Precedence.OURS : isTheirs ? Precedence.THEIRS : Precedence.LOG);
    }

    private void requireSameOrder(Identity known, NodeConfig config, Invitation invitation)
            throws StartRefused, IOException {
        String anew = "; to join anew, remove it on a member, stop it, and: rm -r " + config.state();
        if (!known.isInvitedBy(invitation, config.state())) {
            throw new StartRefused(config.node() + " belongs to cluster " + known.cluster()
                    + " already, and the token is from no member that it knows" + anew);
        }
        JoinTerms.Duty duty = JoinTerms.read(config.state()).duty();
        if (duty != terms().duty()) {
            throw new StartRefused(config.node() + " has joined as a "
                    + duty.name().toLowerCase(Locale.ROOT).replace('_', ' ') + " already" + anew);
        }
    }

    /// An address of another machine is taken for that of a router which forwards the port. The member checks that.
    private NodeConfig configuration(Address asked) throws InvalidConfiguration, IOException {
        NodeConfig config = options.fresh(() -> OwnAddress.towards(asked));
        return config.address().equals(config.listen()) && OwnAddress.isForeign(config.listen())
                ? config.listeningOn(OwnAddress.everywhere(config.listen().port()))
                : config;
    }

    private record Admitted(StoreId store, NodeConfig config) {}

    /// @return empty if the user did not agree
    private Optional<Admitted> join(NodeConfig config, Address asked, Invitation invitation)
            throws StartRefused, IOException, InterruptedException {
        try (Joining joining = new Joining(config.home(), config.address(), config.bound())) {
            options.requireStartable(config);
            // Ctrl-C during the question counts as no.
            Thread undo = new Thread(joining::undo);
            Runtime.getRuntime().addShutdownHook(undo);
            try (Joining.Invited invited = joining.ask(asked, invitation)) {
                boolean isRight = confirm(invited.plan(JoinCommand::tellCompared), config);
                Runtime.getRuntime().removeShutdownHook(undo);
                return isRight ? Optional.of(new Admitted(joining.store(), enter(invited, config))) : Optional.empty();
            }
        }
    }

    /// @return the configuration with the address at which this node was reached
    private NodeConfig enter(Joining.Invited invited, NodeConfig config)
            throws StartRefused, IOException, InterruptedException {
        AtomicReference<Address> reached = new AtomicReference<>(config.address());
        options.keep(config, () -> reached.set(invited.join(terms(), !options.isAddressNamed())));
        NodeConfig found = config.advertising(Objects.requireNonNull(reached.get()));
        if (!found.address().equals(config.address())) {
            boolean _ = options.toKeep(found).write();
            LogFormat.tell("the others reach this server at " + found.address() + ", which is kept as advertise");
        }
        return found;
    }

    private Address address() throws InvalidConfiguration {
        try {
            return Address.typed(member, OwnAddress.EXAMPLE);
        } catch (IllegalArgumentException malformed) {
            throw new InvalidConfiguration(String.valueOf(malformed.getMessage()));
        }
    }

    /// Other users can see the arguments of a process, but not its input.
    private Invitation invitation() throws IOException, InvalidConfiguration {
        try {
            String given = token;
            if (given.equals("-")) {
                // ISO 8859-1 keeps each byte.
                String line =
                        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.ISO_8859_1)).readLine();
                byte[] saved = Objects.requireNonNullElse(line, "").getBytes(StandardCharsets.ISO_8859_1);
                // In UTF-16, big-endian, the line ends with the first half of the line end.
                int size = saved.length > 0 && saved[saved.length - 1] == 0 ? saved.length & ~1 : saved.length;
                given = SavedText.of(Bytes.wrap(saved).slice(0, size)).text();
            }
            return Invitation.parse(SavedText.withOrdinarySpaces(given).strip());
        } catch (IllegalArgumentException malformed) {
            throw new InvalidConfiguration(String.valueOf(malformed.getMessage()));
        }
    }

    private static void tellCompared(long entries) {
        if (entries > 0 && entries % TELL_COMPARED_EVERY == 0) {
            LogFormat.tell("compared " + entries + " entries ...");
        }
    }

    private boolean confirm(JoinPlan plan, NodeConfig config) {
        if (isWitness) {
            LogFormat.tell(
                    plan.isEmptyFolder()
                            ? "a witness: none of the " + plan.missing() + " entries will be placed here"
                            : "a witness has no folder, but " + config.folder() + " has files: leave out --folder");
            return plan.isEmptyFolder();
        }
        if (plan.isEmptyFolder()) {
            LogFormat.tell(
                    "the folder " + config.folder() + " is empty; " + plan.missing() + " entries will come here");
            return true;
        }
        Precedence precedence = terms().precedence();
        System.err.printf(
                Locale.ROOT,
                "%nThe folder %s has files of its own. Joining does this:%n%n"
                        + "  %,10d  same here and there: stay as they are%n"
                        + "  %,10d  only here: %s%n%s"
                        + "  %,10d  different: %s%n"
                        + "  %,10d  missing here: come to this folder%n"
                        + "  %10d  deleted%n%n",
                config.folder(),
                plan.same(),
                plan.onlyHere(),
                precedence == Precedence.THEIRS ? "are moved out of the folder" : "come to all other nodes",
                plan.ignored() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT, "  %,10d  ignored by the cluster: stay as they are%n", plan.ignored()),
                plan.different(),
                switch (precedence) {
                    case LOG -> "this one becomes a conflict copy beside the cluster's";
                    case OURS -> "this one replaces the cluster's, which stays in the history";
                    case THEIRS -> "the cluster's replaces this one, which is moved out of the folder";
                },
                plan.missing(),
                0);
        plan.examples().forEach(path -> System.err.println("  different: " + path));
        if (plan.mayIgnoreMore() && plan.onlyHere() > 0) {
            System.err.println("\"Only here\" may count files that .lockstepignore ignores; those stay as they are.");
        }
        if (precedence == Precedence.THEIRS) {
            System.err.println("Files that are moved out are kept in " + config.undone() + ".");
        } else if (precedence == Precedence.LOG && plan.different() + plan.onlyHere() > 0) {
            System.err.println("If this folder is an older copy, add --theirs; if it is the newer one, --ours.");
        }
        return isAgreed || Consent.ask("Join?");
    }

    /// Prints the progress until this node is a voter, or a reader that has everything.
    private void tellProgress(ApiClient node, StoreId self) throws IOException, InterruptedException {
        String before = "";
        while (!hasJoined(node, self)) {
            String now = progress(patiently(node, "/v1/status").as(NodeStatus.class));
            if (!now.equals(before)) {
                LogFormat.tell(now);
                before = now;
            }
            Thread.sleep(TELL_EVERY);
        }
        long entries = patiently(node, "/v1/status").as(NodeStatus.class).entries();
        LogFormat.tell(
                isWitness
                        ? "done: this node votes, and has no folder"
                        : "done: " + entries + " entries are here, and this node "
                                + (isReader ? "receives every change" : "votes"));
        PlaceOffers.afterStart(node);
    }

    private static String progress(NodeStatus status) {
        CatchUpStatus progress = status.catchingUp();
        return "catching up: "
                + (progress != null && progress.isIncomplete()
                        ? new CatchUpText(progress).line()
                        : status.entries() + " entries here, log at " + status.appliedIndex() + " of "
                                + status.commitIndex());
    }

    /// Asks again after a timeout. The node may run in this process, so giving up would stop it while it is only busy.
    private static ApiClient.Answer patiently(ApiClient node, String path) throws IOException, InterruptedException {
        while (true) {
            try {
                return node.patiently(path);
            } catch (SocketTimeoutException busy) {
                LogFormat.tell("the node is busy: " + busy.getMessage() + "; waiting for it");
            }
        }
    }

    private boolean hasJoined(ApiClient node, StoreId self) throws IOException, InterruptedException {
        Responses.Roster members = patiently(node, "/v1/members").as(Responses.Roster.class);
        return isReader ? members.hasJoined() : isVoter(members, self);
    }

    /// Whether this store votes. A former store of the same name may have voted: until the node has caught up, its
    /// member list is an old one.
    static boolean isVoter(Responses.Roster roster, StoreId self) {
        return roster.members().stream().anyMatch(member -> member.store().equals(self.value()) && member.votes());
    }
}
