package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayList;
import java.util.List;

/// The form in which the history and the journal store a path above [HistoryLimits#PATH_BYTES_MAX], from log format
/// 8 on. A whole path can have 512 KiB, which would make the size of a commit's records unbounded in practice.
///
/// The first directories and the last name stay. The directories between them are replaced by one name that is
/// derived from all directories, so different paths stay different and the files of a directory stay together.
public final class ShortenedPath {
    private static final String MARK = "shortened-";
    private static final int DIGITS = 32;

    /// The space for the first directories, each with its slash.
    private static final int KEPT_BYTES_MAX =
            HistoryLimits.PATH_BYTES_MAX - (MARK.length() + DIGITS + 1) - Name.BYTES_MAX;

    private ShortenedPath() {}

    /// Returns the path itself if it is short enough.
    public static RelativePath of(RelativePath path) {
        if (path.toBytes().size() <= HistoryLimits.PATH_BYTES_MAX) {
            return path;
        }
        List<Name> names = new ArrayList<>();
        int bytes = 0;
        for (Name name : path.names()) {
            bytes += name.bytes().size() + 1;
            if (bytes > KEPT_BYTES_MAX) {
                break;
            }
            names.add(name);
        }
        String digest = Digest.of(path.parent().toBytes()).toString();
        names.add(Name.of(MARK + digest.substring(digest.length() - DIGITS)));
        names.add(path.name());
        return new RelativePath(names);
    }
}
