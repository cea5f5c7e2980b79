package dev.lockstep.history.edit;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Recognizes tables with one record on each line, whose neighboring lines can be merged independently.
final class TableRows {
    private static final Pattern TABLE_NAME = Pattern.compile("(?is).*\\.(csv|tsv|psv|tab)");
    private static final Pattern JSON_LINES_NAME = Pattern.compile("(?is).*\\.(jsonl|ndjson)");
    private static final Pattern QUOTED_CELL = Pattern.compile("(?<=^|[,;|\t])(?:\"[^\"]*+\")++");
    private static final Pattern OPEN_CELL = Pattern.compile("(?:^|[,;|\t_])\"");
    private static final String SEPARATORS = ",;|\t:";

    private TableRows() {}

    /// Returns whether all versions of a file are tables with the same number of columns. Without a telling name, every
    /// line has to have that number.
    static boolean areTables(String name, List<TextLines> versions) {
        if (JSON_LINES_NAME.matcher(name).matches()) {
            return true;
        }
        if (versions.stream().flatMap(TableRows::rows).anyMatch(OPEN_CELL.asPredicate())) {
            return false;
        }
        if (TABLE_NAME.matcher(name).matches()) {
            List<String> headers =
                    versions.stream().flatMap(version -> rows(version).limit(1)).toList();
            return ",;\t".chars().allMatch(separator -> hasEqualCounts(headers.stream(), separator));
        }
        return SEPARATORS
                .chars()
                .anyMatch(separator -> rows(versions.getFirst()).anyMatch(row -> hasColumns(row, separator))
                        && hasEqualCounts(versions.stream().flatMap(TableRows::rows), separator));
    }

    /// Returns the lines without comments, and with a placeholder for each quoted cell.
    private static Stream<String> rows(TextLines text) {
        return text.lines().stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> QUOTED_CELL.matcher(line).replaceAll("_"));
    }

    /// An indentation, the end of a statement and the colon of `key: value` do not separate columns.
    private static boolean hasColumns(String row, int separator) {
        String inner = row.strip();
        return count(inner.substring(0, inner.length() - 1), separator) > (separator == ':' ? 1 : 0);
    }

    private static boolean hasEqualCounts(Stream<String> rows, int separator) {
        return rows.map(row -> count(row, separator)).distinct().limit(2).count() < 2;
    }

    private static long count(String row, int separator) {
        return row.chars().filter(one -> one == separator).count();
    }
}
