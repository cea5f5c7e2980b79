/// Assembles one node from the lower layers of the program, and starts and stops the node. The input is a
/// [dev.lockstep.interfaces.node.config.NodeConfig]. The output is a running node, which also reports its status.
///
/// May use `catalog`, `catalog.records`, `catalog.rocksdb`, `catalog.store`, `consensus`, `consensus.ratis`,
/// `consensus.transport`, `content`, `content.space`, `edit`, `erase`, `folder`, `folder.metadata`, `ignore`,
/// `index`, `index.rocksdb`, `link`, `linux`, `lock`, `members`, `members.setup`, `members.survey`, `node.checks`,
/// `node.config`, `node.status`, `owners`, `propose`, `query`, `replica`, `replica.core`, `replica.recovery`,
/// `retention`, `rewind`, `state`, `stream`, `transfer`, `verify`, `watch` and `wire`.
@NullMarked
package dev.lockstep.interfaces.node;

import org.jspecify.annotations.NullMarked;
