package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.interfaces.api.request.Access;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/// The dashboard of one folder of this process, for the links and the sign-in that lead there from another folder's.
///
/// @param plain  gives the address on loopback, as it is bound
/// @param secure gives the address for other machines, if there is one
record FolderPage(String folder, Access access, Supplier<Address> plain, Supplier<Optional<Address>> secure) {
    private static final Set<String> EVERYWHERE = Set.of("0.0.0.0", "::");

    /// The URL for browsers.
    ///
    /// @param host of this node, for an address that is bound to all interfaces
    String home(String host) {
        return secure.get()
                        .map(bound -> "https://"
                                + (EVERYWHERE.contains(bound.host()) ? new Address(host, bound.port()) : bound))
                        .orElseGet(() -> "http://" + plain.get())
                + "/";
    }

    /// The URL for the browser that has sent a request to `asked`, by the same scheme.
    Optional<String> url(HttpServletRequest request, FolderPage asked) {
        return bound(request)
                .map(bound -> request.getScheme() + "://"
                        + (sharesHost(request, asked) ? request.getServerName() + ":" + bound.port() : bound) + "/");
    }

    /// Whether that browser reaches both pages by one host name, and so sends them the same cookies.
    boolean sharesHost(HttpServletRequest request, FolderPage asked) {
        return bound(request)
                .map(Address::host)
                .filter(host -> EVERYWHERE.contains(host)
                        || host.equals(request.getServerName())
                        || asked.bound(request).map(Address::host).equals(Optional.of(host)))
                .isPresent();
    }

    private Optional<Address> bound(HttpServletRequest request) {
        return request.isSecure() ? secure.get() : Optional.of(plain.get());
    }
}
