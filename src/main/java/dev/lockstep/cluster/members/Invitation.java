package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.StoreId;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Locale;
import java.util.regex.Pattern;

/// A single-use token that admits one new node. The token consists of a secret and the key digest of the inviting
/// member. The new node sends the secret only to the member with that key. The cluster stores only the digest of
/// the secret.
///
/// @param member the member that created the invitation
/// @param secret 16 random bytes
public record Invitation(StoreId member, Bytes secret) {
    private static final int SECRET_BYTES = 16;
    private static final Pattern FORM = Pattern.compile("[0-9a-f]{64}");
    private static final int MEMBER_DIGITS = 32;

    public static Invitation by(StoreId member) {
        byte[] secret = new byte[SECRET_BYTES];
        new SecureRandom().nextBytes(secret);
        return new Invitation(member, Bytes.wrap(secret));
    }

    /// Parses the output of [#toString()].
    ///
    /// @throws IllegalArgumentException if the text is not a token
    public static Invitation parse(String text) {
        String token = text.strip().toLowerCase(Locale.ROOT);
        if (!FORM.matcher(token).matches()) {
            throw new IllegalArgumentException(
                    "the token must have 64 hexadecimal digits: copy the whole line that `lockstep invite` printed");
        }
        return new Invitation(
                new StoreId(token.substring(0, MEMBER_DIGITS)),
                Bytes.wrap(HexFormat.of().parseHex(token, MEMBER_DIGITS, token.length())));
    }

    Digest digest() {
        return Digest.of(secret);
    }

    @Override
    public String toString() {
        return member.value() + secret;
    }
}
