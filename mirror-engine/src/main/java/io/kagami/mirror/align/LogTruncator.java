package io.kagami.mirror.align;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.LedgerEntry;
import io.kagami.mirror.core.LedgerEntry.Kind;
import io.kagami.mirror.core.Salvaged;
import io.kagami.mirror.ports.LocalPartitions.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes local records: groups that are beyond go back first, the bytes are salvaged, the ledger says it, where old mirrors ended is
 * forgotten as far as it is beyond, and only then the log is cut, once. Every step may be run again after a crash: the ledger takes an entry once, and the salvage file has the same name. Loop only.
 */
final class LogTruncator {
    private static final Logger LOG = LoggerFactory.getLogger(LogTruncator.class);
    private static final long REPLICA_WAIT_MS = 200;
    private static final long EPOCH_RETRY_MS = 200;

    private final MirrorContext mirror;

    /**
     * What is to be done.
     *
     * @param cut nothing local remains at or above it; of a restart the local start
     * @param restartAt where the log begins anew, empty; -1 when it is cut only
     * @param firstLost of the ledger entry
     * @param lastLost of the ledger entry
     * @param mark of the ledger entry
     * @param rewindTo committed offsets above go back to it; -1 for none
     * @param why a sentence for the ledger
     * @param allReplicas wait for those that are out of sync as well
     */
    record Plan(
            Kind kind,
            long cut,
            long restartAt,
            long firstLost,
            long lastLost,
            long mark,
            long rewindTo,
            String why,
            boolean allReplicas) {}

    LogTruncator(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** One of the consumers runs, unless {@code current} says that nobody wants it any more. */
    void run(PartitionAlignment part, Plan plan, BooleanSupplier current, Runnable done, Consumer<Throwable> failed) {
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            failed.accept(new IllegalStateException("the destination log is not open"));
            return;
        }
        Position at = local.get();
        CompletionStage<LedgerEntry> before = rewind(part, plan)
                .thenCompose(groups -> salvage(part, plan, at))
                .thenCompose(salvaged -> mirror.ledger().add(entry(part, plan, at, salvaged)));
        mirror.onLoop(
                before,
                entry -> {
                    Runnable calledOff = () -> takeBack(plan, at, entry);
                    if (current.getAsBoolean()) {
                        lower(part, plan, current, () -> cut(part, plan, current, done, failed), calledOff, failed);
                    } else {
                        calledOff.run();
                    }
                },
                failure -> {
                    if (current.getAsBoolean()) {
                        failed.accept(failure);
                    }
                });
    }

    /** What the source deleted is lost whether anything is cut here or not, and a repeat may come after the cut was made. */
    private void takeBack(Plan plan, Position at, LedgerEntry entry) {
        if (plan.kind() != Kind.RETENTION_GAP && cuts(plan, at)) {
            mirror.ledger().takeBack(entry, mirror.executor().nowMs()).whenComplete((nothing, failure) -> {
                if (failure != null) {
                    LOG.atWarn()
                            .addKeyValue("entry", entry)
                            .setCause(failure)
                            .log("Failed to correct a loss ledger entry for a truncation that did not happen");
                }
            });
        }
    }

    private static boolean cuts(Plan plan, Position at) {
        return Math.max(at.startOffset(), plan.cut()) < at.endOffset();
    }

    /** A stop that comes now waits for it: the position that it stores is its own. */
    private void lower(
            PartitionAlignment part,
            Plan plan,
            BooleanSupplier current,
            Runnable done,
            Runnable calledOff,
            Consumer<Throwable> failed) {
        change(
                part,
                mirror.journal().lowerPositions(part.id().topicId(), part.id().partition(), plan.cut()),
                current,
                lowered -> (current.getAsBoolean() ? done : calledOff).run(),
                failure -> {
                    if (current.getAsBoolean()) {
                        failed.accept(failure);
                    }
                });
    }

