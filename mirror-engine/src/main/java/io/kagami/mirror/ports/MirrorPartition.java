package io.kagami.mirror.ports;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.protocol.ledger.Salvaged;
import org.apache.kafka.common.Uuid;

/** Names one mirror partition on this side; {@code topicId} is the local topic's id. */
public record MirrorPartition(String mirror, String topic, Uuid topicId, int partition) {
    @Override
    public String toString() {
        return topic + "-" + partition;
    }

    /** The partition as consumer groups identify it. */
    public PartitionName at() {
        return new PartitionName(topic, partition);
    }

    public LedgerEntry ledgerEntry(
            long timeMs, Kind kind, long first, long last, long mark, long bytes, String action, Salvaged salvaged) {
        return new LedgerEntry(
                timeMs, mirror, topic, topicId, partition, kind, first, last, mark, bytes, action, salvaged, null);
    }
}
