package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.interfaces.api.request.Access;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/// The addresses and the access control of one folder's dashboard. One process can serve several folders, each
/// with its own dashboard. The other dashboards use this record to link to this dashboard, and to create browser
/// sessions for it.
///
/// @param plain supplies the bound loopback address
/// @param secure supplies the bound HTTPS address for other machines, if HTTPS is configured
record FolderPage(String folder, Access access, Supplier<Address> plain, Supplier<Optional<Address>> secure) {
    private static final Set<String> EVERYWHERE = Set.of("0.0.0.0", "::");

    /// Returns the URL at which browsers reach this dashboard.
    ///
    /// @param host the host name to put into the URL if the server listens on all interfaces
    String home(String host) {
        return secure.get()
                        .map(bound -> "https://"
                                + (EVERYWHERE.contains(bound.host()) ? new Address(host, bound.port()) : bound))
                        .orElseGet(() -> "http://" + plain.get())
                + "/";
    }

    /// Returns the URL for a link from another folder's dashboard to this dashboard. The URL uses the same scheme
    /// (HTTP or HTTPS) as `request`.
    ///
    /// @param asked the other dashboard, which has received `request`
    Optional<String> url(HttpServletRequest request, FolderPage asked) {
        return bound(request)
                .map(bound -> request.getScheme() + "://"
                        + (sharesHost(request, asked) ? request.getServerName() + ":" + bound.port() : bound) + "/");
    }

    /// Returns whether the browser uses the same host name for this dashboard and for the dashboard `asked`. If
    /// so, the browser sends the same cookies to both dashboards.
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
