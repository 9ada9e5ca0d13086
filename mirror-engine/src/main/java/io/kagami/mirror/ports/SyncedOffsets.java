package io.kagami.mirror.ports;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/**
 * The source's committed offsets as each mirror last read them, encoded by {@link io.kagami.mirror.core.group.SyncedOffset}. They survive a restart.
 * Any thread, nothing blocks.
 */
public interface SyncedOffsets {
    /**
     * @param group null for what is known of the partition itself
     * @param topicId of the local topic
     */
    record Key(String group, Uuid topicId, int partition) {
        private static final int SHARE_REPEATS = -1;
        private static final int GONE_TIME = -2;
        private static final int REFUSAL = -3;
        private static final int DEAD_LETTERS = -4;
        private static final int UNSYNCED_SHARE = -5;
        private static final int FIRST_WRITE_BACK = -16;

        /** Of no partition: how many records of the topic a share group would get again. Until an upgrade from format 7 ends, the group's type is here. */
        public static Key ofShareRepeats(String group, Uuid topicId) {
            return new Key(group, topicId, SHARE_REPEATS);
        }

        public boolean isShareRepeats() {
            return partition == SHARE_REPEATS;
        }

        /** Of no partition: when an offset of this group and topic last disappeared from the source. It is stored from format 8. */
        public Key goneTime() {
            return new Key(group, topicId, GONE_TIME);
        }

        public boolean isGoneTime() {
            return partition == GONE_TIME;
        }

        /** Of no partition: the destination had no room for the group's offsets. It is stored from format 8. */
        public static Key ofRefusal(String group, Uuid topicId) {
            return new Key(group, topicId, REFUSAL);
        }

        public boolean isRefusal() {
            return partition == REFUSAL;
        }

        /** Of no partition: the group has a dead-letter queue on the source. It is stored from format 8. */
        public Key deadLetters() {
            return new Key(group, topicId, DEAD_LETTERS);
        }

        public boolean isDeadLetters() {
            return partition == DEAD_LETTERS;
        }

        /** Of no partition: a share group consumes the topic on the source, and lacks an offset for it. It is stored from format 8. */
        public Key unsyncedShare() {
            return new Key(group, topicId, UNSYNCED_SHARE);
        }

        public boolean isUnsyncedShare() {
            return partition == UNSYNCED_SHARE;
        }

        /** What the mirror has last committed on the source for this offset. It is stored from format 8. */
        public Key writeBack() {
            return new Key(group, topicId, FIRST_WRITE_BACK - partition);
        }

        public boolean isWriteBack() {
            return partition <= FIRST_WRITE_BACK;
        }

        public boolean isOffset() {
            return group != null && partition >= 0;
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

    /** Deletes keys that have a group, and completes as {@link #put} does. It does nothing until all nodes have format 8. */
    CompletionStage<Void> remove(String mirror, List<Key> keys);
}
