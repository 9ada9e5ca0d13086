package io.kagami.sim.push;

import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.SourceLog;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** The producers, the cleaner and the retention of the old cluster. */
final class RelayTraffic {
    private static final long PRODUCER_ID = 900;
    private static final int LARGE_BYTES = 5_000;
    private static final int KEYS = 5;

    private final RelayWorld world;
    private final RelayMix mix;
    private final RelayAudit audit;
    private final SplittableRandom random;
    private int written;

    RelayTraffic(RelayWorld world, RelayMix mix, RelayAudit audit) {
        this.world = world;
        this.mix = mix;
        this.audit = audit;
        this.random = world.simulated.scheduler().newRandom();
    }

    /** Waits between the steps, and may leave transactions open. */
    void write(int steps) {
        int pauseMsMax = Mix.pick(random, List.of(20, 200, 600));
        for (int step = 0; step < steps; step++) {
            writeTo(random.nextInt(world.source.logs(TOPIC).size()));
            world.simulated.sleep(random.nextInt(pauseMsMax));
        }
    }

    void writeTo(int partition) {
        SourceLog log = world.log(partition);
        switch (random.nextInt(8)) {
            case 0, 1 -> log.appendTransactional(PRODUCER_ID);
            case 2 -> endTransaction(log);
            case 3 -> {
                if (mix.buffer()) {
                    endTransaction(log);
                    fill(log, random.nextInt(RelayMix.BUFFER_BYTES));
                } else if (mix.compacted()) {
                    audit.remember(partition);
                    Cleaner.compact(log, 1);
                }
            }
            case 4 -> world.source.produce(log);
            default -> log.put(record(20), record(20));
        }
    }

    void fill(SourceLog log, int bytes) {
        for (int left = bytes; left > 0; left -= LARGE_BYTES) {
            log.put(record(LARGE_BYTES));
        }
    }

    /** Half of the keys repeat. */
    private SimpleRecord record(int valueBytes) {
        String name = "r" + written++;
        return new SimpleRecord(
                world.source.env.wallMs(),
                Utils.utf8(random.nextBoolean() ? name : "k" + random.nextInt(KEYS)),
                Arrays.copyOf(Utils.utf8(name), valueBytes));
    }

    void endTransactions() {
        world.source.logs(TOPIC).forEach(this::endTransaction);
    }

    private void endTransaction(SourceLog log) {
        if (log.firstUnstable != Long.MAX_VALUE) {
            log.endTransaction(PRODUCER_ID, random.nextBoolean());
        }
    }

    /** Deletes up to a random stable offset. */
    void delete(SourceLog log) {
        log.trim(random.nextLong(Math.min(log.end, log.firstUnstable) + 1));
    }

    /** Appends records, and deletes them before anybody can fetch them. */
    void skip(SourceLog log) {
        endTransaction(log);
        log.appendCompacted(Mix.pick(random, List.of(3, 11_000)), 1, 10);
        log.trim(log.end);
        log.put(record(20));
    }
}
