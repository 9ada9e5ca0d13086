package io.kagami.mirror.coordinator.stop;

import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.status.Findings;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reports stopped topics that a drill may have left behind. Used on the mirror's loop only. */
public final class StoppedTopics {
    private StoppedTopics() {}

    /** Records that the receipt already counts as lost are no growth. */
    public static List<MirrorFinding> findings(
            List<LocalTopic> topics, Receipts receipts, Map<String, SourceGrowth.Growth> growths) {
        Findings errors = new Findings();
        Findings warnings = new Findings();
        for (LocalTopic topic : topics) {
            Receipt receipt = receipts.of(topic);
            SourceGrowth.Growth growth = receipt == null ? null : growths.get(topic.name());
            if (growth != null && growth.offsets() > knownLoss(receipt)) {
                errors.add(StatusCode.STOPPED_SOURCE_GROWS.of(), topic.name() + " (" + growth.offsets() + " behind)");
            } else if (growth == null || growth.unknown() != null) {
                warnings.add(StatusCode.STOPPED_NOT_COMPARED.of(), topic.name());
            } else {
                warnings.add(StatusCode.TOPICS_STOPPED.of(), topic.name());
            }
        }
        List<MirrorFinding> findings = new ArrayList<>(errors.as(Severity.ERROR, FindingKind.STOPPED));
        findings.addAll(warnings.as(Severity.WARNING, FindingKind.STOPPED));
        return findings;
    }

    private static long knownLoss(Receipt receipt) {
        return receipt.partitions().stream()
                .mapToLong(partition -> Math.max(0, partition.recordsBehind()))
                .sum();
    }
}
