package io.kagami.cli.verify;

import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** How far one partition has been compared, and what was found. It does no I/O. */
final class PartitionProgress {
    /** Bounds how much of the source is read beyond the range. */
    private static final int LOOKAHEAD_CHUNKS_MAX = 64;

    private final VerifyRange range;
    private final VerifyScope scope;
    private final boolean pushed;
    private final long from;
    private final long to;
    private final List<ReplicaFinding> replicas = new ArrayList<>();
    private long next;
    private long deletedOffsets;
    private long bytes;
    private long compactedBatches;
    private boolean anyReplicaLeft = true;
    private String failure;
    private List<MissingRecord> missing = List.of();
    private long sourceEnd;
    private int lookaheadChunks;

    PartitionProgress(VerifyRange range, VerifyScope scope, boolean pushed) {
        this.range = range;
        this.scope = scope;
        this.pushed = pushed;
        this.from = Math.max(range.startOffset(), scope.fromOffset());
        this.to = Math.max(from, Math.min(Math.min(range.endOffset(), range.sourceEndOffset()), scope.toOffset()));
        this.next = from;
    }

    VerifyRange range() {
        return range;
    }

    /** If so, the source is the target of the push, and only the leader's visible records are compared. */
    boolean isPushed() {
        return pushed;
    }

    long unpushedOffsets() {
        return pushed ? selected(Math.max(range.startOffset(), range.sourceEndOffset()), range.endOffset()) : 0;
    }

    String name() {
        return range.topic() + "-" + range.partition();
    }

    boolean isDone() {
        return (next >= to && (undecidedRecords() == 0 || lookaheadChunks == LOOKAHEAD_CHUNKS_MAX))
                || !anyReplicaLeft
                || failure != null;
    }

    /** Records that only one side has, and that a record which has not been read yet may have replaced. */
    long undecidedRecords() {
        return next < sourceEnd ? missing.size() : 0;
    }

    VerifyMirrorRecordsRequest request(int maxBytes) {
        boolean lookahead = next >= to;
        return new VerifyMirrorRecordsRequest(
                scope.mirror(),
                range.topic(),
                range.partition(),
                next,
                lookahead ? Long.MAX_VALUE : to,
                maxBytes,
                replicas.stream().map(ReplicaFinding::broker).toList(),
                missing,
                lookahead,
                scope.compacted());
    }

    /** Returns whether the comparison has advanced. */
    boolean accept(VerifyMirrorRecordsResponse response) {
        boolean advanced = response.nextOffset() > next || !response.findings().isEmpty();
        missing = response.missing();
        sourceEnd = Math.max(sourceEnd, response.sourceEndOffset());
        replicas.addAll(response.findings());
        if (next >= to) {
            lookaheadChunks += advanced ? 1 : 0;
            next = response.nextOffset();
            return advanced;
        }
        deletedOffsets += response.firstOffset() - next;
        next = response.nextOffset();
        bytes += response.bytes();
        compactedBatches += response.compactedBatches();
        anyReplicaLeft = response.equalReplicas() > 0;
        return advanced;
    }

    void giveUp(String reason) {
        failure = reason;
    }

    long bytes() {
        return bytes;
    }

    long comparedOffsets() {
        return Math.min(next, to) - from - deletedOffsets;
    }

    /** The size of the selected offsets, estimated from the log's average. */
    double estimatedBytes() {
        return to == from ? 0 : (double) range.sizeBytes() * (to - from) / (range.endOffset() - range.startOffset());
    }

    double fractionDone() {
        return isDone() || next >= to ? 1 : (double) (next - from) / (to - from);
    }

    long deletedOffsets() {
        return deletedOffsets;
    }

    long compactedBatches() {
        return compactedBatches;
    }

    /** Selected offsets that the source has below the destination's log start. */
    long offsetsBeforeStart() {
        return range.sourceStartOffset() < 0 ? 0 : selected(range.sourceStartOffset(), range.startOffset());
    }

    /** Selected offsets that the source has above the mirrored ones. */
    long unmirroredOffsets() {
        return pushed ? 0 : selected(range.endOffset(), range.sourceEndOffset());
    }

    private long selected(long start, long end) {
        return Math.max(0, Math.min(end, scope.toOffset()) - Math.max(start, scope.fromOffset()));
    }

    /** The first difference of each replica, lowest offset first. A broker of -1 stands for all replicas. */
    List<ReplicaFinding> findings() {
        List<ReplicaFinding> findings = new ArrayList<>(replicas);
        for (MissingRecord record : undecidedRecords() == 0 ? missing : List.<MissingRecord>of()) {
            if (!record.isSuspect() && findings.stream().noneMatch(found -> found.broker() == record.broker())) {
                findings.add(record.asFinding());
            }
        }
        if (failure != null) {
            findings.add(new ReplicaFinding(-1, false, next, failure));
        }
        if (!pushed && selected(range.sourceEndOffset(), range.endOffset()) > 0) {
            findings.add(new ReplicaFinding(
                    -1,
                    true,
                    Math.max(range.sourceEndOffset(), scope.fromOffset()),
                    "the source's log ends at " + range.sourceEndOffset() + ", but the destination has mirrored up to "
                            + range.endOffset()));
        }
        findings.sort(Comparator.comparingLong(ReplicaFinding::offset));
        return findings;
    }
}
