package io.kagami.it.bench;

import io.kagami.it.support.BucketView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;

/**
 * The time from {@code kagami bucket recover} until the new node returns the oldest record, and again with ten times the data.
 * Each time is the median of three recoveries from a {@code file:} store.
 */
record BucketFirstRecordRow() implements Row {
    static final String NAME = "bucket-first-record";
    static final String RATIO = "tenfold data against single";
    private static final int RECOVERIES = 3;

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
        lab.quiet();
        Options options = lab.options();
        Path directory = Directories.fresh(lab.dir("bucket"));
        Map<String, String> settings = Map.of("bucket.url", "file:" + directory, "bucket.interval.ms", "3000");
        Map<String, Double> figures = new LinkedHashMap<>();
        try (BucketView bucket = new BucketView(settings);
                KagamiServer original =
                        KagamiServer.start(system, lab.dir("kagami"), options, NAME + "-" + run, settings);
                KagamiServer recovered =
                        KagamiServer.start(lab.dir("recovered"), options, NAME + "-recovered-" + run)) {
            recovered.stop();
            recovered.writeConfig(settings);
            original.awaitClassDataArchive();
            Payloads.create(original.bootstrap(), new NewTopic(History.TOPIC, 1, (short) 1));
            long records = History.append(original.bootstrap(), options.brokerMiB(), options);
            bucket.awaitRecords(History.TOPIC, records);
            figures.put("single data s", medianSeconds(recovered));
            records += History.append(original.bootstrap(), 9 * options.brokerMiB(), options);
            bucket.awaitRecords(History.TOPIC, records);
            figures.put("tenfold data s", medianSeconds(recovered));
        } finally {
            Directories.remove(directory);
        }
        figures.put(RATIO, figures.get("tenfold data s") / figures.get("single data s"));
        return figures;
    }

    private static double medianSeconds(KagamiServer node) throws IOException {
        double[] seconds = new double[RECOVERIES];
        for (int i = 0; i < RECOVERIES; i++) {
            Directories.remove(node.data());
            Machine.settle();
            long began = System.nanoTime();
            node.recover();
            node.spawn();
            new History(node.awaitServing().port(), 1).fetchAll();
            seconds[i] = Wait.secondsSince(began);
            node.stop();
        }
        return Spread.of(seconds).median();
    }
}
