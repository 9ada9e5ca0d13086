package io.kagami.it.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The least that a checked copy can do: it fetches batches, produces them unchanged, reads them back and compares their bytes. It has no disk, no
 * plan, no finish and no recovery, so its time is nearly all the brokers'.
 */
record BareMove(int sourcePort, int targetPort, String topic, int partitions) {
    private static final int THREADS = 3;
    private static final RawClient.FetchLimits LIMITS = new RawClient.FetchLimits(0, 16 << 20, 1 << 20);

    /** The target's topic must exist, and be empty. */
    void run() throws Exception {
        List<Callable<Void>> shares = IntStream.range(0, THREADS)
                .<Callable<Void>>mapToObj(share -> () -> {
                    copy(share * partitions / THREADS, (share + 1) * partitions / THREADS);
                    return null;
                })
                .toList();
        try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
            for (Future<Void> share : threads.invokeAll(shares)) {
                share.get();
            }
        }
    }

    private void copy(int from, int to) throws IOException {
        try (RawClient source = new RawClient(sourcePort);
                RawClient target = new RawClient(targetPort)) {
            long[] fetched = new long[partitions];
            long[] compared = new long[partitions];
            List<Queue<ByteBuffer>> uncompared = Stream.<Queue<ByteBuffer>>generate(ArrayDeque::new)
                    .limit(partitions)
                    .toList();
            RawClient.BatchSink keep = (partition, buffer, at, length) ->
                    uncompared.get(partition).add(buffer.slice(at, length).putLong(0, 0));
            RawClient.BatchSink compare = (partition, buffer, at, length) -> {
                ByteBuffer original = uncompared.get(partition).remove().position(RawClient.CRC_AT);
                if (!original.equals(buffer.slice(at, length).position(RawClient.CRC_AT))) {
                    throw new IllegalStateException("a batch of partition " + partition + " differs");
                }
            };
            while (source.fetch(topic, from, to, fetched, LIMITS, keep).records() > 0) {
                target.produce(topic, requests(uncompared));
                while (!Arrays.equals(fetched, compared)) {
                    target.fetch(topic, from, to, compared, LIMITS, compare);
                }
            }
        }
    }

    /** Kafka takes one batch of each partition in a request. */
    private static List<Map<Integer, ByteBuffer>> requests(List<Queue<ByteBuffer>> batches) {
        Map<Integer, Map<Integer, ByteBuffer>> requests = new TreeMap<>();
        for (int partition = 0; partition < batches.size(); partition++) {
            int request = 0;
            for (ByteBuffer batch : batches.get(partition)) {
                requests.computeIfAbsent(request++, first -> new TreeMap<>()).put(partition, batch.duplicate());
            }
        }
        return List.copyOf(requests.values());
    }
}
