package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Wire;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;

/**
 * The first sync of many groups from Apache Kafka, timed from the config change that selects them. Records are produced one after another
 * meanwhile; the longest wait for one on the destination shows whether fetching goes on.
 */
record GroupsRow(int groups) implements Row {
    private static final String TOPIC = "consumed";
    private static final int PARTITIONS = 3;
    private static final int COMMITS_IN_FLIGHT = 100;
    /** Longer than the shortest pause between two rounds, so that the measured round is not held back. */
    private static final int WARM_SECONDS = 12;

    private static final int PATIENCE_SECONDS = 120;
    private static final Duration LOOK = Duration.ofMillis(5);

    @Override
    public String name() {
        return "groups-" + groups;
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
        Map<String, String> config = new HashMap<>(Lab.everyBroker());
        config.put("group.coordinator.append.linger.ms", "0");
        try (ForkedKafka source = ForkedKafka.start(new ForkedKafka.Options(
                        Lab.KAFKA_VERSION, 1, Directories.fresh(lab.dir("groups-source")), config, Lab.KAFKA_HEAP));
                KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), name() + "-" + run);
                KafkaProducer<byte[], byte[]> producer = Payloads.producer(source.bootstrap(), Map.of());
                RawClient destination = new RawClient(server.port());
                Wire wire = server.wire()) {
            Payloads.create(source.bootstrap(), new NewTopic(TOPIC, PARTITIONS, (short) 1));
            commit(source.bootstrap());
            Machine.settle();
            server.mirror(Map.of("bootstrap.servers", source.bootstrap(), "groups.include", "none"), TOPIC);
            long warming = System.nanoTime();
            while (Wait.secondsSince(warming) < WARM_SECONDS) {
                recordDelayMs(producer, destination);
            }
            double cpu = ProcessUse.cpuSeconds(server.pid());
            long began = System.nanoTime();
            selectAllGroups(wire);
            double longestMs = 0;
            while (!synced(wire)) {
                requireInTime("the sync", began);
                longestMs = Math.max(longestMs, recordDelayMs(producer, destination));
            }
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("synced after s", Wait.secondsSince(began));
            figures.put("longest record delay ms", longestMs);
            figures.put("CPU s", ProcessUse.cpuSeconds(server.pid()) - cpu);
            figures.put("peak RSS MiB", ProcessUse.peakMiB(server.pid()));
            figures.put("drained after s", drain(wire));
            return figures;
        } finally {
            Directories.remove(lab.dir("groups-source"));
        }
    }

    private void commit(String bootstrap) throws Exception {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        IntStream.range(0, PARTITIONS)
                .forEach(p -> offsets.put(new TopicPartition(TOPIC, p), new OffsetAndMetadata(0)));
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", bootstrap))) {
            for (int from = 0; from < groups; from += COMMITS_IN_FLIGHT) {
                KafkaFuture.allOf(IntStream.range(from, Math.min(groups, from + COMMITS_IN_FLIGHT))
                                .mapToObj(i -> admin.alterConsumerGroupOffsets("group-" + i, offsets)
                                        .all())
                                .toArray(KafkaFuture<?>[]::new))
                        .get();
            }
        }
    }

    /** From the source's acknowledgement of one record until the destination has it. */
    private static double recordDelayMs(KafkaProducer<byte[], byte[]> producer, RawClient destination)
            throws Exception {
        long offset = producer.send(new ProducerRecord<>(TOPIC, 0, null, new byte[100]))
                .get()
                .offset();
        long began = System.nanoTime();
        do {
            requireInTime("mirroring a record", began);
            Wait.pass(LOOK);
        } while (destination.ends(TOPIC, PARTITIONS)[0] <= offset);
        return Wait.secondsSince(began) * 1000;
    }

    private static void requireInTime(String what, long began) {
        if (Wait.secondsSince(began) > PATIENCE_SECONDS) {
            throw new IllegalStateException(what + " took more than " + PATIENCE_SECONDS + " s");
        }
    }

    private static void selectAllGroups(Wire wire) {
        AlterConfigsResource mirror =
                new AlterConfigsResource().setResourceType(MirrorResource.TYPE).setResourceName("bench");
        mirror.configs().add(new AlterableConfig().setName("groups.include").setValue(".*"));
        IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
        request.resources().add(mirror);
        wire.read(wire.client().sendToAny(request), reply -> {
            ((IncrementalAlterConfigsResponseData) reply.body())
                    .responses()
                    .forEach(result -> wire.check(result.errorCode(), result.errorMessage(), "Selecting the groups"));
            return null;
        });
    }

    private boolean synced(Wire wire) {
        DescribeClusterMirrorsResponse response = wire.mirrors(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(List.of("bench"), false, null, List.of(), false),
                DescribeClusterMirrorsResponse.class);
        return response.mirrors().get(0).syncs().stream()
                .filter(sync -> sync.name().equals("groups"))
                .flatMap(sync -> sync.details().info().stream())
                .anyMatch(note ->
                        String.valueOf(groups * PARTITIONS).equals(note.values().get("offsets")));
    }

    /** Returns the seconds that a drain takes, and checks that its receipt lists or counts every offset. */
    private double drain(Wire wire) {
        long began = System.nanoTime();
        MirrorResponse stop = wire.mirrors(
                PrivateApi.STOP_MIRROR_TOPICS,
                new MirrorTopicsRequest("bench", List.of(TOPIC), List.of(), List.of("drain")),
                MirrorResponse.class);
        double seconds = Wait.secondsSince(began);
        ReadMirrorLedgerResponse receipts = wire.mirrors(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerRequest(true, "bench", List.of(), 0),
                ReadMirrorLedgerResponse.class);
        String json = String.join("", receipts.texts());
        long listed = Pattern.compile("\"offset\": ?0").matcher(json).results().count();
        long omitted = Pattern.compile("\"groupsOmitted\": ?(\\d+)")
                .matcher(json)
                .results()
                .mapToLong(match -> Long.parseLong(match.group(1)))
                .sum();
        long offsets = listed + omitted;
        if (offsets != (long) groups * PARTITIONS) {
            throw new IllegalStateException("the receipt has " + offsets + " offsets: " + stop);
        }
        return seconds;
    }
}
