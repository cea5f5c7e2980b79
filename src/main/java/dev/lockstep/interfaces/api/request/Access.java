package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// Authenticates the clients that use this node's API from other machines. This class manages three kinds of
/// secrets: credentials for programs, one-time sign-in links, and browser sessions. Only the digests of the
/// secrets are stored. Thread-safe.
public final class Access {
    static final Duration LINK_LIFE = Duration.ofMinutes(5);
    public static final Duration SESSION_LIFE = Duration.ofHours(12);
    private static final int REMEMBERED_MAX = 1000;
    private static final int CREDENTIALS_MAX = 1000;
    private static final int SECRET_BYTES = 32;
    private static final Pattern SECRET = Pattern.compile("[0-9a-f]{" + 2 * SECRET_BYTES + "}");
    private static final String FILE = "access";

    private final DurableFiles files;
    private final Path state;
    private final InstantSource clock;
    private final Map<String, Credential> credentials = new TreeMap<>();
    private final SequencedMap<Digest, Ticket> links = new LinkedHashMap<>();
    private final SequencedMap<Digest, Ticket> sessions = new LinkedHashMap<>();

    private record Credential(Role role, Digest secret) {}

    private record Ticket(Person person, long untilMillis) {}

    private Access(DurableFiles files, Path state, InstantSource clock) {
        this.files = files;
        this.state = state;
        this.clock = clock;
    }

    /// Loads the stored credentials.
    ///
    /// @param state the node's state directory, which contains the credentials file
    public static Access open(DurableFiles files, Path state, InstantSource clock) throws IOException {
        Access access = new Access(files, state, clock);
        CheckedFile.read(state, FILE).orElse("").lines().forEach(line -> {
            String[] words = line.split(" ");
            access.credentials.put(words[0], new Credential(Role.parse(words[1]), Digest.parse(words[2])));
        });
        return access;
    }

    /// Returns the name of the session cookie. Because of the prefix `__Host-`, browsers accept the cookie only
    /// over TLS and only from this host. Browsers send a cookie to all ports of a host (RFC 6265, section 8.5),
    /// so each folder of a server uses a different cookie name.
    public String cookie() {
        return "__Host-lockstep-" + HexFormat.of().toHexDigits(state.toString().hashCode());
    }

    /// Creates a credential, or replaces the credential with this name. The credential is durable when the method
    /// returns.
    ///
    /// @return the secret, which is not stored
    public String add(String name, Role role) throws IOException {
        return add(name, role, secret());
    }

    /// Creates or replaces a credential, using a secret that the caller supplies. This lets several folders of
    /// one server accept the same secret.
    public synchronized String add(String name, Role role, String secret) throws IOException {
        ClusterCredential.requireName(name);
        requireUsable(secret, name);
        if (credentials.size() >= CREDENTIALS_MAX && !credentials.containsKey(name)) {
            throw new IllegalArgumentException(
                    "the limit of " + CREDENTIALS_MAX + " credentials is reached; remove a credential first");
        }
        credentials.put(name, new Credential(role, digest(secret)));
        write();
        return secret;
    }

    /// Checks that a secret is well-formed, and that no credential with another name has it.
    public void requireUsable(String secret, String name) {
        if (!SECRET.matcher(secret).matches()) {
            throw new IllegalArgumentException("invalid secret; use a secret that `lockstep access add` has printed");
        }
        if (ofSecret(secret).filter(owner -> !owner.name().equals(name)).isPresent()) {
            throw new IllegalArgumentException("another credential already uses this secret");
        }
    }

    /// Removes a credential, and returns whether it existed.
    public synchronized boolean remove(String name) throws IOException {
        boolean wasThere = credentials.remove(name) != null;
        write();
        return wasThere;
    }

    /// Returns the role of each credential, by the name of the credential.
    public synchronized Map<String, String> list() {
        Map<String, String> roles = new TreeMap<>();
        credentials.forEach(
                (name, credential) -> roles.put(name, credential.role().toString()));
        return roles;
    }

    private void write() throws IOException {
        StringBuilder text = new StringBuilder();
        credentials.forEach(
                (name, credential) -> text.append(name + " " + credential.role() + " " + credential.secret() + "\n"));
        CheckedFile.write(files, state, FILE, text.toString());
    }

    synchronized Optional<Person> ofSecret(String secret) {
        Digest shown = digest(secret);
        return credentials.entrySet().stream()
                .filter(one -> one.getValue().secret().equals(shown))
                .map(one -> new Person(one.getKey(), one.getValue().role()))
                .findFirst();
    }

    /// Creates a one-time sign-in link for a browser, and returns the secret of the link.
    public synchronized String link(Person person) {
        ClusterCredential.requireName(person.name());
        return remember(links, person, LINK_LIFE);
    }

    /// Redeems a one-time sign-in link.
    ///
    /// @return the secret of the new session, or empty if the link was already used or has expired
    public synchronized Optional<String> signIn(String link) {
        Optional<Person> person = known(links, link);
        links.remove(digest(link));
        return person.map(allowed -> remember(sessions, allowed, SESSION_LIFE));
    }

    synchronized Optional<Person> ofSession(String session) {
        return known(sessions, session);
    }

    private String remember(SequencedMap<Digest, Ticket> tickets, Person person, Duration life) {
        tickets.values().removeIf(ticket -> ticket.untilMillis() < clock.millis());
        if (tickets.size() >= REMEMBERED_MAX) {
            tickets.pollFirstEntry();
        }
        String secret = secret();
        tickets.put(digest(secret), new Ticket(person, clock.millis() + life.toMillis()));
        return secret;
    }

    private Optional<Person> known(Map<Digest, Ticket> tickets, String secret) {
        return Optional.ofNullable(tickets.get(digest(secret)))
                .filter(ticket -> ticket.untilMillis() >= clock.millis())
                .map(Ticket::person);
    }

    public static Digest digest(String secret) {
        return Digest.of(Bytes.utf8(secret));
    }

    public static String secret() {
        byte[] secret = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        return HexFormat.of().formatHex(secret);
    }
}
