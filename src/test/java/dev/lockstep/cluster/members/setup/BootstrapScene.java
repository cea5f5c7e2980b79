package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Invitation;
import dev.lockstep.cluster.members.KeyFile;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Simulates machines that run a real [Bootstrap] on real directories. Only one machine runs at a time, and it
/// pauses at each network request or answer. The test therefore controls the order of all events. A member admits
/// other machines while a majority of the founders is running.
final class BootstrapScene implements AutoCloseable {
    final List<Machine> machines = new ArrayList<>();
    private final Path home;
    private final Semaphore paused = new Semaphore(0);
    private final int user = dev.lockstep.disk.state.Machine.real().user();
    private int disks;

    /// @param listed the number of machines that are in the `--with` list
    BootstrapScene(Path home, int count, int listed) throws Exception {
        this.home = Files.createDirectories(home);
        Path secret = Files.writeString(home.resolve("secret"), "s".repeat(Secret.LENGTH_MIN));
        List<Address> addresses =
                IntStream.range(0, listed).mapToObj(BootstrapScene::address).toList();
        for (int i = 0; i < count; i++) {
            machines.add(
                    new Machine(i, new Secret(secret), new Bootstrap.Listed("the list", () -> addresses, false, 0)));
        }
    }

    private static Address address(int number) {
        return new Address("10.0.0." + (number + 1), OwnAddress.PORT);
    }

    /// Returns the ids of all clusters that have at least one machine as a member.
    Set<UUID> clusters() {
        return machines.stream()
                .flatMap(machine -> machine.store.identity().stream())
                .map(Identity::cluster)
                .collect(Collectors.toSet());
    }

    /// Runs the given number of rounds. In each round, every machine advances to its next network request or
    /// answer.
    void run(int rounds) throws InterruptedException {
        for (int round = 0; round < rounds; round++) {
            for (Machine machine : machines) {
                machine.step();
            }
        }
    }

    @Override
    public void close() {
        machines.forEach(Machine::kill);
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    final class Machine implements PeerCalls {
        boolean isCutOff;
        Secret secret;
        Bootstrap.Listed listed;
        NodeId name;
        Optional<UUID> markedFor = Optional.empty();
        /// The most recent reason that the machine gave for waiting or for refusing to start.
        String told = "";
        /// Whether the machine has received an answer from a member and has not acted on that answer yet.
        boolean hasHeardMember;

        private final Address address;
        private final Semaphore turn = new Semaphore(0);
        private NodeHome directories;
        private LocalStore store;
        private @Nullable Service service;
        private @Nullable Thread thread;
        private @Nullable Throwable defect;
        private boolean isKilled;

        private Machine(int number, Secret secret, Bootstrap.Listed listed) throws Exception {
            this.name = new NodeId("web" + (number + 1));
            this.address = address(number);
            this.secret = secret;
            this.listed = listed;
            this.directories = newDisk();
            this.store = LocalStore.open(directories, new DurableFiles());
        }

        private NodeHome newDisk() throws IOException {
            Path disk = home.resolve("disk" + disks++);
            Path state = disk.resolve("state");
            Files.createDirectories(state.resolve("staged"));
            var _ = KeyFile.readOrMake(new DurableFiles(), state);
            return new NodeHome(name, Files.createDirectories(disk.resolve("folder")), state);
        }

        Path folder() {
            return directories.folder();
        }

        private FolderTop top() {
            return new FolderTop(directories, false, user, _ -> {});
        }

        private Member self() {
            return new Member(name, store.id(), address);
        }

        boolean isMember() {
            return store.identity().isPresent();
        }

        /// Runs the machine until its next request or answer. Starts the simulated process if it is not running.
        void step() throws InterruptedException {
            if (thread == null) {
                SecretCalls calls = new SecretCalls(store.id(), secret, this);
                Bootstrap bootstrap = new Bootstrap(self(), store, markedFor, listed, calls, top());
                service = calls.serving((caller, method, request) ->
                        isMember() ? answerAsMember(method) : bootstrap.answer(caller, method, request));
                thread = Thread.ofVirtual().start(() -> live(bootstrap));
            } else {
                turn.release();
            }
            paused.acquire();
            if (defect != null) {
                throw new AssertionError(name + " has failed", defect);
            }
        }

        void kill() {
            if (thread != null) {
                isKilled = true;
                turn.release();
                paused.acquireUninterruptibly();
            }
            thread = null;
            service = null;
            isKilled = false;
            hasHeardMember = false;
        }

        void loseDisk() throws IOException, StartRefused {
            kill();
            directories = newDisk();
            store = LocalStore.open(directories, new DurableFiles());
        }

        private void live(Bootstrap bootstrap) {
            try {
                while (true) {
                    pause();
                    if (!isMember()) {
                        attempt(bootstrap);
                    }
                }
            } catch (Killed killed) {
                paused.release();
            } catch (IOException | InterruptedException | RuntimeException failed) {
                defect = failed;
                thread = null;
                paused.release();
            }
        }

        private void attempt(Bootstrap bootstrap) throws IOException, InterruptedException {
            try {
                switch (bootstrap.attempt()) {
                    case Bootstrap.Progress.Founded() -> {}
                    case Bootstrap.Progress.Waiting(String reason) -> told = reason;
                    case Bootstrap.Progress.Invited(Address member, var _) -> join(at(member));
                }
            } catch (StartRefused refused) {
                told = String.valueOf(refused.getMessage());
            }
            hasHeardMember = false;
        }

        private void join(Machine inviter) throws IOException {
            Optional<Identity> theirs = inviter.store.identity();
            if (theirs.isPresent()) {
                store.become(new Identity(
                        theirs.get().cluster(), self(), theirs.get().members(), 0));
            }
        }

        private void pause() {
            paused.release();
            turn.acquireUninterruptibly();
            if (isKilled) {
                throw new Killed();
            }
        }

        private Bytes answerAsMember(String method) throws IOException {
            Identity identity = store.identity().orElseThrow();
            if (method.equals(SecretCalls.MEET)) {
                return Messages.encode(Bootstrap.introduction(self(), identity, top()));
            }
            long voters = machines.stream()
                    .filter(one -> one.isMember() && one.service != null && !one.isCutOff)
                    .filter(one -> identity.members().contains(one.self()))
                    .count();
            if (!method.equals(SecretCalls.INVITE) || voters < 2) {
                throw new IOException("refused");
            }
            return Bytes.utf8(Invitation.by(store.id()).toString());
        }

        private Machine at(Address called) {
            return machines.stream()
                    .filter(one -> one.address.equals(called))
                    .findFirst()
                    .orElseThrow();
        }

        @Override
        public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
            pause();
            Machine other = at(peer.address());
            Service answering = other.service;
            boolean isMeant = Set.of(Target.ANYBODY, other.store.id())
                    .contains(peer.store().orElseThrow());
            try {
                if (answering == null || isCutOff || other.isCutOff || !isMeant) {
                    throw new IOException(peer.address() + ": no answer");
                }
                Bytes answer = answering.serve(new Caller(Optional.of(store.id()), address.host()), method, request);
                hasHeardMember |= other.isMember() && method.equals(SecretCalls.MEET);
                pause();
                if (isCutOff) {
                    throw new IOException(peer.address() + ": the answer is lost");
                }
                return CompletableFuture.completedFuture(answer);
            } catch (IOException | InterruptedException failed) {
                return CompletableFuture.failedFuture(failed);
            }
        }

        @Override
        public void close() {}
    }
}
