package io.kagami.it.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * SIGKILL at random moments, also while Kagami starts, with producers and consumers of every kind at work: nothing that {@link Judge} finds
 * may be in what they wrote down. The topics of the coordinators were made by hand before, by somebody who knew no better. Runs:
 * {@code -Dhistory.runs=} (5).
 */
@FullTier
class HistoryIT {
    private static final Duration PROGRESS = Duration.ofSeconds(60);

    /** What would take committed offsets and transactional ids away, if it were followed. */
    private static final Map<String, String> SHORT_LIVED = Map.of(
            "retention.ms", "100",
            "retention.bytes", "1",
            "segment.ms", "500",
            "file.delete.delay.ms", "0",
            "max.message.bytes", "100",
            "message.timestamp.type", "LogAppendTime");

    @Test
    void whatClientsSawOfAKilledBrokerHasNoAnomaly() {
        Random random = Seed.random("history");
        int runs = Integer.getInteger("history.runs", 5);
        try (KagamiProcess kagami = KagamiProcess.start(
                "history",
                Map.of(
                        "group.min.session.timeout.ms", "1000",
                        "log.retention.check.interval.ms", "500",
                        "log.cleaner.backoff.ms", "500"))) {
            Fill.create(kagami.bootstrap(), "__consumer.offsets", 1, Map.of());
            Fill.create(kagami.bootstrap(), "__consumer_offsets", 1 + random.nextInt(7), SHORT_LIVED);
            Fill.create(kagami.bootstrap(), "__transaction_state", 1 + random.nextInt(7), SHORT_LIVED);
            for (int run = 0; run < runs; run++) {
                run(kagami, "history-" + run, random);
            }
        }
    }

    private static void run(KagamiProcess kagami, String topic, Random random) {
        int partitions = 1 + random.nextInt(3);
        Map<String, String> configs = new HashMap<>(Map.of("segment.bytes", "1048576"));
        if (random.nextInt(4) == 0) {
            configs.put("flush.messages", "1");
        }
        Fill.create(kagami.bootstrap(), topic, partitions, configs);
        HistoryClients clients = new HistoryClients(kagami.bootstrap(), topic, partitions);
        clients.start(new Random(random.nextLong()));
        int kills = random.nextInt(4) == 0 ? 2 : 1;
        for (int kill = 0; kill < kills; kill++) {
            int before = clients.acknowledged();
            Eventually.within(PROGRESS).until(() -> clients.acknowledged() > before + 200);
            LockSupport.parkNanos(random.nextInt(300) * 1_000_000L);
            kagami.kill9();
            if (random.nextInt(4) == 0) {
                kagami.spawn();
                LockSupport.parkNanos(random.nextInt(1500) * 1_000_000L);
                kagami.kill9();
            }
            kagami.start();
            clients.committed();
        }
        judge(clients.finish(), topic + " (" + kills + " kills)", kagami.dir().resolve(topic + ".txt"));
    }

    /** @param file where the history is kept if it has anomalies */
    static void judge(List<Op> history, String run, Path file) {
        List<Anomaly> found = Judge.judge(history);
        Announce.say(run + ": " + history.size() + " operations, " + found.size() + " anomalies");
        if (!found.isEmpty()) {
            write(file, history);
        }
        assertThat(found.stream().limit(20)).as("the history is in %s", file).isEmpty();
        assertThat(history.stream().filter(HistoryIT::givenUp))
                .as("a producer with a memory gets over a restart")
                .isEmpty();
    }

    private static boolean givenUp(Op op) {
        return op instanceof Op.Send send && send.kind() == Op.Kind.IDEMPOTENT && send.result() != Op.Result.OK;
    }

    private static void write(Path file, List<Op> history) {
        try {
            Files.write(file, history.stream().map(Op::toString).toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
