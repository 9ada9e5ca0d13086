package io.kagami.mirror.source;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.ProducerAlias;
import io.kagami.mirror.core.PartitionName;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Finds out whether the source accepts the mirror's writes. Used on the mirror's loop only. */
public final class WriteAccess {
    /** Every Kafka version authorizes a write before it looks for the partition, so this writes nothing. */
    private static final int NO_PARTITION = Integer.MAX_VALUE;

    private static final int TIMEOUT_MS = 5_000;

    private WriteAccess() {}

    /** The missing ACL of each topic that lacks one. */
    public static CompletableFuture<Map<String, Notice>> missing(TargetClient client, List<String> topics) {
        if (topics.isEmpty()) {
            return completedFuture(Map.of());
        }
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .producer(ProducerAlias.of(0, 0), (short) 0, 0)
                .append(0, new byte[0], new byte[0])
                .build();
        ProduceCall call = new ProduceCall();
        topics.forEach(topic -> call.add(new PartitionName(topic, NO_PARTITION), Uuid.ZERO_UUID, batch.duplicate()));
        return client.metadata(topics.get(0))
                .thenCompose(metadata -> client.send(
                        client.cluster().leader(topics.get(0), 0).node(),
                        call.request(TIMEOUT_MS),
                        call.versionMax(),
                        ProduceResponseData.class))
                .thenApply(response -> {
                    Map<String, Notice> missing = new HashMap<>();
                    call.results(response).forEach((at, result) -> {
                        Errors error = Errors.forCode(result.errorCode());
                        if (isDenial(error)) {
                            missing.put(at.topic(), denied(error, at.topic()));
                        }
                    });
                    return missing;
                });
    }

    public static boolean isDenial(Errors error) {
        return error == Errors.TOPIC_AUTHORIZATION_FAILED || error == Errors.CLUSTER_AUTHORIZATION_FAILED;
    }

    public static Notice denied(Errors error, String topic) {
        return error == Errors.CLUSTER_AUTHORIZATION_FAILED
                ? StatusCode.FORWARD_DENIED.of("operation", AclOperation.IDEMPOTENT_WRITE, "resource", "the cluster")
                : StatusCode.FORWARD_DENIED.of("operation", AclOperation.WRITE, "resource", "topic " + topic);
    }
}
