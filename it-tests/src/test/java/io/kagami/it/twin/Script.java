package io.kagami.it.twin;

import io.kagami.it.support.Fill;
import io.kagami.it.twin.Recipe.Gaps;
import io.kagami.it.twin.Recipe.Start;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Recipe.Transactions;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** The batches of one partition. In a compacted topic, the cleaner gets the history, and the active segment has the rest. */
final class Script {
    static final int FAR_START = 20_000;

    private static final int TINY_BATCH_RECORDS = 2_000;
    private static final int MANY_GAPS = 50_000;
    private static final int LARGE_ABORT_RECORDS = 20_000;
    private static final int LARGE_RECORD_BYTES = 1_500_000;
    private static final int BULK_BATCHES = 26;
    private static final int UPDATE_BATCHES = 30;
    private static final int KEYS = 12;

    /** The newest record of the past is so much older than its producer's pauses that the topic is idle. */
    private static final int IDLE_STEPS = 4;

    enum Ending {
        PLAIN,
        COMMIT,
        ABORT
    }

    /** Batches that are one transaction, or in none. */
    record Write(TopicPartition partition, List<List<SimpleRecord>> batches, Ending ending) {}

    private record Content(ByteBuffer key, ByteBuffer value) {
        static Content of(String key, byte[] value) {
            return new Content(key == null ? null : ByteBuffer.wrap(Fill.bytes(key)), Utils.wrapNullable(value));
        }
    }

    private final Recipe recipe;
    private final TopicPartition partition;
    private final Random random;
    private final String keyPrefix;
    private long baseMs = System.currentTimeMillis();
    private int step;
    private int uniqueKeys;

    Script(Recipe recipe, TopicPartition partition) {
        this.recipe = recipe;
        this.partition = partition;
        this.random = new Random(recipe.seed() + partition.partition());
        this.keyPrefix = recipe.has(Trait.SEQUEL) ? "new-" : "";
    }

    /** No record is as old as this many steps of its clock. */
    static int oldestSteps(int batches) {
        return batches + IDLE_STEPS + 1;
    }

    List<Write> history() {
        List<Write> writes = new ArrayList<>();
        if (recipe.start() == Start.FAR) {
            writes.add(new Write(partition, tiny(FAR_START), Ending.PLAIN));
        }
        boolean first = partition.partition() == 0;
        while (step < recipe.batches()) {
            List<List<SimpleRecord>> batches = new ArrayList<>();
            for (int left = 1 + random.nextInt(15); left > 0 && step < recipe.batches(); left--, step++) {
                batches.add(batch(
                        1 + random.nextInt(recipe.batchRecords()),
                        i -> ordinary(recipe.gaps() != Gaps.NONE, keyPrefix)));
            }
            writes.add(new Write(partition, batches, ending()));
        }
        if (first && recipe.has(Trait.LARGE_RECORD)) {
            writes.add(new Write(partition, List.of(batch(1, i -> noise(LARGE_RECORD_BYTES))), Ending.PLAIN));
        }
        if (first && recipe.gaps() == Gaps.MANY) {
            writes.add(new Write(partition, tiny(MANY_GAPS), Ending.PLAIN));
        }
        if (first && recipe.transactions() == Transactions.LARGE_ABORT) {
            writes.add(new Write(partition, tiny(LARGE_ABORT_RECORDS), Ending.ABORT));
        }
        return writes;
    }

    /** The batch that begins the active segment, because it is later than the history. */
    List<Write> roll() {
        baseMs += 10;
        boolean updates = recipe.has(Trait.UPDATES);
        return List.of(new Write(partition, List.of(batch(1, i -> ordinary(updates, keyPrefix))), Ending.PLAIN));
    }

    List<Write> rest() {
        List<List<SimpleRecord>> batches = new ArrayList<>();
        if (recipe.has(Trait.UPDATES)) {
            IntStream.range(0, UPDATE_BATCHES).forEach(n -> batches.add(batch(2, i -> ordinary(true, ""))));
        }
        if (recipe.has(Trait.BULK) && partition.partition() == 0) {
            int batchBytes = Integer.parseInt(recipe.configs().get("segment.bytes")) / 11;
            IntStream.range(0, BULK_BATCHES).forEach(n -> batches.add(batch(5, i -> noise(batchBytes / 5))));
        }
        return List.of(new Write(partition, batches, Ending.PLAIN));
    }

    private Ending ending() {
        return switch (recipe.transactions()) {
            case NONE -> Ending.PLAIN;
            case COMMITTED, LARGE_ABORT -> Ending.COMMIT;
            case SOME_ABORTED -> Ending.values()[random.nextInt(Ending.values().length)];
        };
    }

    private Content ordinary(boolean repeatsKeys, String prefix) {
        String key = repeatsKeys && random.nextInt(4) > 0 ? prefix + "key-" + random.nextInt(KEYS) : uniqueKey();
        return Content.of(
                !recipe.isCompacted() && random.nextInt(5) == 0 ? null : key,
                random.nextInt(10) == 0 ? null : Fill.text(random, random.nextInt(120)));
    }

    private Content noise(int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return Content.of(uniqueKey(), value);
    }

    private String uniqueKey() {
        return keyPrefix + "unique-" + uniqueKeys++;
    }

    private List<List<SimpleRecord>> tiny(int records) {
        return IntStream.range(0, records / TINY_BATCH_RECORDS)
                .mapToObj(n -> batch(TINY_BATCH_RECORDS, i -> Content.of(keyPrefix + "hot", new byte[1])))
                .toList();
    }

    private List<SimpleRecord> batch(int records, IntFunction<Content> contents) {
        long timestamp = timestamp();
        Header[] headers = records < TINY_BATCH_RECORDS && random.nextInt(4) == 0
                ? new Header[] {new RecordHeader("step", Fill.bytes("" + step)), new RecordHeader("none", null)}
                : new Header[0];
        return IntStream.range(0, records)
                .mapToObj(contents)
                .map(content -> new SimpleRecord(timestamp, content.key(), content.value(), headers))
                .toList();
    }

    /** A time of the past lies half an hour from every limit, so no record expires during a run. */
    private long timestamp() {
        int left = recipe.batches() - step;
        long pastMs = baseMs - Duration.ofMinutes(30).toMillis();
        long stepMs = recipe.clock().step().toMillis();
        return switch (recipe.clock()) {
            case NOW, APPEND -> baseMs + step;
            case HOURLY, DAILY -> pastMs - (IDLE_STEPS + left) * stepMs;
            case SHUFFLED -> pastMs - (IDLE_STEPS + (left == 0 ? 0 : 1 + random.nextInt(recipe.batches()))) * stepMs;
            case FUTURE -> baseMs + Duration.ofHours(3).toMillis() + step;
            case NONE -> RecordBatch.NO_TIMESTAMP;
            case SOME -> step % 2 == 0 ? RecordBatch.NO_TIMESTAMP : baseMs + step;
        };
    }
}
