package io.kagami.it.bench;

import io.kagami.it.bench.MoveProcess.Cost;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * How fast a filled topic gets from one Kafka to another. A move is a new process, and MirrorMaker is warm. A move's clock runs from its first
 * fetched record until it has compared, handed over and ended; MirrorMaker's from its first written record to its last.
 */
record MoveRow(String codec, int partitions) implements Row {
    static final MoveRow NONE = new MoveRow("none", 6);
    static final MoveRow ZSTD = new MoveRow("zstd", 6);
    static final MoveRow WIDE = new MoveRow("none", 5_000);

    @Override
    public String name() {
        return "move-" + codec + "-" + partitions;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.MM2, Systems.BARE);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public List<String> traits() {
        return List.of(codec, Integer.toString(partitions));
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String topic = lab.filled(codec, partitions);
        if (lab.needsWarmUp(name())) {
            // It warms up both brokers, and the launcher creates its class-data archive.
            move(topic, "warm-up", lab);
            MoveProcess.fresh(lab, topic).run("warm-up", "--dry-run");
        }
        return switch (system) {
            case Systems.KAGAMI -> move(topic, name() + "-" + run, lab);
            case Systems.BARE -> bare(topic, lab);
            default -> mirrorMaker(topic, lab);
        };
    }

    private Map<String, Double> move(String topic, String label, Lab lab) throws Exception {
        MoveProcess move = MoveProcess.fresh(lab, topic);
        MoveProcess.Use use = move.run(label, "--finish");
        move.requireAndClear(partitions, lab.options().records());
        Map<String, Double> figures = figures(use.copy(), lab);
        figures.put("peak RSS MiB", use.peakMiB());
        figures.put("first byte s", use.whole().minus(use.copy()).seconds());
        return figures;
    }

    private Map<String, Double> bare(String topic, Lab lab) throws Exception {
        MoveProcess move = MoveProcess.fresh(lab, topic);
        Payloads.create(move.targetAddress(), new NewTopic(topic, Lab.onNodeOne(partitions)));
        Machine.settle();
        long self = ProcessHandle.current().pid();
        double cpuBefore = ProcessUse.cpuSeconds(self);
        long began = System.nanoTime();
        new BareMove(lab.source().port(1), move.target().port(1), topic, partitions).run();
        Cost cost = new Cost(Wait.secondsSince(began), ProcessUse.cpuSeconds(self) - cpuBefore);
        move.requireAndClear(partitions, lab.options().records());
        return figures(cost, lab);
    }

    private Map<String, Double> mirrorMaker(String topic, Lab lab) throws Exception {
        int port = MoveProcess.fresh(lab, topic).target().port(1);
        var route = new WarmMirrorMaker.Route(lab.sourceClient(false), List.of(port), topic, partitions, codec);
        long records = lab.options().records();
        long logBytes = Directories.logBytes(lab.source().dataOf(1), topic, partitions);
        return WarmMirrorMaker.of(lab, route)
                .measure(new Copying.Whole(records, records, lab.options().recordBytes(), logBytes), List.of());
    }

    private static Map<String, Double> figures(Cost cost, Lab lab) {
        long records = lab.options().records();
        double bytes = (double) records * lab.options().recordBytes();
        Map<String, Double> figures = new LinkedHashMap<>();
        figures.put("MB/s", bytes / 1e6 / cost.seconds());
        figures.put("records/s", records / cost.seconds());
        figures.put("CPU s/GiB", cost.cpuSeconds() / (bytes / (1 << 30)));
        figures.put("measured s", cost.seconds());
        return figures;
    }
}
