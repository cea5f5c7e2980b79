package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.Revision;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Converts revisions to entity tags and evaluates conditional requests (RFC 9110, section 13.1).
public final class ETags {
    private static final String WEAK = "W/";

    private ETags() {}

    public static String of(Revision revision) {
        return "\"" + revision + "\"";
    }

    /// Returns a predicate that tests the conditional headers of a write request against the current revision of
    /// a file. The argument of the predicate is empty if the file does not exist.
    public static Predicate<Optional<Revision>> condition(HttpServletRequest request) {
        return current -> isWanted(request, current.map(ETags::of))
                && current.filter(revision -> isKnown(request, of(revision))).isEmpty();
    }

    /// Returns whether `If-Match` is missing or contains the tag. This method uses the strong comparison, in
    /// which weak tags never match.
    ///
    /// @param tag the tag of the file, or empty if the file does not exist
    public static boolean isWanted(HttpServletRequest request, Optional<String> tag) {
        List<String> lines = Collections.list(request.getHeaders("If-Match"));
        return lines.isEmpty()
                || tag.filter(one -> listed(lines).anyMatch(matching(one))).isPresent();
    }

    /// Returns whether `If-None-Match` contains the tag. This method uses the weak comparison, because
    /// compressing proxies turn strong tags into weak tags.
    public static boolean isKnown(HttpServletRequest request, String tag) {
        return listed(Collections.list(request.getHeaders("If-None-Match")))
                .map(listed -> listed.startsWith(WEAK) ? listed.substring(WEAK.length()) : listed)
                .anyMatch(matching(tag));
    }

    private static Stream<String> listed(List<String> lines) {
        return Stream.of(String.join(",", lines).split(",", -1)).map(String::strip);
    }

    private static Predicate<String> matching(String tag) {
        return listed -> listed.equals("*") || listed.equals(tag);
    }
}
