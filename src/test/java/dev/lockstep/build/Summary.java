package dev.lockstep.build;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/// The last lines of `./test`: the tests that failed, were repeated or were skipped, from Maven's reports.
final class Summary {
    private final List<String> failed = new ArrayList<>();
    private final List<String> repeated = new ArrayList<>();
    private final List<String> skipped = new ArrayList<>();
    private int passed;

    /// @param directories with reports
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
                NodeList tests = DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(report.toFile())
                        .getElementsByTagName("testcase");
                for (int i = 0; i < tests.getLength(); i++) {
                    count((Element) tests.item(i));
                }
            }
        }
    }

    private void count(Element test) {
        if (!note(test, failed, "failure", "error") && !note(test, skipped, "skipped")) {
            note(test, repeated, "flakyFailure", "flakyError");
            passed++;
        }
    }

    /// Adds the test to the list, with the first line of its reason, if it has one of these results.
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
        print(out, "Skipped", skipped);
        print(out, "Passed only when repeated, each a defect to mend", repeated);
        print(out, "Failed", failed);
        out.println(passed + " passed, " + failed.size() + " failed, " + skipped.size() + " skipped");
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
