package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * How fast a filled topic gets from one Kafka to another, with both JVMs warm. Both clocks start with the first copied record. A move's runs
 * until the command has compared, handed over and ended; MirrorMaker's until it has written the last record. The cold figures and the RSS are
 * those of a new process.
 */
record MoveRow(String codec) implements Row {
    static final MoveRow NONE = new MoveRow("none");
    static final MoveRow ZSTD = new MoveRow("zstd");
    static final int PARTITIONS = 6;

    @Override
    public String name() {
        return "move-" + codec + "-" + PARTITIONS;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.MM2);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public List<String> traits() {
        return List.of(codec, Integer.toString(PARTITIONS));
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String topic = lab.filled(codec, PARTITIONS);
        long records = lab.options().records();
        if (lab.needsWarmUp(name())) {
            // It warms up both brokers, and the launcher creates its class-data archive.
            move(topic, records, "warm-up", lab);
            MoveProcess.fresh(lab, topic, PARTITIONS).run("warm-up", 0, "--dry-run");
            move(topic, records, "warm-up", lab);
        }
        if (system.equals(Systems.KAGAMI)) {
            MoveProcess.Use cold = move(topic, records, name() + "-" + run, lab);
            MoveProcess.Cost warm = lab.keep(
                            "warm-move", WarmMove.class, () -> new WarmMove(lab.dir("warm-move"), cold.launched()))
                    .measure(lab, topic, records);
            return figures(warm, cold, records, (double) records * lab.options().recordBytes());
        }
        ForkedKafka target = MoveProcess.fresh(lab, topic, PARTITIONS).target();
        var route =
                new WarmMirrorMaker.Route(lab.sourceClient(false), List.of(target.port(1)), topic, PARTITIONS, codec);
        long logBytes = Directories.logBytes(lab.source().dataOf(1), topic, PARTITIONS);
        return WarmMirrorMaker.of(lab, route)
                .measure(new Copying.Whole(records, records, lab.options().recordBytes(), logBytes), List.of());
    }

    private static MoveProcess.Use move(String topic, long records, String label, Lab lab) throws Exception {
        MoveProcess move = MoveProcess.fresh(lab, topic, PARTITIONS);
        MoveProcess.Use use = move.run(label, 0, "--finish");
        move.requireAndClear(records);
        return use;
    }

    private static Map<String, Double> figures(
            MoveProcess.Cost warm, MoveProcess.Use cold, long records, double bytes) {
        double gib = bytes / (1 << 30);
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("MB/s", bytes / 1e6 / warm.seconds());
        figures.put("records/s", records / warm.seconds());
        figures.put("CPU s/GiB", warm.cpuSeconds() / gib);
        figures.put("measured s", warm.seconds());
        figures.put("peak RSS MiB", cold.peakMiB());
        figures.put("cold records/s", records / cold.copy().seconds());
        figures.put("cold CPU s/GiB", cold.copy().cpuSeconds() / gib);
        figures.put("first byte s", cold.whole().minus(cold.copy()).seconds());
        return figures;
    }
}
