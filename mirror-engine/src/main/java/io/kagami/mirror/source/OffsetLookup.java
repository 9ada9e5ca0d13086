package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Failure;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Looks up log start offsets (ListOffsets) and epoch end offsets (OffsetForLeaderEpoch) on the source. Lookups are batched by leader. Used
 * on the mirror's loop only.
 */
public final class OffsetLookup {
    private static final int PARTITIONS_PER_REQUEST = 500;
    private static final long EARLIEST = -2;
    private static final long INTERVAL_MS = 50;

    private final SourceCluster source;
    private final PacedQueue<Request> requested;

    /**
     * @param lastEpoch the epoch whose end offset is wanted, or -1 for the log start offset only
     * @param then runs once on the loop
     */
    public record Request(String topic, int partition, int lastEpoch, Consumer<Response> then) {}

    /**
     * @param error null on success
     * @param epochEnd null if it was not requested, or the source does not serve OffsetForLeaderEpoch to this client
     */
    public record Response(Errors error, String text, long sourceStart, EpochAnswer epochEnd) {
        public boolean ok() {
            return error == null;
        }

        /** The failure of an alignment that was {@link #refused}. */
        public Failure refusal(String topic) {
            return error == Errors.TOPIC_AUTHORIZATION_FAILED
                    ? Failure.untilResolved(StatusCode.READ_DENIED.of(topic))
                    : Failure.retryable(StatusCode.ALIGNMENT_FAILED.of(text));
        }

        /** Whether the error would persist after a metadata refresh or a reconnect. */
        public boolean refused() {
            return error == Errors.TOPIC_AUTHORIZATION_FAILED
                    || error == Errors.UNSUPPORTED_VERSION
                    || error == Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT;
        }
    }

    OffsetLookup(MirrorContext mirror, SourceCluster source) {
        this.source = source;
        this.requested = new PacedQueue<>(mirror.executor(), () -> INTERVAL_MS, this::flush);
    }

    public void request(Request request) {
        requested.add(request);
    }

    private void flush(List<Request> batch) {
        Map<Integer, List<Request>> byNode = new HashMap<>();
        Set<TopicPartition> named = new HashSet<>();
        for (Request q : batch) {
            if (named.add(new TopicPartition(q.topic(), q.partition()))) {
                byNode.computeIfAbsent(source.leader(q.topic(), q.partition()).node(), n -> new ArrayList<>())
                        .add(q);
            } else {
                requested.add(q); // Kafka rejects a partition that one request names twice.
            }
        }
        for (Map.Entry<Integer, List<Request>> e : byNode.entrySet()) {
            List<Request> all = e.getValue();
            for (int from = 0; from < all.size(); from += PARTITIONS_PER_REQUEST) {
                List<Request> some = all.subList(from, Math.min(all.size(), from + PARTITIONS_PER_REQUEST));
                if (e.getKey() < 0) {
                    some.forEach(q -> q.then()
                            .accept(failed(Errors.LEADER_NOT_AVAILABLE, "the partition has no leader on the source")));
                } else {
                    requestStarts(e.getKey(), some);
                }
            }
        }
    }

    private void requestStarts(int node, List<Request> lookups) {
        Map<String, ListOffsetsTopic> topics = new HashMap<>();
        for (Request q : lookups) {
            topics.computeIfAbsent(q.topic(), name -> new ListOffsetsTopic().setName(name))
                    .partitions()
                    .add(new ListOffsetsPartition()
                            .setPartitionIndex(q.partition())
                            .setCurrentLeaderEpoch(source.fencingEpoch(q.topic(), q.partition()))
                            .setTimestamp(EARLIEST));
        }
        ListOffsetsRequestData request =
                new ListOffsetsRequestData().setReplicaId(-1).setTopics(new ArrayList<>(topics.values()));
        source.send(
                node,
                request,
                reply -> onStarts(node, lookups, reply),
                failure -> failAll(lookups, Texts.reason(failure)));
    }

