package io.kagami.mirror.status;

import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.FailoverLoss;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Derives a topic's {@link FailoverLoss} from its receipt, or from its partitions before a failover. */
public final class FailoverLosses {

    private FailoverLosses() {}

    public static FailoverLoss of(Receipt receipt) {
        return receipt.partitions().stream()
                .map(part -> FailoverLoss.ofReceipt(
                        receipt.stoppedAtMs(),
                        receipt.drained(),
                        part.recordsBehind(),
                        part.truncatedOffsets(),
                        part.sourceSilent(),
                        part.sourceEndAgeMs(),
                        part.msBehind(),
                        part.aborted().size()))
                .reduce(FailoverLoss::plus)
                .orElse(FailoverLoss.UNKNOWN);
    }

    public static FailoverLoss of(
            List<PartitionStatus> parts, Function<MirrorPartition, Optional<CopyBack>> pending, long nowMs) {
        return parts.stream()
                .map(part -> of(part, pending.apply(part.id()), nowMs))
                .reduce(FailoverLoss::plus)
                .orElse(FailoverLoss.UNKNOWN);
    }

    private static FailoverLoss of(PartitionStatus part, Optional<CopyBack> copy, long nowMs) {
        FetchStatus fetch = part.fetch();
        SourceEnd end = fetch.sourceEnd();
        long completeAtMs = part.lastCompleteAtMs();
        long written = Math.max(end.offset(), copy.map(CopyBack::endOffset).orElse(-1L));
        long restorable = copy.map(CopyBack::restorableOffset).orElse(-1L);
        return new FailoverLoss(
                -1,
                false,
                fetch.mirroredEnd() < 0 ? 0 : Math.max(0, written - Math.max(restorable, fetch.mirroredEnd())),
                fetch.lag() >= 0 && nowMs - end.measuredAtMs() <= FailoverLoss.CURRENT_MS,
                completeAtMs < 0 ? -1 : Math.max(0, nowMs - completeAtMs),
                0);
    }
}
