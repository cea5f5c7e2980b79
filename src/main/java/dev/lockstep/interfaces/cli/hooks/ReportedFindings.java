package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Works out which changes no server has reported yet. The hook's lock stores only a checksum of the reported findings.
/// The servers poll at different times, so these may differ from this server's findings by those that have lately begun
/// or ended. This class tries the combinations until the checksum matches. Not thread-safe.
final class ReportedFindings {
    private static final int RECENT_MAX = 10;

    private final SequencedSet<String> recent = new LinkedHashSet<>();
    private List<Finding> coming = List.of();

    /// @param checksum the value to record once the notification is sent
    record News(Notification notification, long checksum) {}

    /// Takes the findings that will be lasting if nothing changes.
    void see(List<Finding> now) {
        toggled(keys(coming), keys(now)).forEach(recent::addLast);
        while (recent.size() > RECENT_MAX) {
            recent.removeFirst();
        }
        coming = now;
    }

    /// Removes the changes that the `recorded` checksum covers from this server's next notification.
    ///
    /// @param sent the findings that this server has handled before
    News news(long recorded, List<Finding> sent, Notification next) {
        String absence = FindingCode.MEMBER_DOWN.text() + " " + next.node();
        Set<String> reported = decode(recorded, absence, List.of(sent, next.findings(), coming));
        if (isIsolated(sent)) {
            // No other server knows what this one has sent. Its absence stays until they report its return.
            reported.retainAll(Set.of(absence));
            reported.addAll(keys(sent));
        }
        List<Finding> before = new ArrayList<>(next.findings());
        before.removeIf(one -> next.begun().contains(one) && !reported.contains(one.key()));
        next.ended().stream().filter(one -> reported.contains(one.key())).forEach(before::add);
        Notification news = Notification.of(next.folder(), next.node(), before, next.findings());
        return new News(news, checksum(toggled(reported, toggled(keys(before), keys(next.findings())))));
    }

    /// Returns the keys of the reported findings, or those of the first guess if nothing matches.
    private Set<String> decode(long recorded, String absence, List<List<Finding>> guesses) {
        List<Set<String>> candidates =
                new ArrayList<>(guesses.stream().map(ReportedFindings::keys).toList());
        for (String key : Stream.concat(recent.stream(), Stream.of(absence)).toList()) {
            List.copyOf(candidates).forEach(keys -> candidates.add(toggled(keys, Set.of(key))));
        }
        return candidates.stream()
                .filter(keys -> checksum(keys) == recorded)
                .findFirst()
                .orElse(candidates.getFirst());
    }

    static boolean isIsolated(List<Finding> findings) {
        return findings.stream()
                .anyMatch(one -> one.is(FindingCode.NO_QUORUM)
                        || one.is(FindingCode.NO_LEADER)
                        || one.is(FindingCode.NODE_UNREACHABLE));
    }

    /// Returns the keys that are in exactly one of two sets.
    private static Set<String> toggled(Set<String> keys, Set<String> others) {
        return Stream.concat(keys.stream(), others.stream())
                .filter(key -> keys.contains(key) != others.contains(key))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    static Set<String> keys(List<Finding> findings) {
        return new TreeSet<>(findings.stream().map(Finding::key).toList());
    }

    static long checksum(Set<String> keys) {
        return new Checksum().add(Bytes.utf8(new TreeSet<>(keys).toString())).value() >>> 1;
    }
}
