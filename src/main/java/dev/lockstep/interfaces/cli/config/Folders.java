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

/// Finds the configuration files of all folders on one machine. The first folder uses the default configuration
/// file, such as `lockstep.toml`. Each additional ("further") folder has its own file in the sibling directory
/// `lockstep.d`.
public final class Folders {
    private static final String FURTHER = ".d";
    private static final String ENDING = ".toml";

    private Folders() {}

    /// Returns whether a configuration file belongs to an additional folder rather than to the first folder.
    public static boolean isFurther(Path config, Path first) {
        return directory(first).equals(config.getParent());
    }

    /// Returns whether the machine has other folders besides the folder that `config` configures.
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

    /// Returns the configuration files of the additional folders, sorted by name.
    public static List<Path> further(Path first) {
        try (Stream<Path> files = Files.list(directory(first))) {
            return files.filter(file -> file.toString().endsWith(ENDING))
                    .sorted()
                    .toList();
        } catch (IOException none) {
            return List.of();
        }
    }

    /// Returns the configuration files of all folders, including invalid files. The file of the first folder
    /// comes first.
    public static List<Path> files(Path first) {
        List<Path> further = further(first);
        return isVacant(first)
                ? further
                : Stream.concat(Stream.of(first), further.stream()).toList();
    }

    /// Returns whether the first folder was removed while other folders remain. An empty main configuration file
    /// indicates this state.
    public static boolean isVacant(Path first) {
        try {
            return Files.size(first) == 0 && !further(first).isEmpty();
        } catch (IOException missing) {
            return false;
        }
    }

    /// Returns the folder path that is set in a configuration file. If the file cannot be read, returns `config`
    /// itself.
    public static Path name(Path config) {
        try {
            return folder(ConfigFile.read(config)).orElse(config);
        } catch (InvalidConfiguration unreadable) {
            return config;
        }
    }

    /// Reads the configuration files of all folders, starting with the first folder. Skips files that are
    /// unreadable or invalid.
    public static List<ConfigFile> all(Path first) {
        List<ConfigFile> all = new ArrayList<>();
        for (Path file : files(first)) {
            try {
                all.add(ConfigFile.read(file));
            } catch (InvalidConfiguration unreadable) {
                // Skip the file. The error is reported when the file's node starts, and by
                // `lockstep config check`.
            }
        }
        return all;
    }

    /// Returns the configuration file of the folder whose root is `folder`. An unreadable configuration file does
    /// not reveal its folder. Such a file matches if `folder` is the path of the file itself.
    public static Optional<Path> of(Path folder, Path first) {
        return files(first).stream()
                .filter(file -> Files.exists(file) && real(name(file)).equals(real(folder)))
                .findFirst();
    }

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

    /// Returns the configuration file for a folder that is being set up. If the folder already has a
    /// configuration file, that file is returned. Otherwise, the result is an unused file name.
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

    /// Returns the address `usual` with a port that no other folder on this machine uses for `setting`. The
    /// search starts at the port of `usual` and counts upwards.
    ///
    /// @param own the configuration file of the folder that needs the address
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
