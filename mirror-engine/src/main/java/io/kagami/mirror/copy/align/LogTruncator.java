package io.kagami.mirror.copy.align;

import static io.kagami.mirror.copy.align.Cancellable.ifCurrent;

import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.copy.FileRules;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.DeletionCheck.Mistake;
import io.kagami.protocol.Printable;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.status.KeptItem.Cause;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates a destination log in this order: rewind groups, salvage the bytes, write the ledger entry, lower stored stop positions, truncate. Each step
 * can be repeated after a crash, because the ledger ignores duplicates and the same batches find the same kept range. Used on the mirror's loop only.
 */
final class LogTruncator {
    private static final Logger LOG = LoggerFactory.getLogger(LogTruncator.class);
    private static final long REPLICA_WAIT_MS = 200;
    private static final long EPOCH_RETRY_MS = 200;

    private final LeaderContext mirror;
    /** Runs that may still retract their ledger entry. The partition's next run waits, because it would share that entry. */
    private final Map<MirrorPartition, CompletableFuture<Void>> undecided = new HashMap<>();

    /**
     * One truncation.
     *
     * @param reported the offsets of the ledger entry: those of the removal and those that it skips or copies again, or else a retention gap
     * @param mark identifies the ledger entry
     * @param rewindTo higher committed offsets are rewound to this one; -1 for no rewind
     * @param why the reason in the ledger entry
     * @param allReplicas whether to wait for out-of-sync replicas too
     * @param mistake gets a ledger entry of its own, with the same salvage file
     * @param readBy for a retention gap, the application that had read its records before it purged them
     * @param salvages false if the source's deletion of the removed records was an ordinary purge, or if only a stop has written them
     */
    record Plan(
            Removal removal,
            Extent reported,
            long mark,
            long rewindTo,
            String why,
            boolean allReplicas,
            Optional<Mistake> mistake,
            Map<String, Long> readBy,
            boolean salvages) {
        Plan(Removal removal, Extent reported, long mark, long rewindTo, String why, boolean allReplicas) {
            this(removal, reported, mark, rewindTo, why, allReplicas, Optional.empty(), Map.of(), true);
        }

        Plan withoutSalvage() {
            return new Plan(removal, reported, mark, rewindTo, why, allReplicas, mistake, readBy, false);
        }

        Kind kind() {
            return switch (removal.reason()) {
                case SOURCE_TRUNCATION -> Kind.TRUNCATED;
                case SOURCE_START -> Kind.RETENTION_GAP;
                case CONSISTENT_FAILOVER -> Kind.BEYOND_CUT;
                case RESUMED_MIRRORING -> Kind.FAILBACK_CUT;
                default -> throw new IllegalStateException("no alignment truncates for " + removal.reason());
            };
        }

        Cause cause() {
            return FileRules.causeOf(List.of(mistake.isPresent() ? Kind.UNREAD_DELETED : kind()));
        }

        /** No stored stop position remains valid above this offset. */
        long validEnd(Position at) {
            return kind() == Kind.RETENTION_GAP ? at.startOffset() : reported.startOffset();
        }
    }

    LogTruncator(LeaderContext mirror) {
        this.mirror = mirror;
    }

    /** Exactly one of the callbacks runs, unless {@code current} has become false. */
    void run(PartitionAlignment part, Plan plan, BooleanSupplier current, Runnable done, Consumer<Throwable> failed) {
        CompletableFuture<Void> decided = new CompletableFuture<>();
        CompletableFuture<Void> earlier = undecided.put(part.id(), decided);
        Runnable onDecided = () -> {
            undecided.remove(part.id(), decided);
            decided.complete(null);
        };
        Runnable record = () -> record(
                part,
                plan,
                current,
                onDecided,
                removal -> truncate(part, plan, removal, current, done, failed),
                failed);
        if (earlier == null) {
            record.run();
        } else {
            earlier.thenRun(() -> (current.getAsBoolean() ? record : onDecided).run());
        }
    }

