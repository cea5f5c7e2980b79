package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.ErasureTarget;
import dev.lockstep.history.erase.Eraser;
import dev.lockstep.history.erase.ErasurePlan;
import dev.lockstep.history.query.Changes;
import dev.lockstep.history.query.ReadResult;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PointInTimeParameter;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/// Handles the requests to erase the old versions of a path.
final class EraseResources {
    private final Eraser eraser;
    private final Changes changes;

    EraseResources(Eraser eraser, Changes changes) {
        this.eraser = eraser;
        this.changes = changes;
    }

    /// Responds with a preview of the versions that would be erased, or starts the erasure. The response does not
    /// wait until all members have erased their copies. Clients can follow that progress in the node's status.
    void erase(ApiCall call) throws IOException, InterruptedException {
        RelativePath path = call.path();
        RequestBodies.Erase asked = call.body(RequestBodies.Erase.class);
        long until = untilIndex(call, asked.olderThan());
        if (asked.plan() == null || asked.plan()) {
            call.load().awaitTurn();
            ErasurePlan plan = found(eraser.plan(path, until), call);
            if (plan != null) {
                call.json(plan);
            }
            return;
        }
        if (asked.now() == null || asked.now() < 0) {
            throw new IllegalArgumentException(
                    "the field 'now' is missing; request a preview of the erasure first, and copy 'now' from that"
                            + " response");
        }
        if (until > asked.now()) {
            eraser.requireReached(until);
        }
        Long index = found(
                eraser.order(
                        new ErasureTarget(path, asked.now(), Math.min(until, asked.now())),
                        call.person().name()),
                call);
        if (index != null) {
            call.json(new Responses.ErasureOrder(index));
        }
    }

    private long untilIndex(ApiCall call, @Nullable String olderThan) throws IOException, InterruptedException {
        return olderThan == null
                ? Long.MAX_VALUE
                : PointInTimeParameter.logIndex(call, changes, "olderThan", olderThan)
                        .orElseGet(() -> eraser.supersededBefore(Instant.parse(olderThan)));
    }

    /// Returns the value of a successful result. For any other result, sends an error response and returns null.
    private static <T> @Nullable T found(ReadResult<T> result, ApiCall call) throws IOException {
        if (result instanceof ReadResult.NoQuorum<T>) {
            call.noQuorum("no majority of the servers is reachable; try again when enough servers are online");
            return null;
        }
        ReadResult.Found<T> found = HistoryResources.found(result, call);
        return found == null ? null : found.value();
    }
}
