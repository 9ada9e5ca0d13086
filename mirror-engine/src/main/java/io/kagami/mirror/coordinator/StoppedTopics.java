package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Receipt;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.Findings;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reports stopped topics that a drill may have left behind. Used on the mirror's loop only. */
final class StoppedTopics {
    private StoppedTopics() {}

    /** A topic has been migrated, and is omitted, if {@code topics.exclude} matches it or the source mirrors it back. */
    static List<LocalTopic> among(TopicSelection selection, MirrorContext mirror, SourceCluster source) {
        return selection.topics().stream()
                .filter(topic -> topic.role().isStopped()
                        && mirror.config().exclude().excludedBy(topic.name()) == null
                        && !source.mirrors().isOwnCopy(topic.name()))
                .toList();
    }

    /** Records that the receipt already counts as lost are no growth. */
    static List<MirrorFinding> findings(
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
