/// Replicates SQLite databases as images. In: the events, scans and steps that concern a database. Out: its images,
/// and the changes of its files. [SqliteDatabases] is the only entry point, and the rest of the control loop knows
/// it only as a `Handling` and as `LiveFiles`.
///
/// A plain file becomes a database when a program changes it through SQLite ([DatabaseRecognition]), or when a new
/// image is written into it ([DatabaseSteps]). It is a plain file again once it is at rest ([DatabaseRetirement]).
///
/// May use `catalog`, `catalog.records`, `content`, `content.read`, `folder`, `folder.metadata`, `index`,
/// `kind`, `linux`, `materialize`, `order`, `reconcile`, `replica.core`, `scan`, `scan.compare`,
/// `scan.observed`, `sqlite`, `transfer` and `watch`.
@NullMarked
package dev.lockstep.replication.replica.database;

import org.jspecify.annotations.NullMarked;
