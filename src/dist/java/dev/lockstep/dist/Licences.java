package dev.lockstep.dist;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/// Writes `LIBRARIES.md` and `NOTICES.txt`. Run it as `java Licences.java CHECKOUT DIRECTORY`, with the JDK that
/// is distributed with Lockstep.
///
/// It covers the libraries that Maven lists in `target/dependencies.txt`, and the libraries that are shaded
/// inside their jars. Those with the scope `provided` are copied into `lockstep.jar`. If a library is missing from
/// `libraries.txt` or lacks a notice, the program prints each problem and exits with status 1.
public final class Licences {
    private static final Pattern RESOLVED =
            Pattern.compile("(?m)^ +([^: ]+:[^:]+):jar:(?:[^:]+:)?([^:]+):(compile|runtime|provided):(.+?\\.jar)");
    private static final Pattern DECLARED = Pattern.compile("(?m) ([^: ]+:[^: ]+):(?:jar|bundle):(\\S+)$");
    private static final Pattern NOTICE = Pattern.compile("(?i)about\\.html|META-INF/.*(licen[cs]e|notice).*(?<!/)");
    private static final String TABLE = "src/dist/licences/libraries.txt";
    private static final String APACHE = "Apache-2.0";
    private static final String ABSENT = "absent";

    /// One line of the table in `libraries.txt`.
    private record Rule(String pattern, String licence, String notices, String host) {
        static Rule of(String line) {
            String[] cells = (line + "||||").split(" *\\| *", -1);
            return new Rule(cells[0], cells[1], cells[2], cells[3]);
        }

        boolean matches(Library library) {
            return (library.name() + ":" + library.version()).matches("\\Q" + pattern.replace("*", "\\E.*\\Q"));
        }
    }

    /// @param host the artifact that contains the library; empty if the library is a separate jar
    private record Library(String name, String version, String host) {
        String artifact() {
            return name.substring(name.indexOf(':') + 1);
        }
    }

    private final Path checkout;
    private final List<Rule> rules;
    private final Set<String> rows = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    private final Map<String, Set<String>> librariesByNotice = new LinkedHashMap<>();
    private final Set<String> faults = new TreeSet<>();

    private Licences(Path checkout) throws IOException {
        this.checkout = checkout;
        rules = Files.readAllLines(checkout.resolve(TABLE)).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(Rule::of)
                .toList();
    }

    public static void main(String[] arguments) throws IOException {
        Licences licences = new Licences(Path.of(arguments[0]));
        licences.addJars();
        licences.addRuntime(Path.of(System.getProperty("java.home")));
        if (!licences.faults.isEmpty()) {
            licences.faults.forEach(System.err::println);
            System.exit(1);
        }
        Path directory = Files.createDirectories(Path.of(arguments[1]));
        Files.writeString(directory.resolve("LIBRARIES.md"), licences.list());
        Files.writeString(directory.resolve("NOTICES.txt"), licences.notices());
    }

