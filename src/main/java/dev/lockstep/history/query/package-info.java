/// Answers read-only queries about the catalog: listings, file histories, the journal, searches, disk usage and
/// ZIP archives. This package reads the catalog, fetches file contents from any node, and returns results for the
/// API.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `index`, `replica`, `sqlite` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.query;

import org.jspecify.annotations.NullMarked;
