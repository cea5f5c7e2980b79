package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Places;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The folders of one machine. The first has the usual configuration file, such as `lockstep.toml`; each further
/// one has a file in the directory `lockstep.d` beside it.
public final class Folders {
    private static final String FURTHER = ".d";
    private static final String ENDING = ".toml";

    private Folders() {}

    /// Whether a configuration file is that of a further folder.
    public static boolean isFurther(Path config, Path first) {
        return directory(first).equals(config.getParent());
    }

    /// Whether the machine of a configuration file has further folders.
    public static boolean isOneOfSeveral(Path config) {
        String directory = String.valueOf(config.getParent());
        return !further(config).isEmpty()
                || (directory.endsWith(FURTHER)
                        && Files.exists(
                                Path.of(directory.substring(0, directory.length() - FURTHER.length()) + ENDING)));
    }

    private static Path directory(Path first) {
        return first.resolveSibling(String.valueOf(first.getFileName()).replaceFirst("\\.toml$", "") + FURTHER);
    }

    /// The configuration files of the further folders, sorted.
    public static List<Path> further(Path first) {
        try (Stream<Path> files = Files.list(directory(first))) {
            return files.filter(file -> file.toString().endsWith(ENDING))
                    .sorted()
                    .toList();
        } catch (IOException none) {
            return List.of();
        }
    }

    /// The configuration files of all folders, also those with a mistake, beginning with the first.
    public static List<Path> files(Path first) {
        List<Path> further = further(first);
        return isVacant(first)
                ? further
                : Stream.concat(Stream.of(first), further.stream()).toList();
    }

    /// Whether the first folder was removed while others stay. Its file is empty then.
    public static boolean isVacant(Path first) {
        try {
            return Files.size(first) == 0 && !further(first).isEmpty();
        } catch (IOException missing) {
            return false;
        }
    }

    /// The folder that a file configures, or the file itself if that cannot be read.
    public static Path name(Path config) {
        try {
            return folder(ConfigFile.read(config)).orElse(config);
        } catch (InvalidConfiguration unreadable) {
            return config;
        }
    }

    /// All files that can be read, beginning with the first.
    public static List<ConfigFile> all(Path first) {
        List<ConfigFile> all = new ArrayList<>();
        for (Path file : files(first)) {
            try {
                all.add(ConfigFile.read(file));
            } catch (InvalidConfiguration unreadable) {
                // Its node says so when it starts, and so does `lockstep config check`.
            }
        }
        return all;
    }

    /// The configuration file of exactly this folder. One that cannot be read goes by its own path.
    public static Optional<Path> of(Path folder, Path first) {
        return files(first).stream()
                .filter(file -> Files.exists(file) && real(name(file)).equals(real(folder)))
                .findFirst();
    }

    /// The configuration file of the folder that contains a path.
    public static Optional<Path> containing(Path path, Path first) {
        Path real = real(Places.ofMachine().inFolder(real(path)));
        return all(first).stream()
                .filter(file -> folder(file)
                        .filter(folder -> real.startsWith(real(folder)))
                        .isPresent())
                .map(ConfigFile::path)
                .findFirst();
    }

    public static Optional<Path> folder(ConfigFile file) {
        return Optional.ofNullable(file.get(SettingsTable.FOLDER)).map(Path::of);
    }

    /// Resolves the symlinks in the part of the path that exists.
    public static Path real(Path path) {
        Path whole = path.toAbsolutePath().normalize();
        try {
            return whole.toRealPath();
        } catch (IOException missing) {
            Path parent = whole.getParent();
            return parent == null ? whole : real(parent).resolve(parent.relativize(whole));
        }
    }

    /// The configuration file for a folder that is being set up: the one that names it already, else a new one.
    static Path fileFor(Path folder, Path first) {
        List<ConfigFile> all = all(first);
        Optional<Path> named = all.stream()
                .filter(file -> folder(file).equals(Optional.of(folder)))
                .map(ConfigFile::path)
                .findFirst();
        boolean isFirstTaken = all.stream()
                .anyMatch(file -> file.path().equals(first) && folder(file).isPresent());
        if (named.isPresent() || !isFirstTaken) {
            return named.orElse(first);
        }
        Path file = directory(first).resolve(folder.getFileName() + ENDING);
        for (int count = 2; Files.exists(file); count++) {
            file = directory(first).resolve(folder.getFileName() + "-" + count + ENDING);
        }
        return file;
    }

    /// The usual address, with the next port that no other folder of this machine has.
    ///
    /// @param key of the address in the configuration
    static Address free(Address usual, Setting<Address> setting, Path own, Path first) {
        List<String> taken = all(first).stream()
                .filter(file -> !file.path().equals(own))
                .map(file -> Objects.requireNonNullElse(file.get(setting), usual.toString()))
                .toList();
        int port = IntStream.iterate(usual.port(), next -> next + 1)
                .filter(next -> taken.stream().noneMatch(address -> address.endsWith(":" + next)))
                .findFirst()
                .orElseThrow();
        return new Address(usual.host(), port);
    }
}
