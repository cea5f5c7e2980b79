/// Answers read-only queries about the catalog: listings, file histories, the journal, searches, disk usage and
/// ZIP archives. It reads the catalog's records and the file contents on all nodes, and returns results for the
/// API. It changes nothing.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `index`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.query;

import org.jspecify.annotations.NullMarked;
