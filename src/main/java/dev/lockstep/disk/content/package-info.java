/// Stores the contents of files on this node, and finds them by digest. The inputs are bytes from the log, from
/// peers and from API clients, and files that were displaced from the folder. The output is file data that is
/// open for reading. Below, "a content" means the data of one file version. `ContentStore` is the entry point. To
/// "place" a content means to write it to its path in the folder.
///
/// ## Where can a content be?
///
/// A content can be in six locations, and in several of them at the same time. The directories `staged` and
/// `history` are in the state directory, or in a hidden directory of the folder if files cannot be renamed
/// between the state directory and the folder. In that case, `HistoryMover` moves the old versions on to the state
/// directory, as far as they fit (`OuterHistory`).
///
///     small content from                     large content from a peer, ---interrupted--> partial
///     a commit or a peer                     an upload or a private copy <----resumed---- download
///            |                                         |
///            v                sync point               v
///     1. MEMORY and LOG --------------------------> 2. STAGED
///         |        |                                  |     |
///         |        +--placed--> 3. FOLDER <--placed---+     |
///         |                         |                       |
///     never placed         replaced or deleted         never placed
///         |                         |                       |
///         |                         v                       |
///         +-------------------> 4. HISTORY <----------------+
///                                   |
///                                   v
///                                pruned
///
///     new bytes of a -----> 5. SHARED PREFIX FILES ---appended to the file---> 3. FOLDER
///     growing file             (growing copies)
///                                   |
///                                   v
///                                pruned
///
///     3. FOLDER ---local change is reverted---> 6. COPIES OF REVERTED FILES
///                                                          |
///                                                          v
///                                           deleted by hand or after undone-age
///
/// ## Who adds a content, and who removes it?
///
/// Most of the callers named here are in `replication.replica`, `replication.materialize`, `history.retention`
/// and `history.erase`.
///
/// 1. **Memory and log** (`InlineContents`). A content of up to 32 KiB is part of its commit in the log.
///    `CommitIntake` caches it in memory when the commit is applied, and `Fetches` adds small contents that it
///    gets from peers. `SyncPoints` removes it from memory at a sync point (a checkpoint, normally every 5 s),
///    after which the log may be truncated. Before that, `SyncPoints` stages the content if it is still waiting
///    to be placed, or writes it to the history if it is nowhere on disk. If the cache exceeds 12 MiB,
///    `CommitIntake` evicts contents early, and writes unplaced contents to the history.
///
/// 2. **Staged** (`StagedContents`, `staged/DIGEST`). A `Receiver` stores a verified, durable file here when a
///    proposer sends a content before its commit, when this node fetches a content, or when a client uploads one.
///    A proposer may also stage a private copy of its own file to complete the write quorum, and `Appends` stages
///    a small content before it appends the new bytes to the file in the folder. Normally `Staging` takes the
///    file, and the materializer renames it into the folder. If the folder got a copy instead, or the file was a
///    private copy, `SyncPoints` deletes the staged file once the folder is durable. A content that will not be
///    placed is moved to the history: by `CommitIntake` if a newer revision supersedes it, by `Fetches` if it is
///    no longer needed when it arrives, and by `StagedSweep` if no entry needs it and no proposer claims it
///    (`CopyLeases`). A witness has no folder, so `WitnessStore` deletes its contents once the servers have them
///    or no longer need them.
///
/// 3. **Folder** (`FolderContents`). Applications write files here, and the materializer places committed
///    revisions. The store normally keeps no second copy of a current file, and finds the file through the folder
///    index. When the materializer replaces or deletes a file, `DisplacedFiles` moves the old file to the
///    history. When a local application overwrites or deletes a file, the old content is not saved on this node.
///    The other nodes move their copies to their history when they place that change.
///
/// 4. **History** (`OldContents`, `history/DIGEST`). Contents arrive from the three locations above. In addition,
///    `Redundancy` fetches old contents that too few servers hold. `UndoneKeeper` fetches missing base revisions,
///    without which some copies of reverted files cannot be read (see location 6). `Pruner` deletes contents that
///    are older than `history-age`. It deletes more if the history exceeds `history-bytes` or `history-count`, or
///    if the disk is low on free space. It never deletes a content that this node still has to place.
///
/// 5. **Shared prefix files** (`Prefixes`, `history/grown-*` and `history/DIGEST.prefix`). For a file that grows
///    by appending, such as a log file, `GrowingCopies` keeps one growing copy in the history and appends each
///    new revision to it, instead of staging the whole file again. Every revision is a prefix of that copy.
///    `Appends` reads the new bytes from the copy and appends them to the file in the folder. `Pruner` removes
///    these revisions like other old contents, but disk space is only freed when it removes the longest revision,
///    which deletes the shared file.
///
/// 6. **Copies of reverted files** (`UndoneFiles`, `undone/TIME/PATH` in the state directory).
///    `LocalChangePolicy` saves a copy before a local change is reverted, as happens on a reader.
///    `AfterPowerLoss` saves a copy before it restores a file that was written just before a power loss. These
///    may be the only copies of that data, so they are kept until an administrator deletes them. `UndoneKeeper`
///    only deletes them if `undone-age` is set.
///
///    If the reverted change only appended to a large file, the copy stores only the appended bytes. The
///    committed revision that precedes those bytes is the **base** of the copy. To read the reverted version, the
///    node joins the base and the appended bytes (`JoinedContent`). If the base is no longer on this node's disk,
///    `UndoneKeeper` fetches it from a peer into the history.
///
/// A **partial download** (`PartialDownloads`, `staged/DIGEST.begun`) is not a location, because it cannot be
/// read as a content. It is kept when a transfer is interrupted after at least 1 MiB, so that the next transfer
/// can resume. The `Receiver` that completes the content removes it. Otherwise `StagedSweep` deletes it after ten
/// minutes in which no entry has needed it and no proposer has claimed it, and `HistoryKeeper` deletes it after
/// seven days.
///
/// Two more things remove contents:
///
/// - **Erasure.** `ContentSweep` selects the contents that the catalog no longer refers to and that no proposer
///   claims. `ErasableContents` removes them from locations 1, 2, 4 and 5, removes their partial downloads, and
///   truncates the shared prefix files. `LocalErasure` removes the affected copies of reverted files through
///   `ErasableCopies`.
/// - **Corruption.** `StoredFiles` deletes a staged or history file that does not match its digest, so that the
///   content can be fetched again. It verifies files when they are looked up, and verifies all recently written
///   files after a power loss.
///
/// May use `content.chunks`, `content.read`, `content.space`, `folder`, `folder.metadata`, `index`, `linux`, `owners`
/// and `sqlite`.
@NullMarked
package dev.lockstep.disk.content;

import org.jspecify.annotations.NullMarked;
