package dev.lockstep.interfaces.cli.text;

import dev.lockstep.interfaces.cli.text.Screen.Colour;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;

/// Lines for a terminal, whose columns are as wide as their contents. Columns without any are left out.
public final class Table {
    private final Set<Integer> numbers;
    private final List<List<Cell>> rows = new ArrayList<>();

    public record Cell(String text, Colour colour) {}

    /// @param numbers the columns that are aligned to the right
    public Table(Integer... numbers) {
        this.numbers = Set.of(numbers);
    }

    /// @param cells each a [Cell] or a text
    public void add(Object... cells) {
        rows.add(Arrays.stream(cells)
                .map(one -> one instanceof Cell cell ? cell : new Cell(one.toString(), Colour.NONE))
                .toList());
    }

    public void addHead(String... names) {
        rows.add(Arrays.stream(names).map(name -> new Cell(name, Colour.FAINT)).toList());
    }

    public static String size(long bytes) {
        int power = (63 - Long.numberOfLeadingZeros(Math.max(1, bytes))) / 10;
        double value = bytes / Math.pow(1024, power);
        return power == 0
                ? Long.toString(bytes)
                : String.format(Locale.ROOT, value < 10 ? "%.1f%c" : "%.0f%c", value, " KMGTPE".charAt(power));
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
            String room = " ".repeat(widths[i] - cell.text().length());
            String text = Screen.OUT.paint(cell.colour(), cell.text());
            if (widths[i] > 0) {
                line.add(numbers.contains(i) ? room + text : text + room);
            }
        }
        return line.toString().stripTrailing();
    }

    /// In bits, as the rates of lines are given.
    public static String rate(long bytesPerSecond) {
        double megabits = bytesPerSecond / 125_000.0;
        return String.format(Locale.ROOT, megabits < 1 ? "%.2f" : megabits < 10 ? "%.1f" : "%.0f", megabits)
                + " Mbit/s";
    }
}