    /**
     * The steps before the truncation.
     *
     * @param onDecided runs once this run can no longer retract its ledger entry
     */
    private void record(
            PartitionAlignment part,
            Plan plan,
            BooleanSupplier current,
            Runnable onDecided,
            Consumer<Removal> truncate,
            Consumer<Throwable> failed) {
        Consumer<Throwable> abandon = failure -> {
            onDecided.run();
            ifCurrent(current, failed).accept(failure);
        };
        Optional<Position> local = mirror.local().position(part.id());
        if (local.isEmpty()) {
            abandon.accept(new IllegalStateException("the local log is not open"));
            return;
        }
        Position at = local.get();
        int electedEpoch = mirror.leadership().electedEpoch(part.id());
        CompletionStage<LedgerEntry> before = (plan.kind() == Kind.RETENTION_GAP
                        ? CompletableFuture.completedFuture(null)
                        : RelayRewind.before(mirror, part.id(), plan.validEnd(at)))
                .thenCompose(told -> rewind(part, plan))
                .thenCompose(groups -> save(part, plan, at));
        mirror.onLoop(
                before,
                entry -> {
                    // After an election, another leader may have made the same truncation under this entry.
                    Runnable cancelled = () -> {
                        if (electedEpoch == mirror.leadership().electedEpoch(part.id())) {
                            takeBack(plan, at, entry, onDecided);
                        } else {
                            onDecided.run();
                        }
                    };
                    Runnable proceed = () -> {
                        truncate.accept(plan.removal().announcedUpTo(at.endOffset()));
                        onDecided.run();
                    };
                    if (current.getAsBoolean()) {
                        lower(part, plan.validEnd(at), current, proceed, cancelled, abandon);
                    } else {
                        cancelled.run();
                    }
                },
                abandon);
    }

    /** Writes the salvage file and the ledger entries. A mistake needs no second entry if it has left no gap. */
    CompletionStage<LedgerEntry> save(PartitionAlignment part, Plan plan, Position at) {
        return salvage(part, plan, at).thenCompose(salvaged -> {
            LedgerEntry entry = entry(part, plan, at, salvaged);
            if (plan.mistake().isEmpty()) {
                return mirror.ledger().add(entry);
            }
            CompletionStage<LedgerEntry> unread =
                    mirror.ledger().add(plan.mistake().get().entry(entry.timeMs(), salvaged));
            return plan.reported().isEmpty()
                    ? unread
                    : unread.thenCompose(added -> mirror.ledger().add(entry));
        });
    }

    /** Retracts the entry of a cancelled truncation. A retention gap is a loss in any case, and a repeated run may follow a completed truncation. */
    private void takeBack(Plan plan, Position at, LedgerEntry entry, Runnable then) {
        if (plan.kind() == Kind.RETENTION_GAP || !removesRecords(plan, at)) {
            then.run();
            return;
        }
        mirror.onLoop(mirror.ledger().takeBack(entry, mirror.executor().nowMs()), done -> then.run(), failure -> {
            LOG.atWarn()
                    .addKeyValue("entry", entry)
                    .setCause(failure)
                    .log("Failed to correct a loss ledger entry for a truncation that did not happen");
            then.run();
        });
    }

    private static boolean removesRecords(Plan plan, Position at) {
        return !at.extentOf(plan.removal()).isEmpty();
    }

    /** Counts as a write, so that a concurrent stop stores its position afterwards. */
    private void lower(
            PartitionAlignment part,
            long offset,
            BooleanSupplier current,
            Runnable done,
            Runnable cancelled,
            Consumer<Throwable> failed) {
        change(
                part,
                mirror.journal().lowerPositions(part.id().topicId(), part.id().partition(), offset),
                current,
                lowered -> (current.getAsBoolean() ? done : cancelled).run(),
                failed);
    }

    private void truncate(
            PartitionAlignment part,
            Plan plan,
            Removal removal,
            BooleanSupplier current,
            Runnable done,
            Consumer<Throwable> failed) {
        part.onTruncation();
        if (plan.kind() == Kind.FAILBACK_CUT && removal.shape() == Removal.Shape.ALL) {
            // A pause can cancel all that follows the truncation.
            part.fetch().onLogEmptied();
        }
        change(
                part,
                mirror.local().remove(part.id(), removal),
                current,
                at -> {
                    LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", part.id().topic())
                            .addKeyValue("partition", part.id().partition())
                            .addKeyValue("kind", plan.kind())
                            .addKeyValue("end", at.endOffset())
                            .log("Truncated the destination log; see the loss ledger for details");
                    awaitReplicas(part, plan.allReplicas(), current, done);
                },
                ifCurrent(current, failed));
    }

