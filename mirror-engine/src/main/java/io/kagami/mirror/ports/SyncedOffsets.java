package io.kagami.mirror.ports;

import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.OffsetMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * What each mirror knows of the source's groups, encoded by {@code GroupFact}. It survives a restart.
 * Any thread, nothing blocks.
 */
public interface SyncedOffsets {
    /**
     * @param group null for what is known of the partition itself
     * @param topicId of the local topic
     */
    record Key(String group, Uuid topicId, int partition) {
        private static final OffsetMap.Shape<Key, Uuid> SHAPE =
                new OffsetMap.Shape<>(Key::topicId, Key::group, Key::partition, Key::new);

        public static <V> OffsetMap<Key, Uuid, V> newMap(Codec<V> values) {
            return new OffsetMap<>(SHAPE, values);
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
    Stream<Key> groupKeys(String mirror);

    /** Tells for each further offset of one portion, by its group, whether the heap of this coordinator has room for it. */
    Predicate<String> room();

    /** Completes when the values are on disk; {@link #last} shows them then. */
    CompletionStage<Void> put(String mirror, Map<Key, Long> values);

    /** Deletes keys that have a group, and completes as {@link #put} does. */
    CompletionStage<Void> remove(String mirror, List<Key> keys);
}
