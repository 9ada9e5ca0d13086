package io.kagami.protocol.client.admin;

import io.kagami.protocol.LongNames;
import java.util.function.ToIntFunction;

/** Bounds the size of the {@link AdminDriver}'s batches, and how many of them are in flight. */
public record Limits<K>(
        int keysPerBatch, int bytesPerBatch, ToIntFunction<K> bytesOf, int batchesPerBroker, int brokersAtOnce) {
    /** All batches are sent at once. */
    public static <K> Limits<K> keys(int keysPerBatch) {
        return new Limits<>(keysPerBatch, Integer.MAX_VALUE, key -> 0, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    /** For keys that clients choose, such as group ids, which may have 32,767 bytes each. */
    public static Limits<String> names(int keysPerBatch, int bytesPerBatch) {
        return new Limits<>(keysPerBatch, bytesPerBatch, LongNames::bytes, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    public Limits<K> inFlight(int batches, int brokers) {
        return new Limits<>(keysPerBatch, bytesPerBatch, bytesOf, batches, brokers);
    }
}
