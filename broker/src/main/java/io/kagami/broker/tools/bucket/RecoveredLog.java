package io.kagami.broker.tools.bucket;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.PointRecovery;
import io.kagami.log.LogPrefix;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.StartDigest;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.GapPadding;
import io.kagami.log.core.ProducerEntry;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.List;

/** Fills a new log with the batches of its head. One thread uses it at a time. */
final class RecoveredLog {
    private final PartitionId id;
    private final PartitionLog log;
    private final BucketHead head;
    private final PartitionImage before;
    private final PointTransactions transactions;
    private boolean begun;
    private boolean afterLoss;
    private LogView downloaded;

    RecoveredLog(
            PartitionId id, PartitionLog log, BucketHead head, PartitionImage before, PointTransactions transactions) {
        this.id = id;
        this.log = log;
        this.head = head;
        this.before = before;
        this.transactions = transactions;
    }

    /** Leaves the first batches in the bucket. */
    void beginAfter(LogPrefix prefix) {
        log.restartAt(prefix, Math.max(head.facts().removedEnd(), head.facts().compactedTo()));
        begun = true;
    }

    void append(ByteBuffer batches) {
        if (!batches.hasRemaining()) {
            return;
        }
        long baseOffset = BatchHeader.baseOffset(batches, batches.position());
        begin(Math.min(baseOffset, head.startOffset()));
        long endOffset = log.view().endOffset();
        if (afterLoss && baseOffset > endOffset) {
            // The lost batches may have aborted the open transactions, which a later marker would otherwise commit.
            List<ProducerEntry> open = log.producers().openEntries().stream()
                    .limit(baseOffset - endOffset)
                    .toList();
            log.appendMirrored(
                    GapPadding.of(endOffset, baseOffset, Math.max(0, log.view().lastEpoch()), open));
        }
        afterLoss = false;
        // The copy need not be clean below compactedTo, so the cleaner starts anew, and the removals stand for both
        // offsets.
        long removedEnd = Math.max(head.facts().removedEnd(), head.facts().compactedTo());
        if (removedEnd > endOffset) {
            log.appendReplicated(Integer.MAX_VALUE, batches, removedEnd);
        } else {
            log.appendBacklog(Integer.MAX_VALUE, batches);
        }
    }

    void onLoss() {
        afterLoss = true;
    }

    private void begin(long offset) {
        if (!begun && offset > 0) {
            log.restartAt(offset);
        }
        begun = true;
    }

    /** Ends the transactions and producers of a writable log, as a failover will for a mirrored one. */
    void finish() {
        begin(head.startOffset());
        if (head.facts().startDigest() >= 0) {
            log.keepDigest(new StartDigest(head.startOffset(), head.facts().startDigest()));
        }
        log.advanceStart(head.startOffset());
        downloaded = log.view();
        if (!before.mirroring().readOnly() && !OwnTopics.isKept(log.name().topic())) {
            int epoch = PointRecovery.leaderEpoch(before);
            log.commitOpen(
                    epoch, open -> downloaded.endOffset() == head.endOffset() && transactions.hasCommitted(id, open));
            log.abortOpen(epoch);
            if (!OwnTopics.contains(log.name().topic())
                    && !log.producers().ids().isEmpty()) {
                log.resetProducers(epoch);
            }
        }
        log.onFilledFromCopy();
        if (log.view().sizeInBytes() > 0) {
            log.force();
        }
    }

    /** Appends one record to a finished log of an internal topic. */
    void write(byte[] key, byte[] value) {
        log.append(
                new BatchBuilder(Codec.NONE)
                        .append(Platform.current().wallClock().millis(), key, value)
                        .build(),
                PointRecovery.leaderEpoch(before));
    }

    /** The position of a group within the downloaded records. */
    GroupPosition clamp(GroupPosition position) {
        return position.below(downloaded.endOffset(), downloaded.lastEpoch());
    }

    LogView view() {
        return log.view();
    }
}
