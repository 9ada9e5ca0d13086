package io.kagami.mirror.peer;

import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.KeySurvey;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PushStatus;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** The requests that the leader of a writable partition serves, for a push or about the source's tail. */
public interface PushCalls {
    /**
     * The target's side of a partition that is to be pushed.
     *
     * @param canFill whether the principal may delete the records that advance an empty log, or may write no markers in their place
     * @param retention if it is not empty, an empty target gets only the records that it retains with these configs
     * @param sweeps whether the target's cleaner can remove fillers
     */
    record Target(
            Uuid topicId,
            TargetLog log,
            boolean compacted,
            boolean canFill,
            Map<String, String> retention,
            boolean sweeps) {
        public Target {
            retention = Objects.requireNonNullElse(retention, Map.of());
        }

        public Target(Uuid topicId, TargetLog log, boolean compacted, boolean canFill) {
            this(topicId, log, compacted, canFill, Map.of(), false);
        }

        public Target filling(boolean fills) {
            return new Target(topicId, log, compacted, fills, retention, sweeps);
        }

        /** As if the log ended at the offset. */
        public Target below(long offset) {
            return new Target(
                    topicId,
                    new TargetLog(log.leader(), log.startOffset(), offset, offset, offset, log.producers()),
                    compacted,
                    canFill,
                    retention,
                    sweeps);
        }
    }

    /**
     * @param start the progress that a push would begin with
     * @param obstacle why the target's log cannot be continued, or null
     * @param lacksHistory whether the target has deleted mirrored records that have expired here
     */
    record Survey(PushProgress start, PushCost cost, Notice obstacle, boolean lacksHistory) {}

    /** @param commonOffset as far as the step shows, both logs are equal below it; 0 from a format 7 node */
    record SalvageStep(long nextOffset, long records, long commonOffset) {
        public SalvageStep then(SalvageStep next) {
            return new SalvageStep(next.nextOffset, records + next.records, Math.min(commonOffset, next.commonOffset));
        }
    }

    /**
     * The offsets [fromOffset, toOffset) of a stopped partition's source.
     *
     * @param commonOffset below it, this cluster lacks only the transactions that the stop has aborted
     */
    record TailRange(
            long stopId,
            Uuid sourceTopicId,
            long commonOffset,
            List<Receipt.AbortedTransaction> aborted,
            long fromOffset,
            long toOffset) {
        private static final int MARKS_PER_STOP = 1 << 20;

        public TailRange between(long from, long to) {
            return new TailRange(stopId, sourceTopicId, commonOffset, aborted, from, to);
        }

        /** The ledger entries of earlier stops have lower marks. */
        public static long firstMark(long stopId) {
            return stopId * MARKS_PER_STOP;
        }

        /** @param hash of a file's last batch, because the source can use an offset twice */
        public static long mark(long stopId, int hash) {
            return firstMark(stopId) + Math.floorMod(hash, MARKS_PER_STOP);
        }
    }

    /** @param lastHash of the source's batch that precedes {@code nextOffset}, or 0 if the step has not read one */
    record TailStep(long nextOffset, long records, int lastHash) {}

    /** Saves the first committed records of the range that this cluster lacks, with a ledger entry. */
    CompletionStage<TailStep> salvageTail(MirrorPartition partition, TailRange range);

    /** What becomes of the committed transactions in a tail. */
    enum Transactions {
        APPEND,
        SKIP,
        /** The step ends before the first. */
        STOP
    }

    /**
     * @param sourcePartition differs from the appended one only if the source's topic was recreated
     * @param scanOffset the log has all that earlier attempts have appended of the range from here on; -1 only asks for that offset
     * @param dryRun whether it only counts
     * @param placement selects the records that belong into the appended partition; null for all. It requires format version 11.
     */
    record Append(
            TailRange range,
            int sourcePartition,
            long scanOffset,
            Transactions transactions,
            boolean dryRun,
            KeyPlacement placement) {}

    /**
     * @param lastHash as in {@link TailStep}
     * @param transactional the records of transactions, whether they were appended or not
     */
    record AppendStep(long nextOffset, long scanOffset, int lastHash, long records, long transactional) {}

