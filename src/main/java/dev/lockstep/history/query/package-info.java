/// Reads the catalog for people and programs: listings, histories, changes, searches and archives. In: the catalog's
/// records and the contents of all nodes. Out: answers. Changes nothing.
///
/// May use `catalog`, `catalog.records`, `consensus`, `content`, `content.read`, `index`, `replica` and
/// `transfer`.
@NullMarked
package dev.lockstep.history.query;

import org.jspecify.annotations.NullMarked;
