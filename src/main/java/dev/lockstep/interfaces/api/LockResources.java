package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.history.lock.LockLeases.LockClaim;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.history.lock.Locks;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Clearance;
import dev.lockstep.interfaces.api.request.PathParameter;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// Handles the requests for cluster locks.
final class LockResources {
    private static final int WAIT_SECONDS_MAX = 50;

    private final Locks locks;

    LockResources(Locks locks) {
        this.locks = locks;
    }

    void list(ApiCall call) throws IOException {
        Clearance sender = call.clearance();
        call.json(new LockState.AllHolders(locks.holders().stream()
                .filter(holder -> !sender.isGuest()
                        || holder.path().isEmpty()
                        || sender.maySee(PathParameter.shown(holder.path()), false))
                .toList()));
    }

    void show(ApiCall call) throws IOException, InterruptedException {
        Duration wait = Duration.ofSeconds(call.number("wait", 0, 0, WAIT_SECONDS_MAX));
        long version = call.number("version", 0, 0, Long.MAX_VALUE);
        answer(call, () -> locks.await(call.path(), version, wait));
    }

    /// A guest needs write permission to acquire a lock. After that, the secret id identifies the holder, so a
    /// command that changes the permissions of its own path does not lose the lock.
    void change(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Lock asked = call.body(RequestBodies.Lock.class);
        RelativePath path = call.path();
        String id = ApiCall.required("id", asked.id());
        boolean isNew = asked.action().equals("acquire");
        if (isNew && !mayLock(call.clearance(), path)) {
            call.error(
                    HttpServletResponse.SC_FORBIDDEN,
                    "you may lock only a path that you may write, which " + (path.isRoot() ? "the folder" : path)
                            + " is not");
            return;
        }
        LockClaim.Mode mode =
                !isNew ? LockClaim.Mode.RENEW : asked.takeover() ? LockClaim.Mode.TAKE_OVER : LockClaim.Mode.ACQUIRE;
        LockClaim claim = new LockClaim(path, id, call.person().name(), mode);
        answer(call, () -> switch (asked.action()) {
            case "acquire" -> locks.claim(claim, Duration.ofMillis(Math.max(0, asked.perMillis())));
            case "renew" ->
                Optional.of(locks.claim(claim, Duration.ZERO))
                        .filter(LockState::isGranted)
                        .orElse(new LockState(0, null, false, false, 0));
            case "record" -> {
                locks.record(path, id, Math.max(0, asked.coveredIndex()));
                yield ended(List.of());
            }
            case "release" -> ended(locks.release(path, id, call.timeout()));
            case "abandon" -> {
                locks.abandon(path, id);
                yield ended(List.of());
            }
            default ->
                throw new IllegalArgumentException(
                        "the field 'action' must be acquire, renew, record, release or abandon");
        });
    }

    private static Responses.Released ended(List<String> unsettled) {
        return new Responses.Released(unsettled.isEmpty(), unsettled);
    }

    private static void answer(ApiCall call, Polling.Attempt<Record, IOException> action)
            throws IOException, InterruptedException {
        Record answer;
        try {
            answer = action.run();
        } catch (Locks.NoQuorum alone) {
            call.noQuorum(String.valueOf(alone.getMessage()));
            return;
        } catch (IOException refused) {
            call.error(HttpServletResponse.SC_CONFLICT, String.valueOf(refused.getMessage()));
            return;
        }
        call.json(answer);
    }

    /// Root runs the hooks, so an ordinary user must not be able to hold them up.
    private boolean mayLock(Clearance sender, RelativePath path) {
        return sender.mayWrite(locks.files().follow(path)) && !(LockState.isOfHook(path) && sender.isGuest());
    }
}
