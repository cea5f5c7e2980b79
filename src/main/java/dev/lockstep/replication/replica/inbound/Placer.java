package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.materialize.Materializer;
import dev.lockstep.replication.materialize.NewEntries;
import dev.lockstep.replication.reconcile.Step;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/// Executes the steps that change the folder, and reports their results to [StepOutcomes]. Plans and runs both use this
/// class. Only the control loop calls it.
public final class Placer {
    private final Materializer materializer;
    private final NewEntries batch;
    private final StepOutcomes outcomes;
    private final Predicate<RelativePath> watchEmpty;

    /// @param isEnabling whether the step has changed the folder in a way that may enable other steps
    record Placed(StepResult result, boolean isEnabling) {
        boolean isDone() {
            return result instanceof StepResult.Done;
        }
    }

    /// @param watchEmpty starts watching a new directory, and returns whether it is still empty and needs no listing
    public Placer(Materializer materializer, StepOutcomes outcomes, Predicate<RelativePath> watchEmpty) {
        this.materializer = materializer;
        this.batch = materializer.created();
        this.outcomes = outcomes;
        this.watchEmpty = watchEmpty;
    }

    StepOutcomes outcomes() {
        return outcomes;
    }

    /// See [Materializer#announce].
    void announce(List<Step> steps) {
        materializer.announce(steps);
    }

    /// Ends a plan or a slice of runs. The caller has to write the folder index.
    void end() {
        reveal();
        materializer.endAnnounced();
    }

    /// Like [#placeInBatch], but replacements form batches too. A replaced file may stay in the staging directory until
    /// [#reveal]. A step that needs its content before then fails, and is left to a plan.
    ///
    /// @return empty if the step was not tried, because an earlier replacement has failed
    Optional<Placed> placeInRun(Step step) {
        if (!(step instanceof Step.Replace replace)) {
            return exchangeAll() ? Optional.of(placeInBatch(step)) : Optional.empty();
        }
        batch.reveal(outcomes::ended);
        if (!materializer.canTake(replace) && !exchangeAll()) {
            return Optional.empty();
        }
        Optional<StepResult> staged = materializer.stage(replace);
        if (staged.isEmpty()) {
            return exchangeAll() ? Optional.of(place(step)) : Optional.empty();
        }
        return Optional.of(staged(step, staged.get()));
    }

    private boolean exchangeAll() {
        return materializer.exchangeAll(outcomes::exchanged);
    }

    private Placed staged(Step step, StepResult result) {
        return new Placed(result, !(result instanceof StepResult.Done) && outcomes.ended(step, result));
    }

    /// Like [#place], but a new file may only be staged. It is renamed into the folder with the other files of
    /// its batch, before the next step of another kind or by [#reveal].
    Placed placeInBatch(Step step) {
        if (!(step instanceof Step.Create create) || create.entry().content().isDirectory()) {
            return place(step);
        }
        if (!batch.canTake(create)) {
            reveal();
        }
        return staged(step, batch.stage(create));
    }

    /// @param step a [Step.Create] or a [Step.OnItem]
    Placed place(Step step) {
        reveal();
        StepResult result = step instanceof Step.Create create ? create(create) : materializer.run((Step.OnItem) step);
        materializer.keepReplaced();
        return new Placed(result, outcomes.ended(step, result));
    }

    void reveal() {
        boolean _ = exchangeAll();
        batch.reveal(outcomes::ended);
        materializer.keepReplaced();
    }

    private StepResult create(Step.Create step) {
        StepResult result = batch.place(step);
        boolean isMade =
                result instanceof StepResult.Done && step.entry().content().isDirectory();
        RelativePath path = isMade ? materializer.locations().path(step.to()) : null;
        if (path != null && watchEmpty.test(path)) {
            outcomes.createdEmpty(path);
        }
        return result;
    }
}
