package io.kagami.it.bench;

import io.kagami.broker.cluster.ClusterReader;
import io.kagami.broker.core.cluster.ClusterState;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;

/**
 * A failover of many partitions at once: all that is mirrored is stopped with one command while the source is dead, until a client has written
 * to every partition.
 *
 * @param replicated on three nodes with three replicas; otherwise on one node
 */
record StopRow(int mirrorPartitions, boolean replicated) implements Row {
    private static final int PER_TOPIC = 2;
    private static final int TOPICS_PER_REQUEST = 500;
    private static final int PRODUCE_VERSION = 8;
    private static final Duration PATIENCE = Duration.ofMinutes(12);

    private record Destination(String bootstrap, List<Integer> ports, List<Long> pids) {
        double cpuSeconds() {
            return pids.stream().mapToDouble(ProcessUse::cpuSeconds).sum();
        }
    }

    @Override
    public String name() {
        return (replicated ? "cluster-stop-" : "stop-") + mirrorPartitions;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    private List<String> topics() {
        return IntStream.range(0, mirrorPartitions / PER_TOPIC)
                .mapToObj(i -> "many-" + i)
                .toList();
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        Machine.settle();
        if (replicated) {
            try (Trio cluster = Trio.start(system, lab)) {
                return measure(new Destination(cluster.bootstrap(), cluster.ports(), cluster.pids()), lab);
            }
        }
        try (KagamiServer server = KagamiServer.start(lab.dir("kagami"), lab.options(), name() + "-" + run)) {
            Map<String, Double> figures =
                    measure(new Destination(server.bootstrap(), List.of(server.port()), List.of(server.pid())), lab);
            figures.put("metadata records", (double) metadataRecords(server));
            return figures;
        }
    }

    private Map<String, Double> measure(Destination destination, Lab lab) throws IOException {
        List<String> topics = topics();
        double mirrored;
        try (FakeSource source = FakeSource.start(lab.options().recordBytes());
                HighWatermarks watermarks = HighWatermarks.connect(destination.ports())) {
            for (String topic : topics) {
                source.create(topic, PER_TOPIC);
                IntStream.range(0, PER_TOPIC).forEach(p -> source.append(topic, p));
            }
            long began = System.nanoTime();
            KagamiServer.mirror(destination.bootstrap(), Map.of("bootstrap.servers", source.bootstrap()), "many-.*");
            Wait.until(
                    "all is mirrored",
                    PATIENCE,
                    Duration.ofMillis(200L * destination.ports().size()),
                    () -> watermarks.sum(topics, PER_TOPIC) == mirrorPartitions);
            mirrored = Wait.secondsSince(began);
            // what mirroring wrote goes to the disk before, not with the stop
            Machine.settle();
        }
        Map<String, Double> figures = stop(destination);
        figures.put("all mirrored s", mirrored);
        return figures;
    }

    private Map<String, Double> stop(Destination destination) {
        Map<String, Double> figures = new LinkedHashMap<>();
        double cpu = destination.cpuSeconds();
        long began = System.nanoTime();
        try (Wire wire = KagamiServer.wire(destination.bootstrap())) {
            boolean all = false;
            // an answer comes after half a minute at the latest, and says what is left
            while (!all) {
                MirrorResponse answer = wire.mirrors(
                        PrivateApi.STOP_MIRROR_TOPICS,
                        new MirrorTopicsRequest("bench", List.of("all"), List.of(), List.of()),
                        MirrorResponse.class);
                all = answer.errorCode() == 0
                        && answer.topics().size() == topics().size()
                        && answer.topics().stream().allMatch(topic -> topic.errorCode() == 0);
                if (!all && Wait.secondsSince(began) > PATIENCE.toSeconds()) {
                    throw new IllegalStateException("not stopped: " + answer);
                }
            }
            figures.put("answered after s", Wait.secondsSince(began));
            write(wire);
            figures.put("written to after s", Wait.secondsSince(began));
        }
        figures.put("CPU s", destination.cpuSeconds() - cpu);
        figures.put(replicated ? Trio.NODE_RSS : "peak RSS MiB", Trio.largestPeakMiB(destination.pids()));
        return figures;
    }

    /** One record into every partition, with acks=all. */
    private void write(Wire wire) {
        ClusterMetadata metadata = wire.metadata(null);
        List<String> topics = topics();
        for (int from = 0; from < topics.size(); from += TOPICS_PER_REQUEST) {
            List<CompletableFuture<Reply>> replies = new ArrayList<>();
            requests(metadata, topics.subList(from, Math.min(topics.size(), from + TOPICS_PER_REQUEST)))
                    .forEach((leader, request) ->
                            replies.add(wire.connection(leader).send(request, PRODUCE_VERSION)));
            replies.forEach(pending -> wire.read(pending, reply -> {
                ((ProduceResponseData) reply.body()).responses().forEach(topic -> topic.partitionResponses()
                        .forEach(p -> wire.check(p.errorCode(), p.errorMessage(), "Writing to " + topic.name())));
                return null;
            }));
        }
    }

    /** One request for each leader. */
    private static Map<Integer, ProduceRequestData> requests(ClusterMetadata metadata, List<String> topics) {
        ByteBuffer batch =
                new BatchBuilder(Codec.NONE).append(1, null, new byte[10]).build();
        Map<Integer, ProduceRequestData> requests = new LinkedHashMap<>();
        for (String topic : topics) {
            Map<Integer, List<PartitionProduceData>> byLeader = new LinkedHashMap<>();
            for (ClusterMetadata.PartitionInfo partition :
                    metadata.topics().get(topic).partitions()) {
                byLeader.computeIfAbsent(partition.leader(), leader -> new ArrayList<>())
                        .add(new PartitionProduceData()
                                .setIndex(partition.partition())
                                .setRecords(RecordBatches.toRecords(batch)));
            }
            byLeader.forEach((leader, data) -> requests.computeIfAbsent(
                            leader,
                            id -> new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000))
                    .topicData()
                    .add(new TopicProduceData().setName(topic).setPartitionData(data)));
        }
        return requests;
    }

    /** From the record of the stop on; nothing else changes the metadata meanwhile. */
    private static long metadataRecords(KagamiServer server) {
        ClusterState state = ClusterReader.read(server.metadata());
        long stop = state.topics().values().stream()
                .mapToLong(TopicImage::desiredIndex)
                .max()
                .orElseThrow();
        return state.index() - stop + 1;
    }
}
