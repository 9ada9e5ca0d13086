package io.kagami.protocol;

import io.kagami.protocol.status.Notice;
import java.util.List;

/**
 * A topic whose writes are forwarded, and who still uses it on the source. The counts cover the last 30 to 60 seconds, and the lists are abridged.
 *
 * @param state FORWARDING, or SWITCHING while a drain holds the writes
 * @param directRecords those that did not pass through this cluster
 * @param directProducers their producer ids, except transactional ones; -1 stands for producers without an id
 * @param sourceGroups the groups with members on the source
 * @param notes the same as notices, and what is unknown or keeps partitions from forwarding; empty if all applications have moved
 */
public record ForwardedTopic(
        String topic,
        String state,
        long forwardedRecords,
        long directRecords,
        List<Long> directProducers,
        List<Long> transactionalProducers,
        List<String> sourceGroups,
        List<Notice> notes) {}
