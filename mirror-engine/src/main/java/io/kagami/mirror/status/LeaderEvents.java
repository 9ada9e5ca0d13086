package io.kagami.mirror.status;

import java.util.function.Consumer;

/** What partition leaders report to per-mirror work. Called on the mirror's loop. */
public interface LeaderEvents {
    /** A partition has entered MIRRORING. */
    void mirroringStarted();

    /** A source broker does not know the topic, which may have been deleted. */
    void topicUnknown(String topic);

    /** A stopping partition's log is final. It stays read-only until {@code proceed} runs, so that group offsets can be brought into its range. */
    void beforeWritable(PartitionStatus partition, long mirroredEnd, Runnable proceed, Consumer<Throwable> failed);

    /** All partitions of the topic that this broker leads are writable. */
    void writable(String topic);
}
