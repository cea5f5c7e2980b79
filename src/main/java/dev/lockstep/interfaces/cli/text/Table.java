package dev.lockstep.interfaces.cli.text;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.cli.text.Screen.Colour;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/// Formats a table for a terminal. Each column is as wide as its widest cell, and empty columns are omitted.
public final class Table {
    private final Set<Integer> numbers;
    private final List<List<Cell>> rows = new ArrayList<>();

    public record Cell(String text, Colour colour) {}

    /// @param numbers the indexes of the columns that are right-aligned
    public Table(Integer... numbers) {
        this.numbers = Set.of(numbers);
    }

    /// @param cells the cells of one row, each either a [Cell] or an object that is printed as plain text
    public void add(Object... cells) {
        rows.add(Arrays.stream(cells)
                .map(one -> one instanceof Cell cell ? cell : new Cell(one.toString(), Colour.NONE))
                .toList());
    }

    public void addHead(String... names) {
        rows.add(Arrays.stream(names).map(name -> new Cell(name, Colour.FAINT)).toList());
    }

    /// Formats a size for a column. Scripts get one word that `sort -h` understands, such as `55.3M` or `120`.
    public static String size(long bytes) {
        String size = Words.bytes(bytes);
        return Screen.OUT.isTerminal() ? size : size.replaceAll(" |B|bytes?", "");
    }

    @Override
    public String toString() {
        int[] widths = new int[rows.isEmpty() ? 0 : rows.getFirst().size()];
        rows.forEach(row ->
                Arrays.setAll(widths, i -> Math.max(widths[i], row.get(i).text().length())));
        return rows.stream().map(row -> line(row, widths) + "\n").collect(Collectors.joining());
    }

    private String line(List<Cell> row, int[] widths) {
        StringJoiner line = new StringJoiner("  ");
        for (int i = 0; i < widths.length; i++) {
            Cell cell = row.get(i);
            String padding = " ".repeat(widths[i] - cell.text().length());
            String text = Screen.OUT.paint(cell.colour(), cell.text());
            if (widths[i] > 0) {
                line.add(numbers.contains(i) ? padding + text : text + padding);
            }
        }
        return line.toString().stripTrailing();
    }

    /// Formats a transfer rate in Mbit/s, the usual unit for network bandwidth.
    public static String rate(long bytesPerSecond) {
        double megabits = bytesPerSecond / 125_000.0;
        return String.format(Locale.ROOT, megabits < 1 ? "%.2f" : megabits < 10 ? "%.1f" : "%.0f", megabits)
                + " Mbit/s";
    }
}
