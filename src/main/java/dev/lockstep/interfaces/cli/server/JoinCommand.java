package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.text.Words;
import dev.lockstep.cluster.members.FolderTop;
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
        description = "Add this server to a cluster. Run `lockstep invite` on a member to get the complete command.")
public final class JoinCommand implements Callable<Integer> {
    private static final Duration TELL_EVERY = Duration.ofSeconds(1);
    private static final int TELL_COMPARED_EVERY = 10_000;

    @Parameters(
            index = "0",
            paramLabel = "HOST:PORT",
            description = "Address of the member that created the invitation.")
    private String member = "";

    @Parameters(
            index = "1",
            paramLabel = "TOKEN",
            description = "The invitation token. Use - to read the token from standard input.")
    private String token = "";

    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--witness",
            description = "Join as a witness: a node that votes but does not store the folder. With a witness, a"
                    + " two-server cluster keeps working if either server fails. A witness needs no --folder.")
    private boolean isWitness;

    @Option(
            names = "--reader",
            description = "Join as a reader: a node that receives the folder but never votes. Changes made on a reader"
                    + " are reverted.")
    private boolean isReader;

    @Option(names = "--writes", description = "With --reader, replicate local changes instead of reverting them.")
    private boolean mayWrite;

    @Option(
            names = "--theirs",
            description = "Prefer the cluster's files. Local files that differ, or that exist only on this"
                    + " server, are moved out of the folder.")
    private boolean isTheirs;

    @Option(
            names = "--ours",
            description = "Prefer this folder's files. Local files that differ from the cluster's files become"
                    + " the newest version on all servers.")
    private boolean isOurs;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean isAgreed;

    @Option(
            names = "--no-start",
            description = "Set up the node without starting it. Start it later with `lockstep node`.")
    private boolean isOnlySetUp;

    private boolean isMember;
    private CatchUpStatus shown = CatchUpStatus.UNKNOWN;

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
                new RepeatedSetup(options, given, known.get()).run(isOnlySetUp);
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
                LogFormat.tell("this server has joined the cluster despite the error above. Fix the error, then start"
                        + " the node: " + Objects.requireNonNullElse(InstalledService.howToStart(), "lockstep node"));
            }
            return ExitCode.FAILED;
        }
    }

    private Optional<String> contradiction() {
        if (isWitness && (isReader || isOurs || isTheirs)) {
            return Optional.of(
                    "a witness has no folder, so --witness cannot be combined with --reader, --ours or --theirs");
        }
        if (isOurs && isTheirs) {
            return Optional.of("--ours and --theirs cannot be combined: choose one");
        }
        if (mayWrite && !isReader) {
            return Optional.of("--writes requires --reader; a full member always replicates its changes");
        }
        return Optional.of("a reader cannot change the cluster's files: add --writes, or omit --ours")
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
        String howToRejoin = ". To join again: (1) run `lockstep members remove` for this node on a member, (2) stop"
                + " this node, (3) run: rm -r " + config.state();
        if (!known.isInvitedBy(invitation, config.state())) {
            throw new StartRefused(config.node() + " already belongs to cluster " + known.cluster()
                    + ", but the token is not from a known member of that cluster" + howToRejoin);
        }
        JoinTerms.Duty duty = JoinTerms.read(config.state()).duty();
        if (duty != terms().duty()) {
            throw new StartRefused(config.node() + " has already joined as a "
                    + duty.name().toLowerCase(Locale.ROOT).replace('_', ' ') + howToRejoin);
        }
    }

    /// Builds the new node's configuration. If the listen address does not belong to this machine, it is assumed
    /// to belong to a router that forwards the port. The member that issued the invitation later checks that the
    /// address is reachable.
    private NodeConfig configuration(Address asked) throws InvalidConfiguration, IOException {
        NodeConfig config = options.fresh(() -> OwnAddress.towards(asked));
        return config.address().equals(config.listen()) && OwnAddress.isForeign(config.listen())
                ? config.listeningOn(OwnAddress.everywhere(config.listen().port()))
                : config;
    }

    private record Admitted(StoreId store, NodeConfig config) {}

    /// Shows the user what joining will do, and joins the cluster if the user confirms.
    ///
    /// @return the unique id and the configuration of the new member, or empty if the user did not confirm
    private Optional<Admitted> join(NodeConfig config, Address asked, Invitation invitation)
            throws StartRefused, IOException, InterruptedException {
        try (Joining joining = new Joining(config.home(), config.address(), config.bound())) {
            options.requireStartable(config);
            // Pressing Ctrl-C at the confirmation prompt counts as "no", so the setup is rolled back.
            Thread undo = new Thread(joining::undo);
            Runtime.getRuntime().addShutdownHook(undo);
            try (Joining.Invited invited = joining.ask(asked, invitation)) {
                boolean isRight = confirm(invited.plan(JoinCommand::tellCompared), config);
                Runtime.getRuntime().removeShutdownHook(undo);
                FolderTop top = joining.top(InstalledService.nodeUser(options.file()), LogFormat::tell);
                return isRight
                        ? Optional.of(new Admitted(joining.store(), enter(invited, config, top)))
                        : Optional.empty();
            }
        }
    }

    /// Joins the cluster, and returns the configuration with the address at which the cluster reached this node.
    private NodeConfig enter(Joining.Invited invited, NodeConfig config, FolderTop top)
            throws StartRefused, IOException, InterruptedException {
        AtomicReference<Address> reached = new AtomicReference<>(config.address());
        options.keep(config, () -> reached.set(invited.join(terms(), !options.isAddressNamed(), top)));
        NodeConfig found = config.advertising(Objects.requireNonNull(reached.get()));
        if (!found.address().equals(config.address())) {
            boolean _ = options.toKeep(found).write();
            LogFormat.tell("the other members reach this server at " + found.address()
                    + "; this address is saved as the advertise setting");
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

    /// Parses the token from the argument or from standard input. Standard input is safer, because other users
    /// can see the arguments of a process.
    private Invitation invitation() throws IOException, InvalidConfiguration {
        try {
            String given = token;
            if (given.equals("-")) {
                // ISO 8859-1 preserves every byte, so the real encoding can be detected afterwards.
                String line =
                        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.ISO_8859_1)).readLine();
                byte[] saved = Objects.requireNonNullElse(line, "").getBytes(StandardCharsets.ISO_8859_1);
                // In big-endian UTF-16, the line terminator starts with a zero byte. `readLine` returns that byte
                // as part of the line, so drop it.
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
                            ? "joining as a witness: no files will be written to this server"
                            : "a witness has no folder, but " + config.folder() + " contains files: omit --folder");
            return plan.isEmptyFolder();
        }
        if (plan.isEmptyFolder()) {
            LogFormat.tell("the folder " + config.folder() + " is empty; "
                    + Words.plainCount(plan.missing(), "entry", "entries") + " will be copied into it");
            return true;
        }
        Precedence precedence = terms().precedence();
        System.err.printf(
                Locale.ROOT,
                "%nThe folder %s already contains files. Joining has this effect on them:%n%n"
                        + "  %,10d  identical: these files are left unchanged%n"
                        + "  %,10d  only here: %s%n%s"
                        + "  %,10d  different: %s%n"
                        + "  %,10d  missing here: these files are copied to this folder%n"
                        + "  %10d  deleted%n%n",
                config.folder(),
                plan.same(),
                plan.onlyHere(),
                precedence == Precedence.THEIRS
                        ? "these files are moved out of the folder"
                        : "these files are copied to all other nodes",
                plan.ignored() == 0
                        ? ""
                        : String.format(
                                Locale.ROOT,
                                "  %,10d  ignored by the cluster: these files are left unchanged%n",
                                plan.ignored()),
                plan.different(),
                switch (precedence) {
                    case LOG -> "the local file becomes a conflict copy next to the cluster's file";
                    case OURS -> "the local file replaces the cluster's file; the replaced file is kept in the history";
                    case THEIRS ->
                        "the cluster's file replaces the local file; the replaced file is moved out of the folder";
                },
                plan.missing(),
                0);
        plan.examples().forEach(path -> System.err.println("  different: " + path));
        if (plan.mayIgnoreMore() && plan.onlyHere() > 0) {
            System.err.println("The \"only here\" count may include files that .lockstepignore excludes. Such"
                    + " files are left unchanged.");
        }
        if (precedence == Precedence.THEIRS) {
            System.err.println(
                    "The local files that are moved out of the folder are saved in " + config.undone() + ".");
        } else if (precedence == Precedence.LOG && plan.different() + plan.onlyHere() > 0) {
            System.err.println("These counts include outdated files, which equal an old version in the cluster's"
                    + " history. Such files are updated or removed instead, and stay in the history.");
            System.err.println("If the cluster has the newer files, add --theirs. If this folder has the newer files,"
                    + " add --ours.");
        }
        return isAgreed || Consent.ask("Join?");
    }

    /// Prints the progress until this node has become a voter. A reader never votes, so for a reader the method
    /// returns once the node has caught up.
    private void tellProgress(ApiClient node, StoreId self) throws IOException, InterruptedException {
        String before = "";
        while (!hasJoined(node, self)) {
            String now =
                    "catching up: " + progress(patiently(node, "/v1/status").as(NodeStatus.class));
            if (!now.equals(before)) {
                LogFormat.tell(now);
                before = now;
            }
            Thread.sleep(TELL_EVERY);
        }
        long entries = patiently(node, "/v1/status").as(NodeStatus.class).entries();
        LogFormat.tell(
                isWitness
                        ? "done: this node votes as a witness, and has no folder"
                        : "done: " + Words.plainCount(entries, "entry is", "entries are") + " here, and this node "
                                + (isReader ? "receives every change" : "votes"));
        PlaceOffers.afterStart(node);
    }

    String progress(NodeStatus status) {
        CatchUpStatus progress = status.catchingUp();
        if (progress != null && progress.isIncomplete()) {
            shown = progress.after(shown);
            return new CatchUpText(shown).line();
        }
        return status.appliedIndex() < 0 ? "waiting for the log" : "at log index " + status.appliedIndex();
    }

    /// Sends a GET request, and retries after every timeout. The node may be running in this process, so giving
    /// up would stop a node that is merely busy.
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

    /// Returns whether this node is a voter. The node is looked up by its unique `StoreId`, not by its name.
    /// Until the node has caught up, its member list may still show a former voter with the same name.
    static boolean isVoter(Responses.Roster roster, StoreId self) {
        return roster.members().stream().anyMatch(member -> member.store().equals(self.value()) && member.votes());
    }
}
