package dev.lockstep.build;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/// Prints the summary at the end of `./test`, based on Maven's reports. The summary shows the cost of each class,
/// and the tests that failed or were skipped.
final class Summary {
    private final List<String> failed = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private final List<Cost> costs = new ArrayList<>();
    private int passed;

    /// The processor time and the node starts are known only for integration tests, see [ClassCosts].
    private record Cost(String name, long seconds, long processorSeconds, long starts) {
        String row() {
            return "%7d %9s %6d  %s".formatted(seconds, processorSeconds == 0 ? "-" : processorSeconds, starts, name);
        }

        Cost plus(Cost other) {
            return new Cost(
                    name, seconds + other.seconds, processorSeconds + other.processorSeconds, starts + other.starts);
        }
    }

    /// @param directories the directories that contain Maven's test reports
    public static void main(String[] directories) throws IOException, ParserConfigurationException, SAXException {
        Summary summary = new Summary();
        for (String directory : directories) {
            summary.read(Path.of(directory));
        }
        summary.print(System.out);
        System.exit(summary.isGreen("true".equals(System.getenv("CI"))) ? 0 : 1);
    }

    void read(Path directory) throws IOException, ParserConfigurationException, SAXException {
        try (DirectoryStream<Path> reports = Files.newDirectoryStream(directory, "TEST-*.xml")) {
            for (Path report : reports) {
                Element suite = DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(report.toFile())
                        .getDocumentElement();
                costs.add(cost(directory, suite));
                NodeList tests = suite.getElementsByTagName("testcase");
                for (int i = 0; i < tests.getLength(); i++) {
                    count((Element) tests.item(i));
                }
            }
        }
    }

    private static Cost cost(Path directory, Element suite) throws IOException {
        String name = suite.getAttribute("name");
        double seconds = Double.parseDouble("0" + suite.getAttribute("time").replace(",", ""));
        Cost cost = new Cost(name.replaceAll(".*\\.", ""), Math.round(seconds), 0, 0);
        Path recorded = directory.resolve(name + ClassCosts.SUFFIX);
        for (String run : Files.exists(recorded) ? Files.readAllLines(recorded) : List.<String>of()) {
            String[] numbers = run.split(" ", -1);
            cost = cost.plus(new Cost(name, 0, Long.parseLong(numbers[0]), Long.parseLong(numbers[1])));
        }
        return cost;
    }

    private void count(Element test) {
        // A test that has passed only when Maven repeated it counts as failed.
        if (!note(test, failed, "failure", "error", "flakyFailure", "flakyError") && !note(test, skipped, "skipped")) {
            passed++;
        }
    }

    /// Adds the test's name and the first line of its message to `list`, if the test's report contains one of the
    /// XML elements named in `results`.
    private static boolean note(Element test, List<String> list, String... results) {
        String name = test.getAttribute("classname").replaceAll(".*\\.", "") + "#" + test.getAttribute("name");
        return list.addAll(Stream.of(results)
                .map(test::getElementsByTagName)
                .filter(found -> found.getLength() > 0)
                .map(found -> (Element) found.item(0))
                .map(result -> (result.getAttribute("message") + "\n" + result.getTextContent()).strip())
                .map(reason -> name + ": " + reason.lines().findFirst().orElse(""))
                .limit(1)
                .toList());
    }

    void print(PrintStream out) {
        printCosts(out);
        print(out, "Skipped", skipped);
        print(out, "Failed", failed);
        out.println(passed + " passed, " + failed.size() + " failed, " + skipped.size() + " skipped");
    }

    /// Prints the cost of each class, with the slowest class last. Classes whose time rounds to zero seconds are
    /// included only in the total.
    private void printCosts(PrintStream out) {
        if (costs.size() > 1) {
            out.println("seconds processor starts  class");
            costs.stream()
                    .filter(cost -> cost.seconds() > 0)
                    .sorted(Comparator.comparingLong(Cost::seconds))
                    .forEach(cost -> out.println(cost.row()));
            out.println(costs.stream()
                    .reduce(new Cost("all " + costs.size() + " classes", 0, 0, 0), Cost::plus)
                    .row());
        }
    }

    private static void print(PrintStream out, String heading, List<String> tests) {
        if (!tests.isEmpty()) {
            out.println(heading + ":");
            tests.stream().sorted().forEach(test -> out.println("  " + test));
        }
    }

    /// @param isStrict whether a skipped test counts as failed
    boolean isGreen(boolean isStrict) {
        return passed > 0 && failed.isEmpty() && (!isStrict || skipped.isEmpty());
    }
}
