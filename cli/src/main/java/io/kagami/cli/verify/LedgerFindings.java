package io.kagami.cli.verify;

import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** What the loss ledger says about the verified partitions. A comparison cannot show that a compacted log has missed a tombstone that the source has since removed. */
final class LedgerFindings {
    private final SortedMap<String, Integer> entriesByKind = new TreeMap<>();

    /** The first offset of each partition's earliest compaction gap. */
    private final Map<TopicPartition, Long> gaps = new LinkedHashMap<>();

    /** Entries must be added oldest first. */
    void add(String topic, int partition, String kind, long firstOffset) {
        entriesByKind.merge(kind, 1, Integer::sum);
        TopicPartition key = new TopicPartition(topic, partition);
        if (kind.equals("COMPACTION_GAP")) {
            gaps.merge(key, firstOffset, Math::min);
        } else if (kind.equals("FAILBACK_CUT")) {
            gaps.computeIfPresent(key, (same, gap) -> firstOffset <= gap ? null : gap);
        }
    }

    List<MirrorFinding> findings() {
        List<MirrorFinding> findings = new ArrayList<>();
        gaps.forEach((partition, offset) -> {
            Notice missed = StatusCode.TOMBSTONES_MISSED.of("partition", partition.partition(), "offset", offset);
            findings.add(FindingKind.LEDGER.of(Severity.UNKNOWN, partition.topic(), missed));
        });
        if (!entriesByKind.isEmpty()) {
            String kinds = entriesByKind.entrySet().stream()
                    .map(kind -> kind.getValue() + " " + kind.getKey())
                    .collect(Collectors.joining(", "));
            findings.add(FindingKind.LEDGER.of(Severity.WARNING, StatusCode.LOSSES_RECORDED.of("kinds", kinds)));
        }
        return findings;
    }
}