    private void addJars() throws IOException {
        Set<String> files = new TreeSet<>();
        String resolved = Files.readString(checkout.resolve("target/dependencies.txt"));
        for (var line : RESOLVED.matcher(resolved).results().toList()) {
            if (line.group(3).equals("provided")) {
                addKnown(new Library(line.group(1), line.group(2), "lockstep"), List.of());
            } else {
                Path jar = Path.of(line.group(4));
                files.add(jar.getFileName().toString());
                addJar(new Library(line.group(1), line.group(2), ""), jar);
            }
        }
        try (Stream<Path> packed = Files.list(checkout.resolve("target/lib"))) {
            packed.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".jar") && !files.contains(name))
                    .forEach(name -> faults.add("target/lib/" + name + " is not a dependency: delete it"));
        }
    }

    private void addJar(Library library, Path jar) throws IOException {
        Map<String, String> metadata = metadata(jar);
        List<String> notices = metadata.keySet().stream()
                .filter(NOTICE.asMatchPredicate())
                .map(metadata::get)
                .toList();
        addKnown(library, notices);
        for (Library shaded : shaded(library, metadata)) {
            if (ruleFor(shaded).filter(rule -> rule.licence().equals(ABSENT)).isEmpty()) {
                addKnown(shaded, List.of());
            }
        }
        for (Rule rule : rules) {
            if (rule.host().equals(library.artifact())) {
                add(new Library(rule.pattern(), "", rule.host()), rule, !notices.isEmpty());
            }
        }
    }

    /// Returns the licence notices and the dependency metadata files in a jar, by file name.
    private static Map<String, String> metadata(Path jar) throws IOException {
        Map<String, String> texts = new TreeMap<>();
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                String name = entry.getName();
                if (NOTICE.matcher(name).matches() || name.matches("META-INF/(DEPENDENCIES|.*/pom\\.properties)")) {
                    texts.put(name, new String(zip.getInputStream(entry).readAllBytes(), UTF_8));
                }
            }
        }
        return texts;
    }

    private static List<Library> shaded(Library host, Map<String, String> metadata) throws IOException {
        List<Library> found = new ArrayList<>();
        for (Map.Entry<String, String> file : metadata.entrySet()) {
            if (file.getKey().endsWith("/pom.properties")) {
                Properties pom = properties(file.getValue());
                String name = pom.getProperty("groupId") + ":" + pom.getProperty("artifactId");
                found.add(new Library(name, pom.getProperty("version"), host.artifact()));
            }
        }
        // Libraries that were built with Gradle have no pom.properties, so they are found in
        // META-INF/DEPENDENCIES. Other jars are skipped, because there the file lists dependencies that are not
        // shaded.
        if (host.artifact().startsWith("ratis-thirdparty")) {
            DECLARED.matcher(metadata.get("META-INF/DEPENDENCIES"))
                    .results()
                    .forEach(line -> found.add(new Library(line.group(1), line.group(2), host.artifact())));
        }
        found.removeIf(library -> library.name().equals(host.name()));
        return found;
    }

    private void addRuntime(Path jdk) throws IOException {
        Properties release = properties(Files.readString(jdk.resolve("release")).replace("\"", ""));
        Library runtime = new Library(
                "OpenJDK by " + release.getProperty("IMPLEMENTOR"),
                Runtime.version().toString(),
                "");
        addRow(runtime, "GPL-2.0-only WITH Classpath-exception-2.0");
        addNotice(runtime, """
                The builds for amd64 contain modules of this Java runtime, unchanged. Its licence, and those of its
                parts, are in runtime/legal beside the program. Its source code, of the version in LIBRARIES.md:
                """ + release.getProperty("SOURCE_REPO", "https://github.com/openjdk/jdk25u"));
        if (Files.exists(jdk.resolve("NOTICE"))) {
            addNotice(runtime, Files.readString(jdk.resolve("NOTICE")));
        }
    }

    private Optional<Rule> ruleFor(Library library) {
        return rules.stream().filter(rule -> rule.matches(library)).findFirst();
    }

    private void addKnown(Library library, List<String> ownNotices) throws IOException {
        Optional<Rule> rule = ruleFor(library).filter(found -> !found.licence().equals(ABSENT));
        if (rule.isEmpty()) {
            faults.add("%s:%s has no known licence: add it to %s".formatted(library.name(), library.version(), TABLE));
            return;
        }
        ownNotices.forEach(text -> addNotice(library, text));
        add(library, rule.get(), !ownNotices.isEmpty());
    }

    private void add(Library library, Rule rule, boolean hasNoticeInJar) throws IOException {
        addRow(library, rule.licence());
        List<String> files = Arrays.stream(rule.notices().split(" "))
                .filter(name -> !name.isEmpty())
                .toList();
        for (String name : files) {
            Path file = name.contains("/")
                    ? checkout.resolve(name)
                    : checkout.resolve(TABLE).resolveSibling(name);
            addNotice(library, Files.readString(file));
        }
        // The Apache licence needs no separate notice, because its text is in Lockstep's own LICENSE file.
        if (files.isEmpty() && !hasNoticeInJar && !rule.licence().equals(APACHE)) {
            faults.add("%s needs the notice of %s: name it in %s".formatted(library.name(), rule.licence(), TABLE));
        }
    }

    private void addRow(Library library, String licence) {
        rows.add("| %s | %s | %s | %s |\n".formatted(library.name(), library.version(), licence, library.host()));
    }

    private void addNotice(Library library, String text) {
        // JGit ships its licence as an HTML page.
        String plain = text.contains("</html>") ? text.replaceAll("(?s)<head>.*</head>|<[^>]*>", "") : text;
        librariesByNotice
                .computeIfAbsent(plain.replace("\r", "").strip(), _ -> new TreeSet<>())
                .add(library.name());
    }

    private static Properties properties(String text) throws IOException {
        Properties read = new Properties();
        read.load(new StringReader(text));
        return read;
    }

    private String list() {
        return """
                # Libraries

                Lockstep contains these libraries. [NOTICES.txt](NOTICES.txt) has their notices and licences.
                Only the builds for amd64 contain OpenJDK. An image also has the packages of its base, which keep their
                notices in `/usr/share/doc`.

                | library | version | licence | inside |
                |---|---|---|---|
                """ + String.join("", rows);
    }

    private String notices() {
        StringBuilder text = new StringBuilder("""
                The notices and licences of the libraries in Lockstep, which LIBRARIES.md lists.
                The Apache License 2.0 is also that of Lockstep itself, and is in the file LICENSE.
                """);
        String line = "=".repeat(100) + "\n";
        librariesByNotice.forEach((notice, libraries) ->
                text.append("\n%s%s\n%s\n%s\n".formatted(line, String.join("\n", libraries), line, notice)));
        return text.toString();
    }
}
