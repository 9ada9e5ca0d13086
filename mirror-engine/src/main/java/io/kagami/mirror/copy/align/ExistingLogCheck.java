package io.kagami.mirror.copy.align;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.align.DivergenceFinder.Found;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.TruncationPreview;
import io.kagami.mirror.status.TruncationPreview.Identity;
import io.kagami.mirror.status.TruncationPreview.Range;
import io.kagami.mirror.status.TruncationPreview.RecopyReason;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/** Compares the logs of an existing topic with the source's, once, without changing them. Used on the mirror's loop only. */
final class ExistingLogCheck {
    private final LeaderContext mirror;
    private final SourceCluster source;
    private final DivergenceFinder divergence;
    private final RecopyCheck recopyCheck;
    private final LeaderCalls.Topic topic;
    private final Set<Flag> permits;
    private final Consumer<TruncationPreview> done;
    private final List<String> problems = new ArrayList<>();
    private final List<Range> diverged = new ArrayList<>();
    private final List<Range> unrelated = new ArrayList<>();
    private final List<Range> permitted = new ArrayList<>();
    private final List<TruncationPreview.Recopy> recopies = new ArrayList<>();
    private Identity identity = Identity.NO_RECORDS;
    private int open;

    ExistingLogCheck(
            LeaderContext mirror,
            SourceCluster source,
            DivergenceFinder divergence,
            RecopyCheck recopyCheck,
            LeaderCalls.Topic topic,
            Set<Flag> permits,
            Consumer<TruncationPreview> done) {
        this.mirror = mirror;
        this.source = source;
        this.divergence = divergence;
        this.recopyCheck = recopyCheck;
        this.topic = topic;
        this.permits = permits;
        this.done = done;
    }

    void check(List<Integer> partitions, List<KnownCommon.Memory> sourceMemory) {
        open = partitions.size();
        for (int p : partitions) {
            MirrorPartition id = new MirrorPartition(mirror.name(), topic.name(), topic.topicId(), p);
            Position at = mirror.local().position(id).orElseThrow(() -> PartitionLeaders.notOpen(id));
            if (at.endOffset() == 0 || (at.isEmpty() && !restores())) {
                finishedOne();
            } else {
                check(id, at, bound(mirror, source, id, sourceMemory.get(p)));
            }
        }
    }

    /** The position up to which the logs are known to be equal, from the stops and truncations that both clusters have recorded. */
    static Optional<LastPosition> bound(
            LeaderContext mirror, SourceCluster source, MirrorPartition id, KnownCommon.Memory sourceMemory) {
        return KnownCommon.of(mirror.journal().memory(source.pinned(), id.topicId(), id.partition()), sourceMemory);
    }

    private void check(MirrorPartition id, Position at, Optional<LastPosition> bound) {
        if (bound.isEmpty()) {
            identity = identity.and(Identity.UNKNOWN);
            if (restores() || permits.contains(Permit.FROM_SCRATCH)) {
                permitted.add(new Range(id.partition(), at.startOffset(), at.endOffset(), ""));
                finishedOne();
            } else {
                addRange(unrelated, id, at, at.startOffset(), "");
            }
            return;
        }
        divergence.find(id, at, bound.get().endOffset(), found -> {
            if (found instanceof Found.Point point) {
                checkRecopy(new RecopyCheck.Log(id, topic.sourceTopicId(), at, point, bound.get()));
                checkIdentity(id, bound.get(), point);
                if (point.sourceStart() > at.endOffset()) {
                    recopyCheck.keepsDeleted(
                            id.topic(),
                            keeps -> checkTail(id, at, point, bound.get(), !keeps),
                            problem -> fail(id, problem));
                } else {
                    checkTail(id, at, point, bound.get(), false);
                }
            } else if (found instanceof Found.Unavailable no) {
                fail(id, "the request to the source failed: " + no.text());
            } else {
                fail(id, ((Found.Refused) found).text());
            }
        });
    }

    private void fail(MirrorPartition id, String problem) {
        problems.add("partition " + id.partition() + ": " + problem);
        finishedOne();
    }

    /** @param emptied whether a retention gap empties the log */
    private void checkTail(MirrorPartition id, Position at, Found.Point point, LastPosition bound, boolean emptied) {
        // A truncation also takes the compaction gap below it, which a restore copies again.
        Extent taken =
                TruncationPlanner.takenToResume(mirror, id, at, restores() ? point.common() : point.end(), emptied);
        if (!taken.isEmpty() && !permits.contains(Permit.TRUNCATE_LOCAL)) {
            onlyMarks(mirror, id, at, point, bound, only -> {
                if (only && !emptied) {
                    finishedOne();
                } else {
                    addDivergedRange(id, at, taken.startOffset(), bound);
                }
            });
            return;
        }
        if (!taken.isEmpty()) {
            permitted.add(new Range(id.partition(), taken.startOffset(), taken.endOffset(), ""));
        }
        finishedOne();
    }

