package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.Access;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.ClusterAccess;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.api.request.Role;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/// Serves the requests that create, list and revoke API credentials. A credential belongs either to this node or
/// to the whole cluster, and both kinds share one set of names.
final class CredentialResources {
    private static final Logger log = LoggerFactory.getLogger(CredentialResources.class);

    private final Access access;
    private final ClusterAccess cluster;
    private final HttpsServers servers;

    CredentialResources(Access access, ClusterAccess cluster, HttpsServers servers) {
        this.access = access;
        this.cluster = cluster;
        this.servers = servers;
    }

    void list(ApiCall call) throws IOException, InterruptedException {
        List<Responses.Granted> all = new ArrayList<>();
        access.list().forEach((name, role) -> all.add(new Responses.Granted(name, role, null, null)));
        cluster.all()
                .forEach((name, credential) -> all.add(new Responses.Granted(
                        name,
                        credential.role(),
                        true,
                        credential.directory().map(RelativePath::toString).orElse(null))));
        call.json(new Responses.Credentials(all));
    }

    void add(ApiCall call) throws IOException, InterruptedException {
        if (call.body(RequestBodies.ClusterGrant.class).path() != null) {
            throw new IllegalArgumentException(
                    "to create a credential for one directory, use /v1/access/add-everywhere");
        }
        RequestBodies.Grant asked = call.body(RequestBodies.Grant.class);
        String name = ApiCall.required("name", asked.name());
        Role role = Role.parse(ApiCall.required("role", asked.role()));
        String secret = asked.secret();
        call.act(() -> {
            if (cluster.all().containsKey(name)) {
                throw new IOException(
                        name + " is valid on all servers; add --all-servers to replace it, or remove it first");
            }
            String added = secret.isEmpty() ? access.add(name, role) : access.add(name, role, secret);
            event(call, name).addKeyValue("role", role).log("a credential was created for this server");
            return Optional.of(added);
        });
    }

    /// Creates a credential that all servers accept, optionally only for one directory.
    void addEverywhere(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.ClusterGrant asked = call.body(RequestBodies.ClusterGrant.class);
        String secret = asked.secret().isEmpty() ? Access.secret() : asked.secret();

        ClusterCredential credential = new ClusterCredential(
                ApiCall.required("name", asked.name()),
                Role.parse(ApiCall.required("role", asked.role())).toString(),
                Access.digest(secret),
                Optional.ofNullable(asked.path())
                        .map(path -> path.isEmpty() ? RelativePath.ROOT : PathParameter.shown(path)));
        access.requireUsable(secret, credential.name());
        call.report(() -> {
            cluster.add(credential);
            event(call, credential.name())
                    .addKeyValue("role", credential.role())
                    .addKeyValue(
                            "path",
                            "/"
                                    + credential
                                            .directory()
                                            .map(RelativePath::toString)
                                            .orElse(""))
                    .log("a credential was created for all servers");
            boolean _ = access.remove(credential.name());
            return new Responses.SharedSecret(secret, servers.all());
        });
    }

    void remove(ApiCall call) throws IOException, InterruptedException {
        String name =
                ApiCall.required("name", call.body(RequestBodies.Revoke.class).name());
        call.perform(() -> {
            boolean wasOwn = access.remove(name);
            if (!cluster.remove(name) && !wasOwn) {
                throw new IOException("there is no credential named " + name
                        + (cluster.isFresh() ? "" : " on this server, which has no quorum and may be out of date"));
            }
            event(call, name).log("a credential was revoked");
        });
    }

    private static LoggingEventBuilder event(ApiCall call, String name) {
        return log.atInfo()
                .addKeyValue("name", name)
                .addKeyValue("by", call.person().name());
    }
}
