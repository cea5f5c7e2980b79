package dev.lockstep.disk.content;

/// The directories that [ContentStore#stay] keeps open for one thread.
public interface HeldDirectories extends AutoCloseable {
    @Override
    void close();
}
