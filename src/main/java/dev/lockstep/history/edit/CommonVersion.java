package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.eclipse.jgit.diff.Edit;
import org.eclipse.jgit.diff.RawText;
import org.eclipse.jgit.util.IntList;
import org.eclipse.jgit.util.RawParseUtils;

/// Reconstructs the version from which the two sides of a conflict started, if no node stores it any more.
///
/// A node stores an old version when it replaces the file with a version from another node. If a cluster has only
/// two servers and a program overwrites the file on both, neither server gets to store it. The catalog still knows
/// its size and digest, though. If the changes do not overlap, each line of the common version is still in one of
/// the two sides. This class therefore tries combinations of the two sides until the digest matches. A result is
/// always exact, but the search may end without one.
final class CommonVersion {
    /// Limits the search to a second or two. The unit is one hashed byte.
    private static final long EFFORT_MAX = 1L << 28;

    private static final int EFFORT_PER_STEP = 16;
    private static final int EFFORT_PER_CANDIDATE = 256;

    private final byte[][] sides;
    private final Content.File wanted;
    /// The places at which a candidate can switch from one side to the other, followed by the end of the text.
    private final List<Cut> cuts = new ArrayList<>();
    /// The cuts that the current candidate uses. The candidate begins with the first side.
    private final List<Cut> chosen = new ArrayList<>();

    private long effort;

    /// The byte offsets of one place in the first and the second side.
    private record Cut(int first, int second) {
        static final Cut START = new Cut(0, 0);

        int in(int side) {
            return side == 0 ? first : second;
        }
    }

    private CommonVersion(byte[] first, byte[] second, Content.File wanted) {
        this.sides = new byte[][] {first, second};
        this.wanted = wanted;
        IntList a = RawParseUtils.lineMap(first, 0, first.length);
        IntList b = RawParseUtils.lineMap(second, 0, second.length);
        for (Edit edit : MergedText.diff(new RawText(first, a), new RawText(second, b))) {
            // Neighboring lines may have been changed by different sides, so there is a cut before each line.
            int paired = Math.min(edit.getLengthA(), edit.getLengthB());
            int count = edit.getLengthA() == edit.getLengthB() ? paired : paired + 1;
            for (int i = 0; i < count; i++) {
                // A line map counts lines from 1.
                cuts.add(new Cut(a.get(edit.getBeginA() + i + 1), b.get(edit.getBeginB() + i + 1)));
            }
        }
        cuts.add(new Cut(first.length, second.length));
    }

    /// Returns the wanted content if it is found among the combinations of the two sides. Combinations with few
    /// switches are tried first, because a person tends to change several lines in a row.
    static Optional<Bytes> find(Bytes first, Bytes second, Content.File wanted) {
        CommonVersion search = new CommonVersion(first.unsafeArray(), second.unsafeArray(), wanted);
        Optional<Bytes> found = Optional.empty();
        for (int switches = 0; found.isEmpty() && switches < search.cuts.size() && search.mayContinue(); switches++) {
            found = search.extend(0, switches, 0);
        }
        return found;
    }

    private boolean mayContinue() {
        return effort < EFFORT_MAX;
    }

    /// Tries all ways to add `switches` more cuts, beginning with the cut at `next`.
    ///
    /// @param size the size of the candidate up to the last chosen cut
    private Optional<Bytes> extend(int next, int switches, long size) {
        effort += EFFORT_PER_STEP;
        int side = chosen.size() % 2;
        int from = (chosen.isEmpty() ? Cut.START : chosen.getLast()).in(side);
        if (switches == 0) {
            return size + sides[side].length - from == wanted.sizeBytes() ? candidate() : Optional.empty();
        }
        Optional<Bytes> found = Optional.empty();
        for (int i = next; found.isEmpty() && i + switches < cuts.size() && mayContinue(); i++) {
            chosen.addLast(cuts.get(i));
            found = extend(i + 1, switches - 1, size + cuts.get(i).in(side) - from);
            chosen.removeLast();
        }
        return found;
    }

    private Optional<Bytes> candidate() {
        effort += EFFORT_PER_CANDIDATE + wanted.sizeBytes();
        ByteBuffer text = ByteBuffer.allocate(Math.toIntExact(wanted.sizeBytes()));
        Cut from = Cut.START;
        for (int i = 0; i <= chosen.size(); i++) {
            Cut to = i < chosen.size() ? chosen.get(i) : cuts.getLast();
            int side = i % 2;
            text.put(sides[side], from.in(side), to.in(side) - from.in(side));
            from = to;
        }
        return Optional.of(Bytes.wrap(text.array()))
                .filter(bytes -> Digest.of(bytes).equals(wanted.digest()));
    }
}
