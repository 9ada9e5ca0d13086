package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Prepares the data directories of {@link StoredBroker}s, and reuses them in later runs and invocations. Kafka's segments are generated,
 * and Kagami mirrors them, so that its files are those that it writes itself. A directory is reused only while its label names the wanted content.
 *
 * @param config of the measured broker, in addition to its defaults
 * @param recording names Kagami's flight recording
 */
record Shelves(Lab lab, GeneratedLogs logs, Map<String, String> config, String recording) {
    private static final String LABEL = "content";
    private static final String COMMAND = "command";
    private static final String PORT = "port";
    /** Logs are prepared again when the runs' writes have made them this much larger. */
    private static final double GROWTH_MAX = 1.25;

    /** A broker that accepts writes. Kagami has failed over, and its source is down. */
    StoredBroker writable(String system) throws Exception {
        if (system.equals(Systems.KAFKA)) {
            return kafka();
        }
        String label = logs + " writable";
        if (!holds(system, label)) {
            try (StoredBroker source = kafka();
                    StoredBroker standby = standby(system, source)) {
                take(system);
                standby.start();
                try (Child failover = mirrors(standby, "failover", "--topics", "all", "--force", "--yes")) {
                    failover.awaitSuccess(standby.patience());
                }
            }
            label(system, label);
        }
        StoredBroker broker = kagami(system);
        broker.recover();
        return broker;
    }

    StoredBroker kafka() throws Exception {
        lab.quiet();
        if (!holds(Systems.KAFKA, logs.toString())) {
            generate();
            label(Systems.KAFKA, logs.toString());
        }
        StoredBroker broker = existingKafka();
        broker.recover();
        return broker;
    }

    /** Starts the source, and returns a stopped Kagami that mirrors it. */
    StoredBroker standby(String system, StoredBroker source) throws IOException {
        source.start();
        if (!holds(system, standbyLabel())) {
            Progress.say("mirroring " + logs);
            Directories.fresh(dir(system));
            try (StoredBroker standby = kagami(system)) {
                standby.spawn(List.of());
                standby.await("Kagami serves", () -> RawClient.serves(standby.port()));
                KagamiServer.mirror(
                        standby.bootstrap(),
                        Map.of("bootstrap.servers", source.bootstrap()),
                        GeneratedLogs.TOPIC + "," + GeneratedLogs.OTHER_TOPIC);
                long[] ends = source.ends();
                standby.await("the logs are mirrored", () -> Arrays.equals(standby.ends(), ends));
            }
            returnStandby(system);
        }
        StoredBroker standby = kagami(system);
        standby.recover();
        return standby;
    }

    /** Call it before a change that makes the directory unfit for other runs. */
    void take(String system) throws IOException {
        Files.delete(dir(system).resolve(LABEL));
    }

    /** The directory is that of a standby again. */
    void returnStandby(String system) throws IOException {
        label(system, standbyLabel());
    }

    /** Starts a subcommand of {@code kagami mirrors} for the standby's mirror. */
    Child mirrors(StoredBroker standby, String... arguments) throws IOException {
        return KagamiServer.mirrors(
                List.of(), standby.bootstrap(), standby.data().resolveSibling("cli.log"), arguments);
    }

    /** A standby is of no use with another source cluster. */
    private String standbyLabel() throws IOException {
        return logs + " mirrored from " + Files.readString(dir(Systems.KAFKA).resolve("cluster.id"));
    }

    private void generate() throws IOException, InterruptedException {
        Progress.say("generating " + logs);
        Path dir = Directories.fresh(dir(Systems.KAFKA));
        try (ForkedKafka kafka = ForkedKafka.start(
                new ForkedKafka.Options(Lab.KAFKA_VERSION, 1, dir, Lab.everyBroker(), Lab.KAFKA_HEAP))) {
            Payloads.create(kafka.bootstrap(), logs.topics());
            // ForkedKafka can neither enter a cgroup nor wait for a long recovery, so the later starts repeat its
            // command.
            Files.write(
                    dir.resolve(COMMAND),
                    ProcessUse.commandLine(kafka.process(1).pid()));
            Files.writeString(dir.resolve(PORT), Integer.toString(kafka.port(1)));
        }
        long records = logs.write(data(Systems.KAFKA));
        Machine.settle();
        try (StoredBroker kafka = existingKafka()) {
            kafka.start();
            long served = Arrays.stream(kafka.ends()).sum();
            if (served != records) {
                throw new IllegalStateException("Kafka serves " + served + " of " + records + " generated records");
            }
        }
    }

    private StoredBroker existingKafka() throws IOException {
        Path dir = dir(Systems.KAFKA);
        List<String> command = Stream.concat(
                        Files.readAllLines(dir.resolve(COMMAND)).stream(),
                        config.entrySet().stream()
                                .flatMap(entry -> Stream.of("--override", entry.getKey() + "=" + entry.getValue())))
                .toList();
        return new StoredBroker(
                logs,
                Integer.parseInt(Files.readString(dir.resolve(PORT))),
                data(Systems.KAFKA),
                wrapper -> Child.start(
                        "Kafka",
                        Stream.concat(wrapper.stream(), command.stream()).toList(),
                        Map.of(),
                        dir.resolve("kafka.log")));
    }

    private StoredBroker kagami(String system) throws IOException {
        lab.quiet();
        KagamiServer server = KagamiServer.stopped(system, dir(system), lab.options(), recording, config);
        return new StoredBroker(logs, server.port(), server.data(), server::spawn);
    }

    private boolean holds(String system, String label) throws IOException {
        Path file = dir(system).resolve(LABEL);
        return Files.exists(file)
                && Files.readString(file).equals(label)
                && Directories.logBytes(data(system), GeneratedLogs.TOPIC, logs.partitions())
                        <= GROWTH_MAX * logs.bytes();
    }

    private void label(String system, String label) throws IOException {
        Files.writeString(dir(system).resolve(LABEL), label);
    }

    private Path dir(String system) {
        return lab.dir("stored").resolve(system + "-" + logs.shelf());
    }

    private Path data(String system) {
        return dir(system).resolve(system.equals(Systems.KAFKA) ? "data1" : "data");
    }
}