    /**
     * Checks whether only a stop's control records follow the last mirrored offset. Truncating those needs no permit. The result is false if the log cannot
     * be read.
     */
    static void onlyMarks(
            LeaderContext mirror,
            MirrorPartition id,
            Position at,
            Found.Point point,
            LastPosition bound,
            Consumer<Boolean> then) {
        if (point.common() != bound.endOffset() || point.common() < at.startOffset()) {
            then.accept(false);
            return;
        }
        mirror.onLoop(
                mirror.local().stopMarks(id, point.common()),
                marks -> then.accept(marks.endOffset() == at.endOffset()),
                failure -> then.accept(false));
    }

    private boolean restores() {
        return permits.contains(Mark.RESTORE);
    }

    private void checkIdentity(MirrorPartition id, LastPosition stop, Found.Point point) {
        if (topic.mirror() == null || !Uuid.ZERO_UUID.equals(topic.sourceTopicId()) || stop.endOffset() == 0) {
            return;
        }
        open++;
        divergence.identify(
                id,
                stop.endOffset(),
                point.sourceStart(),
                found -> {
                    identity = identity.and(found);
                    finishedOne();
                },
                problem -> fail(id, problem));
    }

    /** A topic that was never mirrored here has no failover to undo. */
    private void checkRecopy(RecopyCheck.Log log) {
        boolean startsOver = log.common().end() <= RecopyCheck.firstOffset(mirror, log.id(), log.common());
        if (topic.mirror() == null || (startsOver && !restores())) {
            return;
        }
        if (restores()) {
            checkReplacedValues(log);
            checkLostRecords(log);
        }
        open++;
        recopyCheck.run(
                log,
                restores(),
                reason -> reason.ifPresentOrElse(why -> addRecopy(log, why), this::finishedOne),
                problem -> fail(log.id(), problem));
    }

    /** A mistake that follows the failover has had no hold, so compaction may have replaced values that no recopy can return. */
    private void checkReplacedValues(RecopyCheck.Log log) {
        long common = log.common().common();
        long deletedEnd = Math.min(log.common().sourceStart(), common);
        if (deletedEnd <= log.at().startOffset()
                || mirror.local()
                        .log(log.id())
                        .filter(local -> local.view().replacedTo() > common)
                        .isEmpty()) {
            return;
        }
        open++;
        recopyCheck.keepsDeleted(
                log.id().topic(),
                keeps -> {
                    if (keeps
                            || !mirror.destinationConfigs(mirror.cluster()
                                            .configs()
                                            .overrides(log.id().topic()))
                                    .value("cleanup.policy")
                                    .contains("delete")) {
                        recopies.add(new TruncationPreview.Recopy(
                                log.id().partition(),
                                RecopyReason.REPLACED,
                                log.at().startOffset(),
                                deletedEnd));
                    }
                    finishedOne();
                },
                problem -> fail(log.id(), problem));
    }

    private void checkLostRecords(RecopyCheck.Log log) {
        open++;
        recopyCheck.findLost(
                log,
                lost -> {
                    lost.ifPresent(recopies::add);
                    finishedOne();
                },
                problem -> fail(log.id(), problem));
    }

    private void addRecopy(RecopyCheck.Log log, RecopyReason reason) {
        TruncationPreview.Recopy range = recopyCheck.range(log, reason);
        if (!restores()) {
            recopies.add(range);
            finishedOne();
            return;
        }
        recopyCheck.keptOffset(
                log,
                kept -> {
                    if (kept < log.common().common()) {
                        recopies.add(range);
                    } else {
                        recopies.add(new TruncationPreview.Recopy(
                                range.partition(), RecopyReason.HELD, range.from(), range.end()));
                    }
                    finishedOne();
                },
                problem -> fail(log.id(), problem));
    }

    private void addDivergedRange(MirrorPartition id, Position at, long from, LastPosition bound) {
        String last = ", last mirrored position " + bound.endOffset() + " at the failover of "
                + Instant.ofEpochMilli(bound.stoppedAtMs());
        addRange(restores() ? permitted : diverged, id, at, from, restores() ? "" : last);
    }

    /** Adds the range from {@code from} to the log end, with its timestamps if they are available. */
    private void addRange(List<Range> kind, MirrorPartition id, Position at, long from, String more) {
        mirror.onLoop(
                mirror.local().times(id, from),
                found -> {
                    String times = found.map(t -> ", written from " + Instant.ofEpochMilli(t.firstMs()) + " to "
                                    + Instant.ofEpochMilli(t.lastMs()))
                            .orElse("");
                    kind.add(new Range(id.partition(), from, at.endOffset(), times + more));
                    finishedOne();
                },
                failure -> {
                    String why = " (" + Texts.reason(failure) + ")";
                    kind.add(new Range(id.partition(), from, at.endOffset(), why + more));
                    finishedOne();
                });
    }

    private void finishedOne() {
        if (--open == 0) {
            done.accept(new TruncationPreview(problems, diverged, unrelated, permitted, recopies, identity));
        }
    }
}