    /** Tracks a change to the log as a write in flight, for which a pause or a stop waits. */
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
    boolean wasTruncated(PartitionAlignment part) {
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
        Consumer<String> retry = ifCurrent(current, reason -> {
            part.owner().note("bumping the leader epoch after a truncation failed and is being retried: " + reason);
            mirror.executor().after(EPOCH_RETRY_MS, next);
        });
        Optional<Position> at = mirror.local().position(part.id());
        if (at.isEmpty()) {
            retry.accept("the local log is offline; see the server log");
            return;
        }
        change(
                part,
                mirror.local()
                        .raiseLeaderEpoch(part.id(), Math.addExact(at.get().leaderEpoch(), 1)),
                current,
                raised -> {
                    part.onEpochRaised();
                    withdrawFindings(part, raised);
                    next.run();
                },
                failure -> retry.accept(Texts.reason(failure)));
    }

    /** Offsets that are copied again no longer differ. Mirroring does not wait for this, and a failure only leaves the findings open. */
    private void withdrawFindings(PartitionAlignment part, Position log) {
        long first =
                Math.max(part.fetch().sourceStart(), mirror.leftOut(part.id()).endOffset());
        long from = log.isEmpty() && log.endOffset() <= first ? 0 : log.endOffset();
        // A restore reports replaced values that the source has deleted, and no copy returns those.
        long lostBelow = mirror.isRestoring(part.id().topic()) ? first : 0;
        mirror.onLoop(
                mirror.ledger()
                        .repaired(
                                part.id().topicId(),
                                part.id().partition(),
                                finding -> finding.firstOffset() >= from
                                        && (finding.kind() != Kind.COPY_SUSPECT || finding.lastOffset() >= lostBelow),
                                "they were truncated, and are copied again"),
                done -> {},
                failure -> LOG.atWarn()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("partition", part.id())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log(
                                "Failed to update the ledger after a truncation; if the check still names the partition, verify it"));
    }

    private CompletionStage<Void> rewind(PartitionAlignment part, Plan plan) {
        if (plan.rewindTo() < 0) {
            return CompletableFuture.completedFuture(null);
        }
        String topic = part.id().topic();
        int partition = part.id().partition();
        long to = plan.rewindTo();
        return mirror.groups()
                .fenceCommits(part.id())
                .thenCompose(fenced -> mirror.groups().committed(topic, partition))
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

    /** The mark includes the group, because several groups can have the same offset. */
    private LedgerEntry rewound(PartitionAlignment part, Plan plan, String group, long from) {
        long mark = (plan.mark() << 32) ^ (group.hashCode() & 0xffff_ffffL);
        return part.id()
                .ledgerEntry(
                        mirror.executor().nowMs(),
                        Kind.GROUP_REWOUND,
                        plan.rewindTo(),
                        from - 1,
                        mark,
                        -1,
                        "group " + Printable.of(group) + " had committed " + from + " and was reset to "
                                + plan.rewindTo(),
                        null);
    }

    private CompletionStage<Optional<Salvaged>> salvage(PartitionAlignment part, Plan plan, Position at) {
        Removal.Extent removed = at.extentOf(plan.removal());
        return mirror.config().salvage() && plan.salvages() && !removed.isEmpty()
                ? mirror.local()
                        .salvage(part.id(), Purpose.of(plan.cause()), removed.startOffset(), removed.endOffset())
                : CompletableFuture.completedFuture(Optional.empty());
    }

    private LedgerEntry entry(PartitionAlignment part, Plan plan, Position at, Optional<Salvaged> salvaged) {
        String kept = !removesRecords(plan, at) || salvaged.isPresent()
                ? ""
                : mirror.config().salvage() ? "; nothing to salvage" : "; not salvaged";
        return part.id()
                .ledgerEntry(
                        mirror.executor().nowMs(),
                        plan.kind(),
                        plan.reported().startOffset(),
                        plan.reported().lastOffset(),
                        plan.mark(),
                        // Salvaged bytes precede a gap; the size of the gap is unknown.
                        plan.kind() == Kind.RETENTION_GAP
                                ? -1
                                : salvaged.map(Salvaged::bytes).orElse(-1L),
                        plan.why() + kept,
                        salvaged.orElse(null))
                .withGroups(plan.readBy());
    }
}
