package dev.lockstep.history.edit;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.eclipse.jgit.diff.Edit;

/// Compares two texts by lines, and treats a line as unchanged only if every shortest diff agrees on it.
///
/// If lines repeat, as in a list of similar records, several diffs are equally short. A merge that picked one of them
/// could apply the other side's change to the wrong record.
final class CertainDiff {
    /// The number of unchanged lines around a change that are compared again.
    private static final int CONTEXT = 32;
    /// The size limit of the table for one region. A larger region keeps the changes that JGit has found.
    private static final int CELLS_MAX = 4 << 20;

    private final List<String> from;
    private final List<String> to;
    /// The length of the longest common subsequence of each pair of suffixes.
    private final short[][] lengths;

    private CertainDiff(List<String> from, List<String> to) {
        this.from = from;
        this.to = to;
        this.lengths = new short[from.size() + 1][to.size() + 1];
        for (int a = from.size() - 1; a >= 0; a--) {
            for (int b = to.size() - 1; b >= 0; b--) {
                lengths[a][b] = (short)
                        (isSame(a, b) ? lengths[a + 1][b + 1] + 1 : Math.max(lengths[a + 1][b], lengths[a][b + 1]));
            }
        }
    }

    /// @param rough any diff of the two texts, which shows the regions to examine
    static List<Edit> of(List<String> from, List<String> to, List<Edit> rough) {
        List<Edit> edits = new ArrayList<>();
        for (int first = 0, next = 1; first < rough.size(); next++) {
            if (next == rough.size()
                    || rough.get(next).getBeginA() - rough.get(next - 1).getEndA() > 2 * CONTEXT) {
                edits.addAll(ofRegion(from, to, rough.subList(first, next)));
                first = next;
            }
        }
        return edits;
    }

    private static List<Edit> ofRegion(List<String> from, List<String> to, List<Edit> rough) {
        int beginA = Math.max(0, rough.getFirst().getBeginA() - CONTEXT);
        int beginB = Math.max(0, rough.getFirst().getBeginB() - CONTEXT);
        List<String> partA =
                from.subList(beginA, Math.min(from.size(), rough.getLast().getEndA() + CONTEXT));
        List<String> partB =
                to.subList(beginB, Math.min(to.size(), rough.getLast().getEndB() + CONTEXT));
        return (long) partA.size() * partB.size() > CELLS_MAX
                ? rough
                : new CertainDiff(partA, partB)
                        .edits().stream()
                                .map(edit -> new Edit(
                                        beginA + edit.getBeginA(),
                                        beginA + edit.getEndA(),
                                        beginB + edit.getBeginB(),
                                        beginB + edit.getEndB()))
                                .toList();
    }

    /// All shortest diffs lie between the one that deletes as early as possible and the one that inserts as early as
    /// possible, so they all have the pairs of lines that these two share.
    private List<Edit> edits() {
        int[] deleting = partners(true);
        int[] inserting = partners(false);
        List<Edit> edits = new ArrayList<>();
        for (int a = 0, doneA = 0, doneB = 0; a <= from.size(); a++) {
            if (deleting[a] >= 0 && deleting[a] == inserting[a]) {
                edits.add(narrowed(new Edit(doneA, a, doneB, deleting[a])));
                doneA = a + 1;
                doneB = deleting[a] + 1;
            }
        }
        edits.removeIf(Edit::isEmpty);
        return edits;
    }

    /// Returns the new position of each line, or -1 if it is deleted. The ends of the texts count as a pair.
    private int[] partners(boolean deletesFirst) {
        int[] partners = new int[from.size() + 1];
        Arrays.fill(partners, -1);
        partners[from.size()] = to.size();
        for (int a = 0, b = 0; lengths[a][b] > 0; ) {
            boolean canSkip = lengths[a][b] == (deletesFirst ? lengths[a + 1][b] : lengths[a][b + 1]);
            if (!canSkip && isSame(a, b)) {
                partners[a++] = b++;
            } else if (canSkip == deletesFirst) {
                a++;
            } else {
                b++;
            }
        }
        return partners;
    }

    /// If a change only inserts or deletes one block, this puts the block as far down as possible, as Git does.
    private Edit narrowed(Edit edit) {
        int kept = Math.min(edit.getLengthA(), edit.getLengthB());
        return IntStream.range(0, kept).allMatch(i -> isSame(edit.getBeginA() + i, edit.getBeginB() + i))
                ? new Edit(edit.getBeginA() + kept, edit.getEndA(), edit.getBeginB() + kept, edit.getEndB())
                : edit;
    }

    private boolean isSame(int a, int b) {
        return from.get(a).hashCode() == to.get(b).hashCode() && from.get(a).equals(to.get(b));
    }
}