    private void cut(
            PartitionAlignment part, Plan plan, BooleanSupplier current, Runnable done, Consumer<Throwable> failed) {
        part.onTruncation();
        CompletionStage<Position> cut = plan.restartAt() >= 0
                ? mirror.local().restartAt(part.id(), plan.restartAt())
                : mirror.local().truncateTo(part.id(), plan.cut());
        change(
                part,
                cut,
                current,
                at -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", part.id().topic())
                            .addKeyValue("partition", part.id().partition())
                            .addKeyValue("kind", plan.kind())
                            .addKeyValue("end", at.endOffset())
                            .log("Removed records from the destination log; see the loss ledger for details");
                    awaitReplicas(part, plan.allReplicas(), current, done);
                },
                failure -> {
                    if (current.getAsBoolean()) {
                        failed.accept(failure);
                    }
                });
    }

    /** The log is being changed: whoever waits until the mirror leaves it alone waits for this as for an append. */
    <T> void change(
            PartitionAlignment part,
            CompletionStage<T> change,
            BooleanSupplier current,
            Consumer<T> done,
            Consumer<Throwable> failed) {
        part.fetch().beginWrite();
        mirror.onLoop(
                change,
                at -> {
                    changed(part, current);
                    done.accept(at);
                },
                failure -> {
                    changed(part, current);
                    failed.accept(failure);
                });
    }

    private void changed(PartitionAlignment part, BooleanSupplier current) {
        part.fetch().endWrite();
        if (!part.fetch().isWriting() && !current.getAsBoolean()) {
            part.owner().writesFinished();
            part.owner().resumeFetching();
        }
    }

    /**
     * Completes a truncation: raises the leader epoch, then runs {@code done} when the replicas have the leader's end offset. Every alignment
     * ends here too, because a crash or a pause may have interrupted an earlier truncation. The partition's note says what is awaited.
     */
    void awaitReplicas(PartitionAlignment part, boolean all, BooleanSupplier current, Runnable done) {
        if (!current.getAsBoolean()) {
            return;
        }
        if (!part.isEpochRaised() && wasTruncated(part)) {
            raiseEpoch(part, current, () -> awaitReplicas(part, all, current, done));
            return;
        }
        List<Integer> apart = mirror.local().replicasApart(part.id(), all);
        if (apart.isEmpty()) {
            part.owner().note(null);
            done.run();
            return;
        }
        part.owner()
                .note("waiting until " + (all ? "all assigned" : "the in-sync")
                        + " replicas match the leader's log end offset; still waiting for broker "
                        + apart.stream().map(String::valueOf).collect(Collectors.joining(", "))
                        + (all ? " (if a broker is permanently lost, remove its replica from the partition)" : ""));
        mirror.executor().after(REPLICA_WAIT_MS, () -> awaitReplicas(part, all, current, done));
    }

    /** The journal records a truncation before it happens, so this survives a crash. */
    private boolean wasTruncated(PartitionAlignment part) {
        return !mirror.journal()
                .cuts(part.id().topicId(), part.id().partition())
                .all()
                .isEmpty();
    }

    /**
     * Makes consumers validate their position (KIP-320). This must follow the truncation, or they would validate against the old log.
     *
     * @param next runs after the attempt, with a delay if it failed
     */
    private void raiseEpoch(PartitionAlignment part, BooleanSupplier current, Runnable next) {
        Consumer<String> retry = reason -> {
            if (current.getAsBoolean()) {
                part.owner().note("bumping the leader epoch after a truncation failed and is being retried: " + reason);
                mirror.executor().after(EPOCH_RETRY_MS, next);
            }
        };
        Optional<Position> at = mirror.local().position(part.id());
        if (at.isEmpty()) {
            retry.accept("the destination log is offline; see the server log");
            return;
        }
        change(
                part,
                mirror.local()
                        .raiseLeaderEpoch(part.id(), Math.addExact(at.get().leaderEpoch(), 1)),
                current,
                raised -> {
                    part.onEpochRaised();
                    next.run();
                },
                failure -> retry.accept(Texts.reason(failure)));
    }

    private CompletionStage<Void> rewind(PartitionAlignment part, Plan plan) {
        if (plan.rewindTo() < 0) {
            return CompletableFuture.completedFuture(null);
        }
        String topic = part.id().topic();
        int partition = part.id().partition();
        long to = plan.rewindTo();
        return mirror.groups()
                .committed(topic, partition)
                .thenCompose(all -> {
                    List<CompletableFuture<LedgerEntry>> entries = new ArrayList<>();
                    all.forEach((group, committed) -> {
                        if (committed.offset() > to) {
                            LedgerEntry entry = rewound(part, plan, group, committed.offset());
                            entries.add(mirror.ledger().add(entry).toCompletableFuture());
                        }
                    });
                    return CompletableFuture.allOf(entries.toArray(CompletableFuture<?>[]::new));
                })
                .thenCompose(written -> mirror.groups().rewind(topic, partition, to, -1))
                .thenAccept(rewound -> {});
    }

    /** The mark holds the group as well: several may be at the same offset. */
    private LedgerEntry rewound(PartitionAlignment part, Plan plan, String group, long from) {
        long mark = (plan.mark() << 32) ^ (group.hashCode() & 0xffff_ffffL);
        return new LedgerEntry(
                mirror.executor().nowMs(),
                mirror.name(),
                part.id().topic(),
                part.id().topicId(),
                part.id().partition(),
                Kind.GROUP_REWOUND,
                plan.rewindTo(),
                from - 1,
                mark,
                -1,
                "group " + group + " had committed " + from + " and was reset to " + plan.rewindTo(),
                null);
    }

    private CompletionStage<Optional<Salvaged>> salvage(PartitionAlignment part, Plan plan, Position at) {
        long from = Math.max(at.startOffset(), plan.cut());
        return mirror.config().salvage() && from < at.endOffset()
                ? mirror.local().salvage(part.id(), from, at.endOffset())
                : CompletableFuture.completedFuture(Optional.empty());
    }

    private LedgerEntry entry(PartitionAlignment part, Plan plan, Position at, Optional<Salvaged> salvaged) {
        String kept = !cuts(plan, at) || salvaged.isPresent()
                ? ""
                : mirror.config().salvage() ? "; nothing to salvage" : "; not salvaged";
        return new LedgerEntry(
                mirror.executor().nowMs(),
                mirror.name(),
                part.id().topic(),
                part.id().topicId(),
                part.id().partition(),
                plan.kind(),
                plan.firstLost(),
                plan.lastLost(),
                plan.mark(),
                // what is salvaged at a gap lies before it; nobody knows how much the gap itself took
                plan.kind() == Kind.RETENTION_GAP
                        ? -1
                        : salvaged.map(Salvaged::bytes).orElse(-1L),
                plan.why() + kept,
                salvaged.orElse(null));
    }
}
