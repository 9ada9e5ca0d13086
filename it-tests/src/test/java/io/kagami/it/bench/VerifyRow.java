package io.kagami.it.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** How fast {@code kagami mirrors verify} compares a topic, against the catch-up that has just copied it. The time includes the start of the CLI. */
record VerifyRow() implements Row {
    static final String NAME = "verify";
    static final String SPEED = "verify / catch-up";
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String topic = lab.filled("none", PARTITIONS);
        long bytes = Directories.logBytes(lab.source().dataOf(1), topic, PARTITIONS);
        Machine.settle();
        try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), NAME + "-" + run)) {
            server.awaitClassDataArchive();
            long asked = System.nanoTime();
            server.mirror(lab.sourceClient(false), topic);
            Map<String, Double> copy = Copying.measure(
                    () -> Directories.logBytes(server.data(), topic, PARTITIONS),
                    new Copying.Whole(
                            bytes, lab.options().records(), lab.options().recordBytes(), bytes),
                    asked,
                    List.of(server.pid()),
                    lab.source().process(1).pid(),
                    PATIENCE,
                    PATIENCE);
            Machine.settle();
            long began = System.nanoTime();
            double cliMiB = verify(server, lab.dir("kagami").resolve("verify.log"));
            double rate = bytes / 1e6 / Wait.secondsSince(began);
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("log GiB", copy.get("log GiB"));
            figures.put("catch-up MB/s", copy.get("log MB/s"));
            figures.put("verify MB/s", rate);
            figures.put(SPEED, rate / copy.get("log MB/s"));
            figures.put("catch-up peak RSS MiB", copy.get("peak RSS MiB"));
            figures.put("peak RSS MiB", ProcessUse.peakMiB(server.pid()));
            figures.put("CLI peak RSS MiB", cliMiB);
            return figures;
        }
    }

    /** Returns the peak memory of the CLI. */
    private static double verify(KagamiServer server, Path log) throws IOException {
        try (Child cli = KagamiServer.mirrors(List.of(), server.bootstrap(), log, "verify")) {
            return cli.awaitSuccess(PATIENCE);
        }
    }
}
