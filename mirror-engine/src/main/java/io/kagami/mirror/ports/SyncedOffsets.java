package io.kagami.mirror.ports;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/**
 * The source's committed offsets as each mirror last read them, encoded by {@link io.kagami.mirror.core.SyncedOffset}. They survive a restart.
 * Any thread, nothing blocks.
 */
public interface SyncedOffsets {
    /**
     * @param group null for what is known of the partition itself
     * @param topicId of the local topic
     */
    record Key(String group, Uuid topicId, int partition) {
        /** Of no partition: the group's type on the source. It is deleted with the topic, and not stored during an upgrade. */
        public static Key ofGroupType(String group, Uuid topicId) {
            return new Key(group, topicId, -1);
        }

        public boolean isGroupType() {
            return partition < 0;
        }

        /** Of no group: {@link io.kagami.mirror.core.Completeness} of the partition itself. */
        public static Key ofCompleteness(Uuid topicId, int partition) {
            return new Key(null, topicId, partition);
        }
    }

    /** Reads the keys that have a group, which {@link #last} knows only on a coordinator that has done so. The others come with their partition. */
    CompletionStage<Void> load(String mirror);

    /** The value seen last; empty when there was none. */
    OptionalLong last(String mirror, Key key);

    /** The mirror's keys that have a group. This scans the whole store. */
    List<Key> groupKeys(String mirror);

    /** Completes when the values are on disk; {@link #last} shows them then. */
    CompletionStage<Void> put(String mirror, Map<Key, Long> values);
}
