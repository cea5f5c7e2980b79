package dev.lockstep.simulation;

import java.util.ArrayList;
import java.util.List;

/// The description of a generated directory tree. Paths are relative to the root of the tree, and use `/` as the
/// separator.
///
/// @param directories all directories, each listed after its parent
/// @param files all files, in the order in which a program writes them
public record FolderTree(List<String> directories, List<File> files) {
    /// The maximum size of a file in a generated tree.
    public static final long FILE_BYTES_MAX = 64L << 20;

    public FolderTree {
        directories = List.copyOf(directories);
        files = List.copyOf(files);
    }

    /// One file of the tree.
    ///
    /// @param earlier the temporary paths of the file. A program writes the file at the first of these paths, and
    ///     then renames it to each following path and finally to `path`
    /// @param content a number that identifies the content. Files with the same number and size are identical
    public record File(String path, List<String> earlier, long sizeBytes, int content) {
        public File {
            earlier = List.copyOf(earlier);
        }

        /// Returns the temporary paths of the file, followed by its final path.
        public List<String> paths() {
            List<String> paths = new ArrayList<>(earlier);
            paths.add(path);
            return paths;
        }
    }

    public long sizeBytes() {
        return files.stream().mapToLong(File::sizeBytes).sum();
    }
}
