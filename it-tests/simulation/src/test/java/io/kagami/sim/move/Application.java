package io.kagami.sim.move;

import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;

/** A producer and a consumer group with the name of their topic. It runs on one cluster, stops, and continues on the other. */
final class Application {
    private static final int LARGE_BYTES = 5_000;

    final String topic;

    private final MoveWorld world;
    private final SplittableRandom random;
    private final boolean transactional;
    private final long producerId;

    /** Null while it is stopped. */
    private Source cluster;

    private int runs;
    private int written;

    Application(MoveWorld world, String topic, boolean transactional) {
        this.world = world;
        this.topic = topic;
        this.transactional = transactional;
        this.random = world.simulated.scheduler().newRandom();
        this.producerId = random.nextInt(900, 1_000_000);
    }

    boolean runsOn(Source other) {
        return cluster == other;
    }

    /** @param pauseMsMax between two writes, which must be short enough for a finish to see them as one producer's */
    void start(int pauseMsMax) {
        join(world.old);
        world.audit.inUse.add(topic);
        repeat(world.old, pauseMsMax, this::useOldCluster);
    }

    void switchOver() {
        world.simulated.note("application", topic + " starts on the new cluster");
        join(world.next);
        world.audit.inUseOnNext.add(topic);
        repeat(world.next, 2_000, () -> {
            int partition = random.nextInt(world.next.logs(topic).size());
            if (!transact(world.next.log(topic, partition))) {
                writeToNewCluster(partition);
            }
            if (cluster == world.next) {
                world.next.groups.commit(
                        topic,
                        topic,
                        partition,
                        world.next.log(topic, partition).committedOffset(ListOffsetsRequest.LATEST_TIMESTAMP),
                        -1);
            }
        });
    }

    private void join(Source other) {
        cluster = other;
        runs++;
        other.groups.active.add(topic);
        other.groups.subscriptions.put(topic, List.of(topic));
    }

    private void repeat(Source on, int pauseMsMax, Runnable work) {
        int run = runs;
        world.simulated.scheduler().after(random.nextInt(pauseMsMax), () -> {
            if (cluster == on && run == runs) {
                work.run();
                repeat(on, pauseMsMax, work);
            }
        });
    }

    void stop() {
        if (cluster != null) {
            world.simulated.note("application", topic + " stops");
            cluster.logs(topic).forEach(this::endTransaction);
            cluster.groups.active.remove(topic);
            world.audit.inUse.remove(topic);
            world.audit.inUseOnNext.remove(topic);
            cluster = null;
        }
    }

    private void useOldCluster() {
        int partition = random.nextInt(world.old.logs(topic).size());
        SourceLog log = world.old.log(topic, partition);
        if (!transact(log)) {
            if (random.nextInt(40) == 0) {
                IntStream.range(0, MoveWorld.BUFFER_BYTES / 2 / LARGE_BYTES)
                        .forEach(each -> log.put(record(LARGE_BYTES)));
            } else {
                world.old.produce(log);
            }
        }
        commit(partition);
    }

    /** Returns whether it has continued or ended a transaction. */
    private boolean transact(SourceLog log) {
        if (transactional && random.nextInt(3) == 0) {
            log.appendTransactional(producerId);
            return true;
        }
        boolean open = log.firstUnstable != Long.MAX_VALUE;
        endTransaction(log);
        return open;
    }

    void commit(int partition) {
        SourceLog log = world.old.log(topic, partition);
        long from = Math.max(0, MoveWorld.offset(world.old, topic, topic, partition));
        long stable = Math.max(from, Math.min(log.end, log.firstUnstable));
        world.old.groups.commit(topic, topic, partition, random.nextLong(from, stable + 1), -1);
    }

    private void endTransaction(SourceLog log) {
        if (log.firstUnstable != Long.MAX_VALUE) {
            log.endTransaction(producerId, random.nextBoolean());
        }
    }

    /** Waits for the acknowledgement. */
    void writeToNewCluster(int partition) {
        SourceLog log = world.next.log(topic, partition);
        SimpleRecord record = record(20);
        long offset = world.nextApis.writeAndWait(log, MemoryRecords.withRecords(Compression.NONE, record));
        if (offset >= 0) {
            world.audit.onForeignWrite(log, offset, record);
        }
    }

    /** An instance that nobody has stopped writes once. */
    void writeForgotten(Source on) {
        SourceLog log = on.log(topic, random.nextInt(on.logs(topic).size()));
        SimpleRecord record = record(20);
        world.simulated.note("FAULT", "a forgotten producer writes to " + topic + " on " + on.clusterId);
        world.audit.onForgottenWrite(log, record);
        world.apis(on).writeAndWait(log, MemoryRecords.withRecords(Compression.NONE, record));
    }

    private SimpleRecord record(int valueBytes) {
        return new SimpleRecord(world.old.env.wallMs(), Utils.utf8("key-" + written++), new byte[valueBytes]);
    }
}
