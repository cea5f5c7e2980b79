package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.text.Words;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.heap.HeapSizing;
import dev.lockstep.interfaces.cli.hooks.HookCommand;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.mirror.Mirror;
import java.io.IOException;
import java.net.URI;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "mirror",
        description =
                "Keep a read-only copy of one directory of the folder on this machine. The machine is not a member, and only opens outgoing connections.")
public final class MirrorCommand implements Callable<Integer> {
    private static final Pattern URL = Pattern.compile(
            "(https://(?:[\\w.-]+|\\[[\\p{XDigit}:.]+])(?::\\d{1,5})?|http://(?:localhost|127\\.0\\.0\\.1|\\[::1])(?::\\d+)?)(?:/+(.*?)/*)?");
    private static final Duration PROGRESS_EVERY = Duration.ofSeconds(5);

    @Parameters(
            index = "0",
            paramLabel = "URL",
            description =
                    "A server's HTTPS address and a directory of its folder, such as https://server1:9443/signage.")
    private String url = "";

    @Parameters(
            index = "1",
            paramLabel = "DIRECTORY",
            description = "The local directory, which is created if necessary.")
    private Path directory = Path.of("");

    @Option(
            names = "--also",
            paramLabel = "URL",
            description = "Another server of the same cluster, for failover. Repeat the option for each server.")
    private List<String> others = new ArrayList<>();

    @Option(
            names = "--secret-file",
            paramLabel = "FILE",
            required = true,
            description = "A file with the secret that `lockstep access add` has printed.")
    private Path secretFile = Path.of("");

    @Option(
            names = "--fingerprint",
            paramLabel = "SHA256",
            description =
                    "Trust the server certificate that has this SHA-256 fingerprint. Repeat the option for each certificate.")
    private List<String> fingerprints = new ArrayList<>();

    @Option(
            names = "--ca-file",
            paramLabel = "FILE",
            description = "Trust the certificate authorities in this PEM file instead of those of the system.")
    private @Nullable Path authorityFile;

    @Option(names = "--once", description = "Exit as soon as the copy is up to date.")
    private boolean isOnce;

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description =
                    "With --once: how long to keep retrying while no server is available. The default is 30 seconds.")
    private int timeoutSeconds = 30;

    @Option(
            names = "--run",
            paramLabel = "COMMAND",
            description = "A shell command to run in the directory after files have changed.")
    private @Nullable String command;

    @Option(
            names = "--exclude",
            paramLabel = "PATTERN",
            description =
                    "Neither copy nor change the paths that match this pattern, in the syntax of .lockstepignore. Repeat the option for each pattern.")
    private List<String> excluded = new ArrayList<>();

    @Option(
            names = "--theirs",
            description =
                    "Take over a directory that already has files, or follow a recovered cluster. Files that differ from the server's are moved aside.")
    private boolean adopts;

    @Option(
            names = "--state",
            paramLabel = "DIRECTORY",
            description =
                    "Where to store the mirror's state, downloads and local changes, on the same file system. The default is .lockstep in the directory.")
    private @Nullable Path state;

    @Override
    public Integer call() throws InterruptedException {
        return ApiOptions.guarded(() -> {
            try {
                return run();
            } catch (AccessDeniedException denied) {
                throw new IOException("permission denied: " + denied.getFile(), denied);
            } catch (NoSuchFileException missing) {
                throw new IOException(missing.getFile() + " does not exist", missing);
            } catch (FileAlreadyExistsException taken) {
                throw new IOException(taken.getFile() + " is not a directory", taken);
            }
        });
    }

    private int run() throws IOException, InterruptedException {
        RelativePath top = path(url);
        MirrorServers servers = new MirrorServers(
                servers(top), new ServerTrust(fingerprints, authorityFile), this::secret, new Random());
        try (MirrorDirectories directories = MirrorDirectories.open(directory, state, adopts, exclusions())) {
            Mirror mirror = new Mirror(
                    directories.disk(),
                    new HttpSource(servers, top, directories.mode(), directories.group()),
                    adopts,
                    InstantSource.system(),
                    LogFormat::tell);
            MirrorRun run = new MirrorRun(mirror, servers, directories, () -> runHook(mirror.index()), LogFormat::tell);
            try (Periodic _ = HeapSizing.startForMirror(Throwable::printStackTrace);
                    Periodic progress = showingProgress(mirror)) {
                progress.start();
                if (isOnce) {
                    return run.once(Duration.ofSeconds(timeoutSeconds));
                }
                run.follow();
                return ExitCode.OK;
            }
        }
    }

    private IgnoreRules exclusions() {
        IgnoreRules rules = IgnoreRules.parse(Bytes.utf8(String.join("\n", excluded)));
        if (!rules.problems().isEmpty()) {
            throw new IllegalArgumentException("--exclude needs the syntax of .lockstepignore; "
                    + rules.problems().getFirst());
        }
        return rules;
    }

    private List<URI> servers(RelativePath top) {
        for (String other : others) {
            if (!path(other).isRoot() && !path(other).equals(top)) {
                throw new IllegalArgumentException(
                        "--also must not name another directory than the first URL: " + other);
            }
        }
        return Stream.concat(Stream.of(url), others.stream())
                .map(text -> URI.create(parts(text).group(1)))
                .toList();
    }

    private static Matcher parts(String text) {
        Matcher parts = URL.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    text + " is not a URL such as https://server1:9443/signage; http:// is allowed only for localhost");
        }
        return parts;
    }

    /// Returns the directory that a URL names. Spaces and letters such as ä do not have to be percent-encoded.
    private static RelativePath path(String text) {
        String path = Objects.requireNonNullElse(parts(text).group(2), "");
        return PathParameter.decode(PathArgument.encode(path).replaceAll("%25(?=\\p{XDigit}{2})", "%"));
    }

    private String secret() throws IOException {
        List<String> secrets = SavedText.of(Bytes.wrap(Files.readAllBytes(secretFile))).lines().stream()
                .map(line -> line.replaceFirst("\\s*(#|;|//).*", ""))
                .filter(line -> !line.isEmpty())
                .toList();
        if (secrets.size() != 1 || !secrets.getFirst().matches("[0-9a-f]{64}")) {
            throw new IllegalArgumentException(
                    secretFile + " must contain one line with the secret that `lockstep access add` has printed");
        }
        return secrets.getFirst();
    }

    private boolean runHook(long index) throws IOException, InterruptedException {
        Optional<String> failure = command == null
                ? Optional.empty()
                : HookCommand.runForMirror(command, directory.toAbsolutePath(), index);
        failure.ifPresent(why -> LogFormat.tell("the command of --run " + why));
        return failure.isEmpty();
    }

    private static Periodic showingProgress(Mirror mirror) {
        return Periodic.paced(
                "progress",
                () -> {
                    Mirror.DownloadProgress now = mirror.progress();
                    if (now.bytes() > 0) {
                        LogFormat.tell("downloading " + Words.count(now.files(), "file") + ": "
                                + Words.bytes(now.bytes()) + " of " + Words.bytes(now.totalBytes()) + " ("
                                + 100 * now.bytes() / now.totalBytes() + " %)");
                    }
                    return Optional.of(PROGRESS_EVERY);
                },
                Throwable::printStackTrace);
    }
}
