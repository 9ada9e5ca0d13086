package io.kagami.mirror.source;

import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.records.RecordSlices;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;

/** Reads single replicas of the target's partitions, because each is compacted on its own. Used on the mirror's loop only. */
public record TargetReplicas(TargetClient client) {
    /** The last version with topic names. A follower serves consumers from version 11 on. */
    private static final int FETCH_VERSION = FetchRequests.BY_ID - 1;

    /** In the order of their numbers. */
    public CompletableFuture<List<MetadataResponsePartition>> partitions(String topic) {
        return client.sendToAny(MetadataCalls.withOperations(List.of(topic))).thenApply(response -> {
            MetadataResponseTopic found = response.topics().iterator().next();
            TargetClient.check(ApiKeys.METADATA, found.errorCode(), null, AclOperation.DESCRIBE, topic);
            return found.partitions().stream()
                    .sorted(Comparator.comparingInt(MetadataResponsePartition::partitionIndex))
                    .toList();
        });
    }

    /** The replica's batches from an offset on. There are none if it lags, or if a quota holds them back. */
    public CompletableFuture<ByteBuffer> read(int broker, PartitionName at, long offset, int bytes) {
        SourceKey key = new SourceKey(at.topic(), Uuid.ZERO_UUID, at.partition());
        return client.flow()
                .on(client.cluster()
                        .client()
                        .send(broker, FetchRequests.sessionless(key, offset, -1, 0, bytes), FETCH_VERSION)
                        .thenApply(reply -> {
                            try (reply) {
                                return batches((FetchResponseData) reply.body(), at);
                            }
                        }));
    }

    private static ByteBuffer batches(FetchResponseData response, PartitionName at) {
        TargetClient.check(ApiKeys.FETCH, response.errorCode(), null);
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .findFirst()
                .map(data -> {
                    TargetClient.check(ApiKeys.FETCH, data.errorCode(), null, AclOperation.READ, at.topic());
                    ByteBuffer batches = RecordSlices.of(data);
                    return ByteBuffer.allocate(batches.remaining())
                            .put(batches.duplicate())
                            .flip();
                })
                .orElse(ByteBuffer.allocate(0));
    }
}
