package io.kagami.protocol.codec;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Bounds the time that Kafka's hash collections take for one request and its response. Such a collection grows by removing each element, and
 * each removal inserts the rest of its run of slots again. That is quadratic for consecutive keys, and cubic for equal ones. Not thread-safe.
 */
final class RehashBudget {
    /** Even equal keys stay below {@link #STEPS_PER_KEY} in a collection of this size. */
    private static final int HARMLESS = 256;

    /** Names with a counter fill long runs too: 500 of them take up to 40 million steps, and 20,000 up to 700 million. */
    private static final long STEPS_FREE = 500_000_000;

    private static final long STEPS_PER_KEY = 100_000;
    private static final long STEPS_MAX = 4_000_000_000L;

    /** Moving an element takes as long as this many probes. */
    private static final int MOVE_STEPS = 10;

    private long allowed = STEPS_FREE;
    private long steps;

    /** For a collection of the request, whose keys the response repeats. */
    void chargeRequest(int[] hashes) {
        if (hashes.length > HARMLESS) {
            chargeResponse(hashes);
            fill(hashes, HashTableCheck.first(hashes.length));
        }
    }

    /** For the lists of a request that become hash collections in the response. The APIs that list topics avoid the cost instead. */
    void chargeLists(ApiMessage request) {
        if (request instanceof DeleteGroupsRequestData body) {
            chargeList(body.groupsNames().stream().distinct().toList(), String::hashCode);

        } else if (request instanceof DeleteRecordsRequestData body) {
            chargeList(body.topics(), topic -> topic.name().hashCode());
            byTopic(body.topics(), topic -> topic.name(), topic -> topic.partitions())
                    .forEach(partitions -> chargeList(partitions, partition -> partition.partitionIndex()));
        } else if (request instanceof OffsetDeleteRequestData body) {
            byTopic(body.topics(), topic -> topic.name(), topic -> topic.partitions())
                    .forEach(partitions -> chargeList(partitions, partition -> partition.partitionIndex()));
        } else if (request instanceof AddPartitionsToTxnRequestData body) {
            body.v3AndBelowTopics().forEach(topic -> chargeList(topic.partitions(), Integer::intValue));
            body.transactions()
                    .forEach(each -> each.topics().forEach(topic -> chargeList(topic.partitions(), Integer::intValue)));
        }
    }

    private static <T, P> Collection<List<P>> byTopic(
            Collection<T> topics, Function<T, String> name, Function<T, List<P>> partitions) {
        Map<String, List<P>> merged = new HashMap<>();
        topics.forEach(topic -> merged.computeIfAbsent(name.apply(topic), key -> new ArrayList<>())
                .addAll(partitions.apply(topic)));
        return merged.values();
    }

    private <T> void chargeList(List<T> entries, ToIntFunction<T> hash) {
        if (entries.size() > HARMLESS) {
            chargeResponse(entries.stream().mapToInt(hash).toArray());
        }
    }

    private void chargeResponse(int[] hashes) {
        allowed = Math.min(STEPS_MAX, allowed + STEPS_PER_KEY * hashes.length);
        fill(hashes, HashTableCheck.first(0));
    }

    private void fill(int[] hashes, int firstCapacity) {
        for (int capacity = firstCapacity; ; capacity = 2 * capacity + 1) {
            int count = Math.min(hashes.length, capacity / 2 - 1);
            BitSet full = insert(hashes, count, capacity, null);
            if (count == hashes.length) {
                return;
            }
            insert(hashes, count, capacity, full);
        }
    }

    /** @param full null to charge the insertions; otherwise their result, to charge each key once per removal before it in its run */
    private BitSet insert(int[] hashes, int count, int capacity, BitSet full) {
        BitSet used = new BitSet(capacity);
        for (int i = 0; i < count; i++) {
            int home = (hashes[i] & Integer.MAX_VALUE) % capacity;
            int next = used.nextClearBit(home);
            int slot = next < capacity ? next : used.nextClearBit(0);
            used.set(slot);
            long probes = Math.floorMod(slot - home, capacity) + 1L;
            steps += full == null ? probes : (probes + MOVE_STEPS) * (slot - full.previousClearBit(slot));
            if (steps > allowed) {
                throw new MalformedFrame("an array of " + hashes.length
                        + " elements has too many equal or colliding keys; send them in several requests");
            }
        }
        return used;
    }
}
