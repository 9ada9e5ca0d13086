package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * What the applications feel of a move that follows its source: the lag of a reader in each direction, and how long the writers stay stopped for a
 * finish and for a rollback after {@code --two-way}. MirrorMaker has one lag, which stands for both directions.
 */
final class MoveWavesRow implements Row {
    static final String NAME = "move-waves";
    static final String FOLLOW = "follow p99 ms";
    static final String TWO_WAY = "two-way p99 ms";
    static final String PAUSES = "rollback against finish";

    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration LOOK = Duration.ofMillis(50);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.MM2, Systems.MM2_DEFAULT);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        // Records are known by their offsets, which begin at 0.
        String forward = "forward-" + Long.toString(System.nanoTime(), 36);
        String back = forward.replace("forward", "back");
        for (String topic : List.of(forward, back)) {
            Payloads.create(lab.sourceBootstrap(), new NewTopic(topic, Lab.onNodeOne(PARTITIONS)));
        }
        MoveProcess move = MoveProcess.fresh(lab, forward, back);
        Machine.settle();
        try {
            return system.equals(Systems.KAGAMI) ? waves(move, run, lab) : mirrorMaker(system, move, lab);
        } finally {
            move.clearTarget();
            Payloads.delete(lab.sourceBootstrap(), forward);
            Payloads.delete(lab.sourceBootstrap(), back);
        }
    }

    private static Map<String, Double> waves(MoveProcess move, int run, Lab lab) throws Exception {
        String forward = move.topics().getFirst();
        String back = move.topics().getLast();
        try (Child follower = move.start(NAME + "-" + run, "--follow")) {
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put(FOLLOW, lag(forward, lab.source(), move.target(), lab));
            double finish = move.time("--finish", "--topics", forward);
            move.time("--finish", "--topics", back, "--two-way");
            figures.put(TWO_WAY, lag(back, move.target(), lab.source(), lab));
            double rollback = move.time("--roll-back", "--topics", back);
            figures.put("finish s", finish);
            figures.put("rollback s", rollback);
            figures.put(PAUSES, rollback / finish);
            figures.put("peak RSS MiB", ProcessUse.peakMiB(follower.pid()));
            return figures;
        }
    }

    private static Map<String, Double> mirrorMaker(String system, MoveProcess move, Lab lab) throws Exception {
        String topic = move.topics().getFirst();
        try (MirrorMaker worker = MirrorMaker.start(
                lab.dir("mm2"),
                lab.sourceClient(false),
                move.targetAddress(),
                topic,
                "none",
                system.equals(Systems.MM2))) {
            double lag = lag(topic, lab.source(), move.target(), lab);
            worker.requireAlive();
            return Map.of(FOLLOW, lag, TWO_WAY, lag);
        }
    }

    private static double lag(String topic, ForkedKafka written, ForkedKafka read, Lab lab) throws Exception {
        try (RawClient client = new RawClient(read.port(1))) {
            Wait.until(topic + " is copied", PATIENCE, LOOK, () -> client.serves(topic, PARTITIONS));
        }
        Options options = lab.options();
        var load = new PacedLoad.Load(
                topic,
                PARTITIONS,
                Catalogue.PACED_RATE,
                options.warmUpSeconds(),
                options.pacedSeconds(),
                options.recordBytes(),
                "1");
        return PacedLoad.run("127.0.0.1:" + written.port(1), load, Map.of("copy", read.port(1)))
                .get("copy since send p99 ms");
    }
}
