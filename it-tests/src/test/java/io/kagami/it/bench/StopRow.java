package io.kagami.it.bench;

import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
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
    private static final int PRODUCE_VERSION = 8;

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

    private ManyTopics topics() {
        return ManyTopics.withPartitions(mirrorPartitions);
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
        double mirrored;
        try (FakeSource source = FakeSource.start(lab.options().recordBytes())) {
            topics().fill(source);
            long began = System.nanoTime();
            topics().mirror(source.bootstrap(), destination.ports());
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
            topics().failOver(wire);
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
        topics().forEachSlice(slice -> {
            List<CompletableFuture<Reply>> replies = new ArrayList<>();
            requests(metadata, slice)
                    .forEach((leader, request) ->
                            replies.add(wire.connection(leader).send(request, PRODUCE_VERSION)));
            replies.forEach(pending -> wire.read(pending, reply -> {
                ((ProduceResponseData) reply.body())
                        .responses()
                        .forEach(topic -> topic.partitionResponses()
                                .forEach(p ->
                                        wire.check(p.errorCode(), p.errorMessage(), "Writing to " + topic.name())));
                return null;
            }));
        });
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
