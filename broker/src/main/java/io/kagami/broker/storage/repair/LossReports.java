package io.kagami.broker.storage.repair;

import io.kagami.broker.partition.Replica;
import io.kagami.broker.storage.repair.Repairs.Damage;
import io.kagami.log.DamagedRange;
import io.kagami.log.DamagedRange.State;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Tasks;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Puts lost ranges into the ledger, and lets consumers skip them once they are acknowledged there. Used on the repair thread, which repeats what fails. */
final class LossReports {
    private static final Logger LOG = LoggerFactory.getLogger(LossReports.class);

    private final Function<Damage, CompletionStage<?>> ledger;
    private final Supplier<CompletionStage<Set<Uuid>>> unacknowledged;
    private final Set<Replica> recording = ConcurrentHashMap.newKeySet();
    private CompletableFuture<?> accepting = CompletableFuture.completedFuture(null);

    private record Loss(Replica replica, DamagedRange range) {}

    /** See {@link Repairs#recordLossesIn}. */
    LossReports(Function<Damage, CompletionStage<?>> ledger, Supplier<CompletionStage<Set<Uuid>>> unacknowledged) {
        this.ledger = ledger;
        this.unacknowledged = unacknowledged;
    }

    void record(Replica replica) {
        if (recording.contains(replica)) {
            return;
        }
        CompletableFuture<?> all = Tasks.all(lossesOf(replica, DamagedRange::isUnrecordedLoss)
                .map(loss -> ledger.apply(RepairLoop.describe(replica, loss.range(), ""))
                        .thenCompose(entry -> replica.advanceLoss(loss.range(), State.RECORDED))
                        .toCompletableFuture())
                .toList());
        recording.add(replica);
        all.whenComplete((done, failure) -> {
            recording.remove(replica);
            if (failure != null) {
                // The check reports the range meanwhile.
                LOG.debug("A loss in {} is not in the ledger yet: {}", replica, Causes.rootMessage(failure));
            }
        });
    }

    /** Lists the ranges before it asks the ledger, because an earlier answer would lack a new entry, like an acknowledged one. */
    void acceptAcknowledged(List<Replica> damaged) {
        List<Loss> recorded = damaged.stream()
                .flatMap(replica -> lossesOf(replica, range -> range.state() == State.RECORDED))
                .toList();
        if (recorded.isEmpty() || !accepting.isDone()) {
            return;
        }
        // An exception must not reach the repair thread, whose schedule it would end.
        accepting = accepting
                .thenCompose(previous -> unacknowledged.get())
                .thenCompose(open -> Tasks.all(recorded.stream()
                        .filter(loss -> !open.contains(loss.replica().topicId()))
                        .map(loss -> loss.replica()
                                .advanceLoss(loss.range(), State.ACCEPTED)
                                .toCompletableFuture())
                        .toList()))
                .exceptionally(failure -> {
                    // The check reports a ledger that cannot be read.
                    LOG.debug("The acknowledged losses are not known: {}", Causes.rootMessage(failure));
                    return null;
                });
    }

    private static Stream<Loss> lossesOf(Replica replica, Predicate<DamagedRange> which) {
        return replica.view().damage().stream().filter(which).map(range -> new Loss(replica, range));
    }
}