    private void onStarts(int node, List<Request> lookups, Reply reply) {
        Map<String, Map<Integer, ListOffsetsResponseData.ListOffsetsPartitionResponse>> responses = new HashMap<>();
        try (reply) {
            ListOffsetsResponseData body = (ListOffsetsResponseData) reply.body();
            body.topics().forEach(t -> t.partitions().forEach(p -> responses
                    .computeIfAbsent(t.name(), n -> new HashMap<>())
                    .put(p.partitionIndex(), p)));
        }
        Map<Request, Long> starts = new HashMap<>();
        List<Request> withEpoch = new ArrayList<>();
        for (Request q : lookups) {
            var response = responses.getOrDefault(q.topic(), Map.of()).get(q.partition());
            if (response == null || response.errorCode() != 0) {
                q.then().accept(failed(code(response, a -> a.errorCode()), "ListOffsets"));
            } else if (q.lastEpoch() < 0) {
                q.then().accept(new Response(null, null, response.offset(), null));
            } else {
                starts.put(q, response.offset());
                withEpoch.add(q);
            }
        }
        if (!withEpoch.isEmpty()) {
            requestEpochs(node, withEpoch, starts);
        }
    }

    private void requestEpochs(int node, List<Request> lookups, Map<Request, Long> starts) {
        OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
        for (Request q : lookups) {
            OffsetForLeaderTopic topic = topics.find(q.topic());
            if (topic == null) {
                topic = new OffsetForLeaderTopic().setTopic(q.topic());
                topics.add(topic);
            }
            topic.partitions()
                    .add(new OffsetForLeaderPartition()
                            .setPartition(q.partition())
                            .setCurrentLeaderEpoch(source.fencingEpoch(q.topic(), q.partition()))
                            .setLeaderEpoch(q.lastEpoch()));
        }
        source.send(
                node,
                new OffsetForLeaderEpochRequestData().setReplicaId(-1).setTopics(topics),
                reply -> onEpochs(lookups, starts, reply),
                failure -> {
                    if (failure instanceof UnsupportedApi) {
                        lookups.forEach(q -> q.then().accept(new Response(null, null, starts.get(q), null)));
                    } else {
                        failAll(lookups, Texts.reason(failure));
                    }
                });
    }

    private void onEpochs(List<Request> lookups, Map<Request, Long> starts, Reply reply) {
        Map<String, Map<Integer, OffsetForLeaderEpochResponseData.EpochEndOffset>> responses = new HashMap<>();
        try (reply) {
            OffsetForLeaderEpochResponseData body = (OffsetForLeaderEpochResponseData) reply.body();
            body.topics().forEach(t -> t.partitions().forEach(p -> responses
                    .computeIfAbsent(t.topic(), n -> new HashMap<>())
                    .put(p.partition(), p)));
        }
        for (Request q : lookups) {
            var response = responses.getOrDefault(q.topic(), Map.of()).get(q.partition());
            Errors error = code(response, a -> a.errorCode());
            if (error == Errors.CLUSTER_AUTHORIZATION_FAILED || error == Errors.UNSUPPORTED_VERSION) {
                q.then().accept(new Response(null, null, starts.get(q), null));
            } else if (error != Errors.NONE) {
                q.then().accept(failed(error, "OffsetForLeaderEpoch"));
            } else {
                EpochAnswer end = new EpochAnswer(response.leaderEpoch(), response.endOffset());
                q.then().accept(new Response(null, null, starts.get(q), end));
            }
        }
    }

    private static <T> Errors code(T response, ToIntFunction<T> errorCode) {
        return response == null ? Errors.UNKNOWN_SERVER_ERROR : Errors.forCode((short) errorCode.applyAsInt(response));
    }

    private static Response failed(Errors error, String what) {
        return new Response(error, what + ": " + error.name(), -1, null);
    }

    private static void failAll(List<Request> lookups, String text) {
        Response response = new Response(Errors.NETWORK_EXCEPTION, text, -1, null);
        lookups.forEach(q -> q.then().accept(response));
    }
}
