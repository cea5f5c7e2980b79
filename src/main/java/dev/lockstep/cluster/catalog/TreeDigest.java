package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.ExtendedAttributes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// The digest of a set of entries, which can be updated incrementally when an entry is added or removed. Not
/// thread-safe.
///
/// The digest is the sum, modulo 2^256, of the SHA-256 hashes of the entries. This is an additive multiset hash
/// (AdHash; Bellare and Micciancio, "A New Paradigm for Collision-free Hashing", 1997). It detects accidental
/// differences between nodes, but not collisions that an attacker has crafted.
///
/// The hash of an entry covers its id, parent, name, content, attributes and revision. Owner and group are
/// included only if at least one of them is known.
public final class TreeDigest {
    private static final int SUM_BYTES = 32;
    private static final int FIXED_BYTES = 8 + 8 + 4 + 1 + 4 + 8 + 8 + 4;
    private static final int FILE_BYTES = SUM_BYTES + 1 + 8;

    private final byte[] sum = new byte[SUM_BYTES];
    private final MessageDigest digester = Digest.digester();

    public TreeDigest() {}

    public TreeDigest(Digest digest) {
        System.arraycopy(digest.bytes().unsafeArray(), 1, sum, 0, SUM_BYTES);
    }

    public void add(Entry entry) {
        accumulate(entry, 1);
    }

    /// Removes an entry from the digest. The entry must equal an entry that was passed to [#add].
    public void remove(Entry entry) {
        accumulate(entry, -1);
    }

    private void accumulate(Entry entry, int sign) {
        byte[] term = hash(entry);
        int carry = 0;
        for (int i = SUM_BYTES - 1; i >= 0; i--) {
            int total = (sum[i] & 0xff) + sign * (term[i] & 0xff) + carry;
            sum[i] = (byte) total;
            carry = total >> 8;
        }
    }

    public Digest toDigest() {
        byte[] tagged = new byte[SUM_BYTES + 1];
        tagged[0] = 1;
        System.arraycopy(sum, 0, tagged, 1, SUM_BYTES);
        return new Digest(Bytes.wrap(tagged));
    }

    private byte[] hash(Entry entry) {
        digester.update(canonical(entry));
        return digester.digest();
    }

    private static ByteBuffer canonical(Entry entry) {
        Bytes name = entry.name().bytes();
        Bytes owners = owners(entry.attributes());
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + name.size() + contentBytes(entry.content()) + owners.size());
        out.putLong(entry.id().value()).putLong(entry.parent().value());
        out.putInt(name.size()).put(name.unsafeArray());
        switch (entry.content()) {
            case Content.File(Digest digest, long sizeBytes) ->
                out.put((byte) 1).put(digest.bytes().unsafeArray()).putLong(sizeBytes);
            case Content.Directory() -> out.put((byte) 2);
            case Content.Symlink(Bytes target) ->
                out.put((byte) 3).putInt(target.size()).put(target.unsafeArray());
        }
        out.putInt(entry.attributes().mode()).putLong(entry.attributes().mtimeNanos());
        out.putLong(entry.revision().logIndex()).putInt(entry.revision().position());
        return out.put(owners.unsafeArray()).flip();
    }

    /// Encodes the owner and the group, separated by a line feed. User and group names cannot contain a line
    /// feed. Extended attributes are appended after another line feed, as a digest.
    private static Bytes owners(Attributes attributes) {
        ExtendedAttributes extended = attributes.extended();
        if (attributes.owner().isEmpty() && attributes.group().isEmpty() && extended.isEmpty()) {
            return Bytes.EMPTY;
        }
        String names = attributes.owner() + "\n" + attributes.group();
        return Bytes.utf8(extended.isEmpty() ? names : names + "\n" + Digest.of(extended.encoded()));
    }

    private static int contentBytes(Content content) {
        return switch (content) {
            case Content.File(Digest _, long _) -> FILE_BYTES;
            case Content.Directory() -> 0;
            case Content.Symlink(Bytes target) -> Integer.BYTES + target.size();
        };
    }

    @Override
    public String toString() {
        return toDigest().toString();
    }
}
