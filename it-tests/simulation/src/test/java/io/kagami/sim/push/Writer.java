package io.kagami.sim.push;

import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.source.Target;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** An application that writes to the pushed topic on Kagami. A header makes each record unique. */
final class Writer {
    private static final List<Compression> CODECS = List.of(
            Compression.NONE,
            Compression.NONE,
            Compression.gzip().build(),
            Compression.snappy().build(),
            Compression.lz4().build(),
            Compression.zstd().build());

    /** The share of batches whose timestamps are older than the target's producer state may be. */
    double oldBatches;
    /** The share of batches that are in a transaction. */
    double transactions = 0.3;

    private final PushWorld world;
    private final String id;
    private final Applications applications;
    private final SplittableRandom random;
    private int written;
    private boolean open;

    Writer(PushWorld world, String id) {
        this.world = world;
        this.id = id;
        this.applications = new Applications(world.simulated);
        this.random = world.simulated.scheduler().newRandom();
    }

    /** Writes batches of any kind to any partition. */
    void write(int batches) {
        for (int i = 0; i < batches; i++) {
            int partition = random.nextInt(PushWorld.PARTITIONS);
            if (random.nextDouble() < transactions) {
                transact(partition, random.nextBoolean());
            } else {
                produce(partition);
            }
        }
    }

    /** Continues after errors, but leaves no transaction open. */
    CompletableFuture<Object> writeInBackground(int batches, int pauseMsMax) {
        return applications.client.process().start("writes", Executors.callable(() -> {
            for (int i = 0; i < batches; i++) {
                try {
                    write(1);
                } catch (RequestFailed e) {
                    world.simulated.note(id, e.getMessage());
                }
                if (open) {
                    applications.client.retry(PushWorld.PATIENCE_MS, () -> applications.initialize(id));
                    open = false;
                }
                world.simulated.sleep(random.nextInt(pauseMsMax));
            }
        }));
    }

    void produce(int partition) {
        produce(partition, codec(), newBatch());
    }

    void produce(int partition, Compression codec, SimpleRecord... batch) {
        long offset = applications.retry(() -> applications.records.produce(
                new TopicPartition(PushWorld.TOPIC, partition), null, MemoryRecords.withRecords(codec, batch)));
        world.audit(partition).onAcknowledged(offset, batch);
    }

    void transact(int partition, boolean commit) {
        SimpleRecord[] batch = newBatch();
        open = true;
        Applications.Transaction transaction = applications.begin(id, PushWorld.TOPIC, partition, codec(), () -> batch);
        world.simulated.sleep(random.nextInt(50));
        applications.end(transaction, commit);
        open = false;
        if (commit) {
            world.audit(partition).onAcknowledged(transaction.firstOffset(), batch);
        }
    }

    private Compression codec() {
        return CODECS.get(random.nextInt(CODECS.size()));
    }

    /** Half of the keys repeat, so that compaction leaves gaps within batches. */
    private SimpleRecord[] newBatch() {
        long timestamp =
                world.source.env.wallMs() - (random.nextDouble() < oldBatches ? 2 * Target.PRODUCER_EXPIRATION_MS : 0);
        SimpleRecord[] batch = new SimpleRecord[random.nextInt(1, 4)];
        for (int i = 0; i < batch.length; i++) {
            byte[] name = Utils.utf8(id + "-" + written++);
            batch[i] = new SimpleRecord(
                    timestamp - random.nextInt(100),
                    random.nextBoolean() ? name : new byte[random.nextInt(1, 3)],
                    random.nextInt(10) == 0 ? null : Arrays.copyOf(name, random.nextInt(60)),
                    new Header[] {new RecordHeader("name", name)});
        }
        return batch;
    }
}
