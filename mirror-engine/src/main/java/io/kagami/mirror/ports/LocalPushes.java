package io.kagami.mirror.ports;

import io.kagami.log.DamagedRange;
import io.kagami.log.LogView;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetMemory;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/** The metadata and the logs of pushed topics. Any thread, nothing blocks. A change completes when it is applied, or fails with a {@link LocalCluster.Refused}. */
public interface LocalPushes {
    record PushedTopic(String name, Uuid topicId, Push push) {
        public List<MirrorPartition> partitions() {
            return IntStream.range(0, push.partitions().size())
                    .mapToObj(number -> new MirrorPartition(push.mirror(), name, topicId, number))
                    .toList();
        }

        public StageChange to(Push.Stage stage) {
            return new StageChange(topicId, push.index(), stage, push.paused(), false);
        }

        /** Reopens the topic if a handover has closed it. */
        public StageChange paused(boolean paused) {
            return new StageChange(
                    topicId,
                    push.index(),
                    push.stage().isReadOnly() ? Push.Stage.PREPARING : push.stage(),
                    paused,
                    false);
        }
    }

    /**
     * @param expectedIndex the {@link Push#index} that the change was decided on
     * @param recovers whether it clears the partitions' failures
     */
    record StageChange(Uuid topicId, long expectedIndex, Push.Stage stage, boolean paused, boolean recovers) {}

    /**
     * What the replicas keep when a topic is mirrored again.
     *
     * @param endOffset 0 empties the logs
     * @param lastEpoch of the batch before that offset
     * @param copyBack null before format version 8, which retains nothing
     */
    record KeptPrefix(long endOffset, int lastEpoch, CopyBack copyBack) {
        public KeptPrefix(long endOffset, int lastEpoch) {
            this(endOffset, lastEpoch, null);
        }

        public KeptPrefix with(CopyBack retained) {
            return new KeptPrefix(endOffset, lastEpoch, retained);
        }
    }

    /** The offsets of a mirrored partition on its source. Each is -1 if this leader does not know it. */
    record SourceRange(long startOffset, long endOffset) {
        public static final SourceRange UNKNOWN = new SourceRange(-1, -1);
    }

    /**
     * The log of a partition that this node leads, at one moment.
     *
     * @param pushableOffset a push sends only what is below, which any failover keeps; 0 while a mirrored log is not following its source
     * @param source unknown unless a mirror other than the pusher has copied the topic
     */
    record LeaderLog(
            LogView view,
            long highWatermark,
            long lastStableOffset,
            int leaderEpoch,
            long pushableOffset,
            SourceRange source) {
        public LeaderLog(LogView view, long highWatermark, long lastStableOffset, int leaderEpoch) {
            this(view, highWatermark, lastStableOffset, leaderEpoch, lastStableOffset, SourceRange.UNKNOWN);
        }

        /** Below this offset, compaction has removed every replaced record. */
        public long compactedOffset() {
            return Math.max(view.compactedTo(), view.removals().endOffset());
        }

        /** Below this offset, the source has deleted the records and this cluster has followed it. Negative if that is unknown. */
        public long deletedOffset() {
            return Math.min(source.startOffset(), view.startOffset());
        }

        /** The first loss at which a consumer that begins at this offset would stop. */
        public Optional<DamagedRange> lossFrom(long offset) {
            return view.damage().stream()
                    .filter(range -> !range.isPending() && !range.isAccepted() && range.endOffset() > offset)
                    .min(Comparator.comparingLong(DamagedRange::affectedOffset));
        }

        /** The log for a push that continues at this offset. It stops at a loss, which the target's consumers would skip unnoticed. */
        public LeaderLog upToLoss(long offset) {
            long limit = lossFrom(offset).map(DamagedRange::affectedOffset).orElse(pushableOffset);
            return new LeaderLog(
                    view, highWatermark, lastStableOffset, leaderEpoch, Math.min(limit, pushableOffset), source);
        }

        /** The log as a push may read it. */
        public LeaderLog pushable() {
            return new LeaderLog(view, highWatermark, pushableOffset, leaderEpoch, pushableOffset, source);
        }
    }

    /** Of any mirror, and also if it is off. */
    Optional<PushedTopic> find(String topic);

    /** The active pushes, ordered by name. It visits all topics. */
    List<PushedTopic> of(String mirror);

    /** Each call of the result names the topics that have or had a push, and have changed since its previous call. */
    Supplier<List<String>> changedTopics();

    /** Replaces the topic's push, whose index the new one must have, or 0 if there is none. */
    CompletionStage<?> start(int term, Uuid topicId, Push push);

    /** Replaces the {@link Push#memory}, also of a topic that is not pushed yet. */
    CompletionStage<?> remember(String mirror, int term, Uuid topicId, TargetMemory memory);

    /** Makes all changes or none. */
    CompletionStage<?> change(String mirror, int term, List<StageChange> changes);

    /** Ends a handover: truncates all replicas, and mirrors the topic from the target. */
    CompletionStage<?> finish(PushedTopic topic, List<KeptPrefix> prefixes);

    /** The current leader may store the next generation, and the owner its own. Completes with false for any other. */
    CompletionStage<Boolean> store(MirrorPartition partition, long pushId, int electedEpoch, PushProgress progress);

    /** Empty unless this node leads the partition, can read it and knows its high watermark. */
    Optional<LeaderLog> log(MirrorPartition partition);

    /** Runs work that reads a disk or decompresses batches. Callers bound the number of tasks. */
    Executor readers();

    /** As {@link #readers}, for work that may wait for the bucket. */
    Executor bucketReaders();

    /** For work that waits for the downloads of this view's records from the offset on. */
    default Executor readers(LogView view, long fromOffset) {
        return view.isLocalFrom(fromOffset) ? readers() : bucketReaders();
    }

    RetainedRecords retained();
}
