/// One node: its configuration, the wiring of the packages below it, start, stop and status. In: a
/// [dev.lockstep.node.NodeConfig]. Out: a running node.
///
/// May use `catalog`, `catalog.rocksdb`, `cluster`, `consensus`, `consensus.ratis`, `consensus.transport`, `content`,
/// `edit`, `erase`, `folder`, `ignore`, `index`, `index.rocksdb`, `line`, `order`, `owners`, `propose`, `query`,
/// `replica`, `retention`, `rewind`, `state`, `transfer`, `verify`, `watch` and `wire`.
@NullMarked
package dev.lockstep.node;

import org.jspecify.annotations.NullMarked;
