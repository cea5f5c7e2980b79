package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import java.time.Duration;
import java.util.List;

/// The state of the databases in this node's folder.
///
/// @param contested the databases that are written here while another server's version waits
/// @param uncopied the SQLite databases of which no image can be taken, so that the other servers have old data
/// @param warnings the databases that are not protected, or are too large
/// @param copies some conflict copies of SQLite databases, which have transactions that the database lacks
/// @param lag how long the oldest transaction has waited to leave this node, or to be written to its folder
public record DatabaseReport(
        List<RelativePath> contested,
        List<Problem> uncopied,
        List<Problem> warnings,
        List<RelativePath> copies,
        Duration lag) {}
