package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/// The file contents that are embedded in a log command, numbered from 1. Each file in the command refers to its
/// content by that number. Digests are not sent, because the receiver computes them.
final class CarriedContents {
    private static final CarriedContents NOTHING = new CarriedContents();

    private final List<Content.File> files = new ArrayList<>();
    private final Map<Digest, Integer> numbers = new HashMap<>();
    private final SequencedMap<Digest, Bytes> contents = new LinkedHashMap<>();

    static CarriedContents nothing() {
        return NOTHING;
    }

    static CarriedContents of(List<Bytes> contents) {
        CarriedContents carried = new CarriedContents();
        contents.forEach(carried::add);
        return carried;
    }

    private void add(Bytes content) {
        Digest digest = Digest.of(content);
        files.add(new Content.File(digest, content.size()));
        numbers.putIfAbsent(digest, files.size());
        contents.putIfAbsent(digest, content);
    }

    /// @return the position of the file's content among the embedded file contents, starting at 1, or 0 if the
    ///     content is not embedded in the command
    int numberOf(Content.File file) {
        return numbers.isEmpty() ? 0 : numbers.getOrDefault(file.digest(), 0);
    }

    /// @throws IllegalArgumentException if the command has no embedded file content with this number
    Content.File file(int number) {
        if (number < 1 || number > files.size()) {
            throw new IllegalArgumentException(
                    "the command refers to file data that it does not contain: number " + number);
        }
        return files.get(number - 1);
    }

    /// @throws IllegalArgumentException if the file's size differs from the number of bytes that are embedded in
    ///     the command for that file
    Content.File checked(Content.File file) {
        Bytes content = contents.isEmpty() ? null : contents.get(file.digest());
        if (content != null && content.size() != file.sizeBytes()) {
            throw new IllegalArgumentException(
                    "a file has " + content.size() + " bytes, but its declared size is " + file.sizeBytes());
        }
        return file;
    }

    SequencedMap<Digest, Bytes> contents() {
        return contents;
    }
}
