package dev.lockstep.cluster.consensus.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.AddressBook;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.io.grpc.ChannelLogger;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.SynchronizationContext;
import org.junit.jupiter.api.Test;

/// Tests how the host names of members are resolved. The gRPC threads must never wait for a DNS server, so the
/// test runs the queued lookups itself.
final class MemberUriTest {
    private static final StoreId STORE = new StoreId("0123456789abcdef0123456789abcdef");
    private static final Address NAMED = Address.parse("server2:8001");

    private final Deque<Runnable> lookUps = new ArrayDeque<>();
    private final List<String> results = new ArrayList<>();
    private final AddressBook book = new AddressBook();
    private final Map<Address, InetSocketAddress> found = new HashMap<>();
    private boolean isSilent;
    private int asked;
    private MemberUri.Resolver resolver = resolver();

    private MemberUri.Resolver resolver() {
        return new MemberUri.Resolver(
                book,
                STORE,
                NAMED,
                found,
                this::lookUp,
                NameResolver.Args.newBuilder()
                        .setDefaultPort(1)
                        .setProxyDetector(_ -> null)
                        .setSynchronizationContext(new SynchronizationContext((_, defect) -> results.add("" + defect)))
                        .setServiceConfigParser(new NameResolver.ServiceConfigParser() {
                            @Override
                            public NameResolver.ConfigOrError parseServiceConfig(Map<String, ?> raw) {
                                return NameResolver.ConfigOrError.fromConfig(raw);
                            }
                        })
                        .setChannelLogger(new ChannelLogger() {
                            @Override
                            public void log(ChannelLogLevel level, String message) {}

                            @Override
                            public void log(ChannelLogLevel level, String format, Object... arguments) {}
                        })
                        .setOffloadExecutor(lookUps::add)
                        .build());
    }

    private InetSocketAddress lookUp(Address address) {
        asked++;
        InetSocketAddress unresolved = InetSocketAddress.createUnresolved(address.host(), address.port());
        return isSilent ? unresolved : new InetSocketAddress(InetAddress.getLoopbackAddress(), address.port());
    }

    private void start() {
        resolver.start(new NameResolver.Listener2() {
            @Override
            public void onResult(NameResolver.ResolutionResult result) {
                var found = result.getAddressesOrError();
                results.add(found.hasValue() ? found.getValue().getFirst().getAddresses() + "" : "none");
            }

            @Override
            public void onError(Status error) {
                results.add("" + error);
            }
        });
    }

    private void runLookUps() {
        while (!lookUps.isEmpty()) {
            lookUps.removeFirst().run();
        }
    }

    @Test
    void hostNameIsResolvedInTheBackground() {
        start();
        resolver.refresh();
        assertThat(asked).isZero();
        assertThat(lookUps).hasSize(1);
        runLookUps();
        assertThat(results).containsExactly("[localhost/127.0.0.1:8001]");
    }

    @Test
    void lastKnownAddressIsUsedWhileTheNameServerDoesNotAnswer() {
        start();
        runLookUps();
        isSilent = true;
        resolver.refresh();
        runLookUps();
        assertThat(results).hasSize(2).containsOnly("[localhost/127.0.0.1:8001]");
    }

    @Test
    void newConnectionUsesTheCachedAddressWithoutWaitingForDns() {
        start();
        runLookUps();
        resolver.shutdown();
        isSilent = true;
        resolver = resolver();
        start();
        assertThat(results).hasSize(2).containsOnly("[localhost/127.0.0.1:8001]");
        runLookUps();
        assertThat(results).hasSize(3).containsOnly("[localhost/127.0.0.1:8001]");
    }

    @Test
    void oldAddressIsNotUsedAfterAMemberMoves() {
        start();
        book.put(STORE, new AddressBook.Line(Address.parse("server5:8005"), 1));
        runLookUps();
        assertThat(results).containsExactly("[localhost/127.0.0.1:8005]");
        isSilent = true;
        book.put(STORE, new AddressBook.Line(Address.parse("server6:8005"), 2));
        runLookUps();
        assertThat(results).last().isEqualTo("none");
    }
}
