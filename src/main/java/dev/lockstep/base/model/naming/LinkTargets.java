package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// Resolves the target of a symlink to a path in the folder. The resolution is lexical and does not access the
/// disk.
///
/// @param folder the absolute path of the folder, which is needed to resolve absolute targets
public record LinkTargets(Bytes folder) {
    private static final Bytes HERE = Bytes.utf8(".");
    private static final Bytes ABOVE = Bytes.utf8("..");

    /// @return the path that the symlink points to; empty if the content is not a symlink or points outside the
    ///     folder
    public Optional<RelativePath> of(RelativePath link, Content content) {
        return content instanceof Content.Symlink(Bytes text) ? of(link, text) : Optional.empty();
    }

    private Optional<RelativePath> of(RelativePath link, Bytes text) {
        boolean isAbsolute = text.at(0) == '/';
        int from = isAbsolute ? folder.size() : 0;
        if (isAbsolute
                && !(text.size() > from
                        && text.at(from) == '/'
                        && text.slice(0, from).equals(folder))) {
            return Optional.empty();
        }
        Deque<Name> names =
                new ArrayDeque<>(isAbsolute ? List.of() : link.parent().names());
        for (int end = from; end <= text.size(); end++) {
            if (end == text.size() || text.at(end) == '/') {
                Bytes name = text.slice(from, end);
                from = end + 1;
                boolean isHere = name.size() == 0 || name.equals(HERE);
                boolean isAbove = name.equals(ABOVE);
                if (isAbove ? names.pollLast() == null : !isHere && !Name.isValid(name)) {
                    return Optional.empty();
                }
                if (!isAbove && !isHere) {
                    names.addLast(new Name(name));
                }
            }
        }
        return Optional.of(new RelativePath(List.copyOf(names)));
    }
}