    /** Appends the first committed records of the range, each once. */
    CompletionStage<AppendStep> appendTail(MirrorPartition partition, Append append);

    record NewKeyStep(long nextOffset, List<KeySurvey.NewKey> keys) {}

    /** Reads the first keys of the range on the source. Requires format version 11, as does the next. */
    CompletionStage<NewKeyStep> newKeys(String topic, int sourcePartition, TailRange range, int oldPartitions);

    record OldKeyStep(long nextOffset, boolean ended, KeySurvey.OldKeys keys) {}

    /** Reads the next keys of one partition of the old topic from a log of this cluster, which may be mirrored or kept. */
    CompletionStage<OldKeyStep> oldKeys(
            MirrorPartition log, int partition, int partitions, long fromOffset, List<Long> wanted);

    /** What the push of a mirrored log into a new topic would cost. The other parameters are those of a {@link Target}. */
    CompletionStage<PushCost> estimate(MirrorPartition partition, Map<String, String> retention, boolean sweeps);

    /**
     * @param gaps whether the log has offsets that no batch has, and that would become markers
     * @param sizeInBytes of the log on this cluster
     * @param recordBytes the largest record takes at least so many
     */
    record Outlook(Traces traces, boolean gaps, long sizeInBytes, long recordBytes) {
        public static final Outlook EMPTY = new Outlook(Traces.NONE, false, 0, 0);
    }

    /**
     * What a push from this offset would leave on the target. A buffer knows only the start of its source's log. Requires format version 11.
     *
     * @param retention as in a {@link Target}
     * @param compactionLagMs the topic's {@code min.compaction.lag.ms}, or -1 if the push writes no fillers
     */
    CompletionStage<Outlook> outlook(
            MirrorPartition partition, long fromOffset, Map<String, String> retention, long compactionLagMs);

    /** @param offset the range's common offset, unless records below it differ or records above it are equal */
    record TailStart(long offset) {}

    /** Searches the range for the offset from which the logs differ, and changes nothing. */
    CompletionStage<TailStart> locateTail(MirrorPartition partition, TailRange range);

    /** @param value 0 if no batch ends at the offset */
    record BatchHash(int value) {}

    /** Hashes the source's batch whose last offset this is. */
    CompletionStage<BatchHash> hashBatch(MirrorPartition partition, Uuid sourceTopicId, long lastOffset);

    /** Compares the ends of both logs, and changes nothing. */
    CompletionStage<Survey> survey(MirrorPartition partition, Target target);

    /** @param difference the first, or null */
    record HistoryStep(long nextOffset, Notice difference) {}

    /** Compares the next of the records that both logs have had, and accepts no gap on the target. */
    CompletionStage<HistoryStep> compareHistory(MirrorPartition partition, Target target, long fromOffset);

    /** Saves the next of the target's records that this cluster lacks, with a ledger entry. */
    CompletionStage<SalvageStep> salvage(MirrorPartition partition, Target target, long fromOffset);

    /** @param backedUp the records of the saved tail, which {@code salvaged} does not count */
    record BackupStep(SalvageStep salvaged, long backedUp) {
        public static BackupStep of(SalvageStep salvaged) {
            return new BackupStep(salvaged, 0);
        }

        public BackupStep then(BackupStep next) {
            return new BackupStep(salvaged.then(next.salvaged), backedUp + next.backedUp);
        }
    }

    /** As {@link #salvage}, but the records of the saved tail go to backup files. */
    CompletionStage<BackupStep> salvageWithBackup(
            MirrorPartition partition, Target target, long fromOffset, TailRange saved);

    /**
     * Omits the partitions that the node does not lead.
     *
     * @param compare makes the partitions compare their pushed records during the next seconds
     */
    CompletionStage<List<PushStatus>> statuses(List<String> topics, boolean compare);

    CompletionStage<VerifyMirrorRecordsResponse> verify(
            MirrorPartition partition, long fromOffset, long toOffset, int bytes);

    /** Stores the position from which a partition that was handed over is mirrored again. */
    CompletionStage<KeptPrefix> prepareStandby(MirrorPartition partition);
}
