package io.kagami.it.bench;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Operator;
import io.kagami.protocol.PrivateApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * How long applications must stay stopped once a topic is copied. That is {@code kagami move --finish} in a new process. The baseline has no
 * relay, so its pause is a drain, the whole push and a handover.
 *
 * @param factor of the benchmark's size
 */
record MovePauseRow(String name, double factor) implements Row {
    static final MovePauseRow SMALL = new MovePauseRow("move-pause-half", 0.5);
    static final MovePauseRow USUAL = new MovePauseRow("move-pause", 1);
    static final MovePauseRow LARGE = new MovePauseRow("move-pause-fivefold", 5);
    static final String PAUSE = "pause s";

    /** The exit code of a move that has caught up and is not finished. */
    private static final int CAUGHT_UP = 3;

    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean supportsBaseline() {
        return equals(USUAL);
    }

    @Override
    public String scope() {
        return USUAL.name;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        long records = Math.round(factor * lab.options().records());
        String topic = "filled-none-" + MoveRow.PARTITIONS + "-"
                + Math.round(factor * lab.options().sizeMiB());
        lab.fill(topic, "none", MoveRow.PARTITIONS, records);
        MoveProcess move = MoveProcess.fresh(lab, topic, MoveRow.PARTITIONS);
        if (system.equals(Systems.BASELINE)) {
            double seconds = drainPushAndHandOver(move, run, lab);
            // The drain's marker takes an offset in each partition.
            move.requireAndClear(records + MoveRow.PARTITIONS);
            return Map.of(PAUSE, seconds);
        }
        MoveProcess.Use copy = move.run(name + "-copy-" + run, CAUGHT_UP);
        MoveProcess.Use finish = move.run(name + "-" + run, 0, "--finish");
        move.requireAndClear(records);
        return Map.of(PAUSE, finish.whole().seconds(), "peak RSS MiB", Math.max(copy.peakMiB(), finish.peakMiB()));
    }

    private double drainPushAndHandOver(MoveProcess move, int run, Lab lab) throws Exception {
        try (KagamiServer server = KagamiServer.start(
                        Systems.BASELINE, lab.dir(Systems.BASELINE), lab.options(), name + "-" + run, Map.of());
                Operator operator = new Operator(server.bootstrap())) {
            operator.create("old", lab.sourceBootstrap());
            operator.create("new", move.targetAddress());
            operator.done(PrivateApi.START_MIRROR_TOPICS, "old", move.topic());
            Eventually.mirrored(PATIENCE, lab.sourceBootstrap(), server.bootstrap(), List.of(move.topic()));
            Machine.settle();
            long began = System.nanoTime();
            operator.done(PrivateApi.STOP_MIRROR_TOPICS, "old", move.topic(), "drain");
            operator.done(PrivateApi.PUSH_MIRROR_TOPICS, "new", move.topic());
            operator.done(PrivateApi.HAND_OVER_MIRROR_TOPICS, "new", move.topic());
            return Wait.secondsSince(began);
        }
    }
}
