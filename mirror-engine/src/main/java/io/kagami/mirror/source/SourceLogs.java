package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.loop.Flow;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.admin.OffsetQuery;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Lists the offsets of source partitions and follows whole topics, on one connection of its own per broker. It sends only to the leaders of the last
 * metadata. A future completes on the loop, after all its requests have ended. Used on the mirror's loop only.
 */
public final class SourceLogs {
    private static final int PARTITION_BYTES = 1 << 20;
    private static final int RESPONSE_BYTES = 4 << 20;

    /** A partition's error. */
    public static final class Unreadable extends RuntimeException {
        private static final long serialVersionUID = 1L;
        private final transient PartitionName partition;
        private final Errors error;

        Unreadable(PartitionName partition, Errors error) {
            super(partition.topic() + "-" + partition.partition() + ": " + error.name(), null, false, false);
            this.partition = partition;
            this.error = error;
        }

        public PartitionName partition() {
            return partition;
        }

        public Errors error() {
            return error;
        }
    }

    public record Offset(int broker, long offset) {}

    /** Takes the batches of one partition. */
    public interface Reader {
        /** Returns the offset from which to continue. The buffer is valid only during the call, and its last batch may be incomplete. */
        long read(PartitionName partition, long fromOffset, ByteBuffer batches);
    }

    private final SourceCluster source;
    private final Flow flow;
    private final SourceConnections connections;

    public SourceLogs(MirrorContext mirror, SourceCluster source) {
        this.source = source;
        this.connections = new SourceConnections(source);
        this.flow = mirror.flow();
    }

    private int leader(PartitionName at) {
        return source.leader(at.topic(), at.partition()).node();
    }

    /** @param work gets the broker's part of each list */
    private CompletableFuture<?> onLeaders(
            List<List<PartitionName>> lists,
            Predicate<PartitionName> optional,
            BiFunction<Connection, List<List<PartitionName>>, CompletableFuture<?>> work) {
        Map<Integer, List<List<PartitionName>>> byLeader = new TreeMap<>();
        for (int i = 0; i < lists.size(); i++) {
            for (PartitionName at : lists.get(i)) {
                int leader = leader(at);
                if (leader < 0 && optional.test(at)) {
                    continue;
                } else if (leader < 0) {
                    return CompletableFuture.failedFuture(new Unreadable(at, Errors.LEADER_NOT_AVAILABLE));
                }
                byLeader.computeIfAbsent(leader, any -> lists.stream()
                                .<List<PartitionName>>map(list -> new ArrayList<>())
                                .toList())
                        .get(i)
                        .add(at);
            }
        }
        return CompletableFuture.allOf(byLeader.entrySet().stream()
                .map(led ->
                        connections.to(led.getKey()).thenCompose(connection -> work.apply(connection, led.getValue())))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Returns a result for each lookup. A broker gets its parts of them without a pause, and handles them in this order.
     *
     * @param optional whether a partition's error only leaves it out of the result
     */
    public CompletableFuture<List<Map<PartitionName, Offset>>> list(
            List<List<PartitionName>> lookups, OffsetQuery query, Predicate<PartitionName> optional) {
        List<Map<PartitionName, Offset>> results = lookups.stream()
                .<Map<PartitionName, Offset>>map(lookup -> new HashMap<>())
                .toList();
        return onLeaders(
                        lookups,
                        optional,
                        (connection, led) -> CompletableFuture.allOf(IntStream.range(0, lookups.size())
                                .mapToObj(i -> list(connection, led.get(i), query, optional, results.get(i)))
                                .toArray(CompletableFuture<?>[]::new)))
                .thenApply(done -> results);
    }

    private CompletableFuture<?> list(
            Connection connection,
            List<PartitionName> partitions,
            OffsetQuery query,
            Predicate<PartitionName> optional,
            Map<PartitionName, Offset> into) {
        if (partitions.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return flow.on(source.listOffsets(TargetLogs.topicPartitions(partitions), query)
                        .sendTo(connection::send))
                .thenAccept(results -> results.forEach((partition, result) -> {
                    PartitionName at = new PartitionName(partition.topic(), partition.partition());
                    if (result.ok() && result.value() >= 0) {
                        into.put(at, new Offset(connection.node().id(), result.value()));
                    } else if (!optional.test(at)) {
                        throw new Unreadable(at, result.ok() ? Errors.OFFSET_NOT_AVAILABLE : result.error());
                    }
                }));
    }

    /**
     * Reads partitions of one topic up to the high watermarks that they have now, or further.
     *
     * @param positions are moved along, also if the read fails
     */
    public CompletableFuture<?> read(Uuid topicId, Map<PartitionName, Long> positions, Reader reader) {
        Map<PartitionName, Long> targets = new HashMap<>();
        return onLeaders(
                List.of(List.copyOf(positions.keySet())),
                at -> false,
                (connection, led) -> flow.iterate(led.get(0), List::isEmpty, behind -> {
                    String topic = behind.get(0).topic();
                    SourceKey key = new SourceKey(topic, topicId, 0);
                    Map<Integer, Long> offsets =
                            behind.stream().collect(Collectors.toMap(PartitionName::partition, positions::get));
                    FetchRequestData request = FetchRequests.immediate(
                            key,
                            offsets,
                            partition -> source.fencingEpoch(topic, partition),
                            PARTITION_BYTES,
                            RESPONSE_BYTES);
                    return flow.on(connection.send(request, source.fetchVersionMax(key)))
                            .thenApply(reply -> {
                                try (reply) {
                                    return onFetched(
                                            (FetchResponseData) reply.body(), behind, positions, targets, reader);
                                }
                            });
                }));
    }

    /** Returns the partitions that are still behind. */
    private static List<PartitionName> onFetched(
            FetchResponseData response,
            List<PartitionName> requested,
            Map<PartitionName, Long> positions,
            Map<PartitionName, Long> targets,
            Reader reader) {
        if (response.errorCode() != 0) {
            throw new Unreadable(requested.get(0), Errors.forCode(response.errorCode()));
        }
        boolean progress = false;
        for (PartitionData data : response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList()) {
            PartitionName at = new PartitionName(requested.get(0).topic(), data.partitionIndex());
            if (data.errorCode() != 0 || !positions.containsKey(at)) {
                throw new Unreadable(
                        at, data.errorCode() == 0 ? Errors.UNKNOWN_SERVER_ERROR : Errors.forCode(data.errorCode()));
            }
            targets.putIfAbsent(at, data.highWatermark());
            long from = positions.get(at);
            positions.put(at, reader.read(at, from, RecordSlices.of(data)));
            progress |= positions.get(at) > from;
        }
        List<PartitionName> behind = requested.stream()
                .filter(at -> positions.get(at) < targets.getOrDefault(at, Long.MAX_VALUE))
                .toList();
        if (!progress && !behind.isEmpty()) {
            throw new Unreadable(
                    behind.get(0),
                    response.throttleTimeMs() > 0 ? Errors.THROTTLING_QUOTA_EXCEEDED : Errors.OFFSET_NOT_AVAILABLE);
        }
        return behind;
    }

    public void close() {
        connections.close();
    }
}
