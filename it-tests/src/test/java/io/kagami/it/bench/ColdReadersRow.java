package io.kagami.it.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * The latency of producers while eight consumers share the reading of cold logs on a slow disk, and without them. The consumers read to the end,
 * because a reader that stops early wastes the kernel's read-ahead in every partition.
 */
record ColdReadersRow(int batchBytes) implements Row {
    static final String P99 = "write p99 ms";
    static final String RATIO = "p99 against no readers";
    static final String SHARE = "disk share %";

    private static final int READERS = 8;
    private static final int RATE = 300;
    private static final int WARM_UP_RATE = 3_000;

    @Override
    public String name() {
        return GeneratedLogs.rowName(batchBytes, "readers");
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    /** Each run has a new process, because Kagami remembers which batches it has verified. */
    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        Options options = lab.options();
        GeneratedLogs logs = GeneratedLogs.of(options, batchBytes, 1);
        try (SlowDisk disk = SlowDisk.of(options.dir());
                StoredBroker broker = new Shelves(lab, logs, Map.of(), name() + "-" + run).writable(system)) {
            broker.startCold(disk);
            writeAlone(broker, WARM_UP_RATE, options.warmUpSeconds());
            PageCache.evict(broker.data());
            double alone = Spread.percentile(writeAlone(broker, RATE, options.turnSeconds()), 0.99);

            Map<String, Double> figures = new LinkedHashMap<>();
            try (PacedWrites writes = writes(broker, RATE)) {
                SlowDisk.Reads before = disk.reads();
                long began = System.nanoTime();
                long bytes = readAll(broker);
                double rate = bytes / Wait.secondsSince(began);
                double[] beside = writes.finish();
                figures.put("write p50 ms", Spread.percentile(beside, 0.5));
                figures.put(P99, Spread.percentile(beside, 0.99));
                figures.put("write p99 without readers ms", alone);
                figures.put(RATIO, figures.get(P99) / alone);
                figures.put("readers MB/s", rate / 1e6);
                figures.put(SHARE, 100 * rate / SlowDisk.BYTES_PER_SECOND);
                figures.put("fetched MB", bytes / 1e6);
                disk.reads().since(before).putInto(figures, "");
            }
            return figures;
        }
    }

    /** Each producer has a partition and a connection, so that they meet every network thread. */
    private static PacedWrites writes(StoredBroker broker, int rate) {
        int producers = GeneratedLogs.OTHER_PARTITIONS;
        return new PacedWrites(
                broker.bootstrap(),
                new PacedWrites.Load(
                        GeneratedLogs.OTHER_TOPIC,
                        producers,
                        producers,
                        rate,
                        300,
                        Map.of("acks", "all", "linger.ms", 0)));
    }

    private static double[] writeAlone(StoredBroker broker, int rate, int seconds) {
        try (PacedWrites writes = writes(broker, rate)) {
            Wait.pass(Duration.ofSeconds(seconds));
            return writes.finish();
        }
    }

    /** Returns the bytes of all batches. */
    private static long readAll(StoredBroker broker) throws Exception {
        long[] ends = broker.ends();
        List<Callable<Long>> readers = IntStream.range(0, READERS)
                .<Callable<Long>>mapToObj(reader -> () ->
                        read(broker.port(), reader * ends.length / READERS, (reader + 1) * ends.length / READERS, ends))
                .toList();
        long bytes = 0;
        try (ExecutorService threads = Executors.newFixedThreadPool(READERS)) {
            for (Future<Long> reader :
                    threads.invokeAll(readers, broker.patience().toSeconds(), TimeUnit.SECONDS)) {
                if (reader.isCancelled()) {
                    throw new IllegalStateException("a reader has not finished within " + broker.patience());
                }
                bytes += reader.get();
            }
        }
        return bytes;
    }

    private static long read(int port, int from, int to, long[] ends) throws IOException {
        AtomicLong bytes = new AtomicLong();
        long[] next = new long[ends.length];
        try (RawClient client = new RawClient(port)) {
            while (IntStream.range(from, to).anyMatch(partition -> next[partition] < ends[partition])) {
                client.fetch(
                        GeneratedLogs.TOPIC,
                        from,
                        to,
                        next,
                        History.LIMITS,
                        (partition, buffer, at, length) -> bytes.addAndGet(length));
            }
        }
        return bytes.get();
    }
}
