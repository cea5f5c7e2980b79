package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.net.spi.InetAddressResolverProvider;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;

/// Answers [InetAddress#getLocalHost()] without a long wait for DNS. Libraries call that method only to build a
/// name for the process. Without this resolver, a server whose name is not in DNS would wait ten seconds at every
/// start.
///
/// The answer must still be usable, because Java caches it for all lookups of the host name, including the lookup
/// of the node's own address. The resolver therefore returns the DNS result if it arrives within 100 ms.
/// Otherwise, the resolver returns the machine's network address.
public final class OwnNameResolver extends InetAddressResolverProvider {
    private static final Duration LOOKUP_MAX = Duration.ofMillis(100);

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver usual = configuration.builtinResolver();
        String own = configuration.lookupLocalHostName();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                return host.equals(own) && isAskedForLocalHost()
                        ? promptly(own, () -> usual.lookupByName(host, policy).toList()).stream()
                        : usual.lookupByName(host, policy);
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return usual.lookupByAddress(address);
            }
        };
    }

    static List<InetAddress> promptly(String own, Callable<List<InetAddress>> lookup) throws UnknownHostException {
        FutureTask<List<InetAddress>> found = new FutureTask<>(lookup);
        Thread.ofPlatform().daemon().name("own-name").start(found);
        try {
            Optional<List<InetAddress>> answer = Futures.tryAwait(found, LOOKUP_MAX);
            if (answer.isPresent()) {
                return answer.get();
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        // Attach the host name to the address. Otherwise, Java would make a reverse DNS lookup to find the name.
        return List.of(InetAddress.getByAddress(own, inNetwork().getAddress()));
    }

    private static InetAddress inNetwork() {
        try {
            return InetAddress.ofLiteral(OwnAddress.usual().host());
        } catch (InvalidConfiguration none) {
            return InetAddress.getLoopbackAddress();
        }
    }

    private static boolean isAskedForLocalHost() {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("getLocalHost")
                        && frame.getClassName().equals(InetAddress.class.getName())));
    }

    @Override
    public String name() {
        return "lockstep";
    }
}
