/// Reads and updates SQLite databases without the SQLite library. The input is a database with its *companions*,
/// the files `-wal`, `-shm` and `-journal`. The output is its *image*: the single file that SQLite's crash recovery
/// and a checkpoint would leave. Section numbers refer to SQLite's document "Database File Format".
///
/// May use `folder`, `folder.metadata` and `linux`.
@NullMarked
package dev.lockstep.disk.sqlite;

import org.jspecify.annotations.NullMarked;
