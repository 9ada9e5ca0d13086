package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A client fetches one partition that was offloaded to a directory. Kafka uses the LocalTieredStorage of its tests.
 * The second pass counts, so the files are in the page cache.
 */
record BucketFileRow() implements Row {
    static final String NAME = "bucket-read-file";

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        int mebibytes = lab.options().sizeMiB() / 2;
        Path bucket = Directories.fresh(lab.dir("bucket"));
        Path dir = Directories.fresh(lab.dir("tiered-" + system));
        try {
            if (system.equals(Systems.KAFKA)) {
                try (ForkedKafka kafka = startKafka(dir, bucket, plugIn(lab))) {
                    return History.offloaded(kafka.port(1), mebibytes, lab.options())
                            .measure(kafka.process(1).pid());
                }
            }
            Map<String, String> settings = History.settings(Map.of("bucket.url", "file:" + bucket));
            try (KagamiServer server = KagamiServer.start(system, dir, lab.options(), NAME + "-" + run, settings)) {
                return History.offloaded(server.port(), mebibytes, lab.options())
                        .measure(server.pid());
            }
        } finally {
            Directories.remove(bucket);
        }
    }

    private static ForkedKafka startKafka(Path dir, Path bucket, Path plugIn) {
        Map<String, String> props = new HashMap<>(Lab.everyBroker());
        props.put("remote.log.storage.system.enable", "true");
        props.put(
                "remote.log.storage.manager.class.name",
                "org.apache.kafka.server.log.remote.storage.LocalTieredStorage");
        props.put("remote.log.metadata.manager.listener.name", "PLAINTEXT");
        props.put("remote.log.manager.task.interval.ms", "1000");
        props.put("rsm.config.dir", bucket.toString());
        props.put("rlmm.config.remote.log.metadata.topic.replication.factor", "1");
        props.put("rlmm.config.remote.log.metadata.topic.min.isr", "1");
        props.put("rlmm.config.remote.log.metadata.topic.num.partitions", "1");
        props.put("log.initial.task.delay.ms", "1000");
        props.put("log.retention.check.interval.ms", "1000");
        return ForkedKafka.start(new ForkedKafka.Options(
                Lab.KAFKA_VERSION,
                1,
                dir,
                props,
                Lab.KAFKA_HEAP,
                new ForkedKafka.Extensions(List.of(), List.of(), List.of(plugIn))));
    }

    private static Path plugIn(Lab lab) throws IOException {
        Path jar = lab.dir("kafka-storage-" + Lab.KAFKA_VERSION + "-test.jar");
        if (!Files.exists(jar)) {
            List<String> command = List.of(
                    "mvn",
                    "-B",
                    "-N",
                    "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy",
                    "-Dartifact=org.apache.kafka:kafka-storage:" + Lab.KAFKA_VERSION + ":jar:test",
                    "-DoutputDirectory=" + jar.getParent());
            try (Child maven = Child.start("Maven", command, Map.of(), lab.dir("plug-in.log"))) {
                maven.awaitSuccess(Duration.ofMinutes(5));
            }
        }
        return jar;
    }
}
