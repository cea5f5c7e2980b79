package dev.lockstep.cluster.consensus.ratis.faults;

import java.nio.file.Path;
import java.util.UUID;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;

/// What all members of one run share.
///
/// @param loop the thread on which all relays run
record Surroundings(
        long seed, UUID group, Path home, FaultyNetwork network, EventLoop loop, RaftOracle oracle, Tally tally) {}
