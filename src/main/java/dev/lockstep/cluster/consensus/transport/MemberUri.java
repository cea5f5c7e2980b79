package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.EquivalentAddressGroup;
import org.apache.ratis.thirdparty.io.grpc.NameResolver;
import org.apache.ratis.thirdparty.io.grpc.NameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusOr;
import org.apache.ratis.thirdparty.io.grpc.SynchronizationContext;
import org.jspecify.annotations.Nullable;

/// Builds and resolves the target to which gRPC connects: `lockstep:///STORE/HOST:PORT` for a member with a key,
/// and `HOST:PORT` for a member without a key. Ratis always uses the first address that it learned for a member.
/// A member with a key is therefore identified by the id of its state directory (`STORE`), and the [AddressBook]
/// supplies its current address.
public final class MemberUri {
    private static final String SCHEME = "lockstep";
    private static final String START = SCHEME + ":///";

    /// The address book that all nodes in this process share, because gRPC has only one resolver per process.
    /// Members of different clusters cannot collide, because each member is identified by the unique id of its
    /// state directory.
    private static final AddressBook ALL = new AddressBook();

    private MemberUri() {}

    public static String of(Target peer) {
        Optional<StoreId> named = peer.store().filter(StoreId::isKey);
        String address = peer.address().toString();
        // The path of a URI must not contain brackets.
        return named.map(store ->
                        START + store + "/" + address.replace("[", "%5B").replace("]", "%5D"))
                .orElse(address);
    }

    /// @throws IllegalArgumentException if `uri` contains no valid address
    static Address address(String uri) {
        String address = uri.startsWith(START) ? uri.substring(uri.lastIndexOf('/') + 1) : uri;
        return Address.parse(address.replace("%5B", "[").replace("%5D", "]"));
    }

    /// Makes all connections of this process also look up the addresses of members in `book`.
    static void resolveBy(AddressBook book) {
        Runnable copy = () -> book.lines().forEach(ALL::put);
        book.listen(copy);
        copy.run();
        NameResolverRegistry.getDefaultRegistry().register(new Provider());
    }

    private static final class Provider extends NameResolverProvider {
        private final Map<Address, InetSocketAddress> found = new ConcurrentHashMap<>();

        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return 5;
        }

        @Override
        public String getDefaultScheme() {
            return SCHEME;
        }

        @Override
        public Collection<Class<? extends SocketAddress>> getProducedSocketAddressTypes() {
            return List.of(InetSocketAddress.class);
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
            String[] parts = target.getPath().split("/", 3);
            return new Resolver(
                    ALL,
                    new StoreId(parts[1]),
                    Address.parse(parts[2]),
                    found,
                    address -> new InetSocketAddress(address.host(), address.port()),
                    arguments);
        }
    }

    /// Resolves host names on a separate thread, because a DNS lookup must not block the gRPC threads that all
    /// connections share. While the DNS server is slow or unreachable, the last known address is used, even for
    /// new connections. After a network failure, that may be the only address available.
    static final class Resolver extends NameResolver {
        private final AddressBook book;
        private final StoreId store;
        private final Address first;
        private final Map<Address, InetSocketAddress> found;
        private final Function<Address, InetSocketAddress> lookUp;
        private final Executor lookUps;
        /// Runs the tasks of this resolver one at a time.
        private final SynchronizationContext context;
        private final Runnable changed = this::refresh;
        private @Nullable Listener2 listener;
        private @Nullable Address resolving;

        /// @param found the cached DNS results, which all connections of the process share
        /// @param lookUp resolves a host name, and may block until the DNS server answers
        Resolver(
                AddressBook book,
                StoreId store,
                Address first,
                Map<Address, InetSocketAddress> found,
                Function<Address, InetSocketAddress> lookUp,
                NameResolver.Args arguments) {
            this.book = book;
            this.store = store;
            this.first = first;
            this.found = found;
            this.lookUp = lookUp;
            this.lookUps = Objects.requireNonNull(arguments.getOffloadExecutor());
            this.context = arguments.getSynchronizationContext();
        }

        /// Returns the id of the called member's state directory, which is a digest of the member's key. The
        /// TLS handshake checks the member's key against this id.
        @Override
        public String getServiceAuthority() {
            return store.value();
        }

        @Override
        public void start(Listener2 resultListener) {
            listener = resultListener;
            book.listen(changed);
            context.execute(() -> {
                if (found.containsKey(address())) {
                    publish(address());
                }
            });
            refresh();
        }

        @Override
        public void refresh() {
            context.execute(this::find);
        }

        private Address address() {
            return book.address(store).orElse(first);
        }

        private void find() {
            Address address = address();
            if (listener != null && !address.equals(resolving)) {
                resolving = address;
                lookUps.execute(() -> {
                    InetSocketAddress socket = lookUp.apply(address);
                    if (!socket.isUnresolved()) {
                        found.put(address, socket);
                    }
                    context.execute(() -> {
                        if (address.equals(resolving)) {
                            resolving = null;
                            publish(address);
                        }
                    });
                });
            }
        }

        private void publish(Address address) {
            if (listener == null) {
                return;
            }
            InetSocketAddress last = found.get(address);
            listener.onResult(ResolutionResult.newBuilder()
                    .setAddressesOrError(
                            last == null
                                    ? StatusOr.fromStatus(
                                            Status.UNAVAILABLE.withDescription("unknown host " + address.host()))
                                    : StatusOr.fromValue(List.of(new EquivalentAddressGroup(last))))
                    .build());
        }

        @Override
        public void shutdown() {
            book.forget(changed);
            listener = null;
        }
    }
}
