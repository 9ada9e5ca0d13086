package io.kagami.mirror;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.UnusableListing;
import io.kagami.protocol.codec.PrivateMessages;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** A source with one broker, which responds at once and without a socket. It lacks every API that has no handler. */
public final class StubSource implements ClusterClient {
    private static final Node NODE = new Node(1, "127.0.0.1", 1);

    public final Map<String, ClusterMetadata.Topic> topics = new TreeMap<>();

    /** By partition, for all topics. ListOffsets fails for any other partition. */
    public final Map<Integer, Long> startOffsets = new HashMap<>();

    public final Map<Integer, Long> endOffsets = new HashMap<>();

    /** The overrides of every topic. */
    public final Map<String, String> configs = new TreeMap<>();

    /** By group, its offset in the first partition of every topic. */
    public final Map<String, Long> groups = new TreeMap<>();

    /** They are not listed, and OffsetFetch refuses them. */
    public final Set<String> deniedGroups = new HashSet<>();

    public final List<FetchPartition> fetches = new ArrayList<>();
    /** Metadata then has only the topics that a request names. */
    public boolean tooLargeToList;

    public Errors configsError = Errors.NONE;

    /** For the partitions without an offset. */
    public Errors listOffsetsError = Errors.KAFKA_STORAGE_ERROR;

    /** Responses wait for it. */
    public CompletableFuture<Void> responding = completedFuture(null);

    private final Map<Class<?>, Function<ApiMessage, ApiMessage>> handlers = new HashMap<>();

    private record Response(ApiMessage body, short version, int sizeInBytes) implements Reply {
        @Override
        public void close() {}
    }

    StubSource() {
        on(ListOffsetsRequestData.class, this::listOffsets);
        on(DescribeConfigsRequestData.class, this::describeConfigs);
        on(
                ListGroupsRequestData.class,
                request -> new ListGroupsResponseData()
                        .setGroups(groups.keySet().stream()
                                .filter(group -> !deniedGroups.contains(group))
                                .map(group ->
                                        new ListedGroup().setGroupId(group).setProtocolType("consumer"))
                                .toList()));
        on(
                OffsetFetchRequestData.class,
                request -> new OffsetFetchResponseData()
                        .setGroups(request.groups().stream()
                                .map(group -> offsetsOf(group.groupId()))
                                .toList()));
    }

    /** An exception of the handler fails the request. */
    public <T extends ApiMessage> void on(Class<T> type, Function<T, ApiMessage> handler) {
        handlers.put(type, request -> handler.apply(type.cast(request)));
    }

    public void putTopic(String name, Uuid topicId, int partitions, Errors error) {
        topics.put(
                name,
                new ClusterMetadata.Topic(
                        name,
                        topicId,
                        false,
                        error.code(),
                        IntStream.range(0, partitions)
                                .mapToObj(number -> new ClusterMetadata.PartitionInfo(number, (short) 0, NODE.id(), 0))
                                .toList()));
    }

    /** @param partition the response for a fetch offset; null for one that a quota has emptied */
    public void onFetch(LongFunction<PartitionData> partition) {
        on(FetchRequestData.class, request -> {
            FetchPartition wanted = request.topics().get(0).partitions().get(0);
            fetches.add(wanted);
            PartitionData data = partition.apply(wanted.fetchOffset());
            return data == null
                    ? new FetchResponseData().setThrottleTimeMs(100)
                    : new FetchResponseData()
                            .setResponses(List.of(
                                    new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(data))));
        });
    }

    public static PartitionData records(ByteBuffer batches) {
        return new PartitionData().setRecords(MemoryRecords.readableRecords(batches));
    }

    /**
     * The response to an OffsetFetch before version 8, for the first partition.
     *
     * @param topic null if the group has no offset
     */
    public static ApiMessage offsetOfOneGroup(String topic, long offset) {
        var row = new OffsetFetchResponseData.OffsetFetchResponsePartition().setCommittedOffset(offset);
        return new OffsetFetchResponseData()
                .setTopics(Stream.ofNullable(topic)
                        .map(name -> new OffsetFetchResponseData.OffsetFetchResponseTopic()
                                .setName(name)
                                .setPartitions(List.of(row)))
                        .toList());
    }

    private ApiMessage listOffsets(ListOffsetsRequestData request) {
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        for (var topic : request.topics()) {
            var rows = new ListOffsetsResponseData.ListOffsetsTopicResponse().setName(topic.name());
            for (var partition : topic.partitions()) {
                long offset = (partition.timestamp() == -1 ? endOffsets : startOffsets)
                        .getOrDefault(partition.partitionIndex(), -1L);
                rows.partitions()
                        .add(new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                                .setPartitionIndex(partition.partitionIndex())
                                .setOffset(offset)
                                .setErrorCode((offset < 0 ? listOffsetsError : Errors.NONE).code()));
            }
            response.topics().add(rows);
        }
        return response;
    }

    private ApiMessage describeConfigs(DescribeConfigsRequestData request) {
        DescribeConfigsResponseData response = new DescribeConfigsResponseData();
        for (var resource : request.resources()) {
            var result = new DescribeConfigsResponseData.DescribeConfigsResult()
                    .setResourceName(resource.resourceName())
                    .setErrorCode(configsError.code());
            configs.forEach((key, value) -> result.configs()
                    .add(new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                            .setName(key)
                            .setValue(value)
                            .setConfigSource(ConfigSource.TOPIC_CONFIG.id())));
            response.results().add(result);
        }
        return response;
    }

    private OffsetFetchResponseGroup offsetsOf(String group) {
        if (deniedGroups.contains(group)) {
            return new OffsetFetchResponseGroup()
                    .setGroupId(group)
                    .setErrorCode(Errors.GROUP_AUTHORIZATION_FAILED.code());
        }
        var row = new OffsetFetchResponseData.OffsetFetchResponsePartitions().setCommittedOffset(groups.get(group));
        return new OffsetFetchResponseGroup()
                .setGroupId(group)
                .setTopics(topics.keySet().stream()
                        .map(topic -> new OffsetFetchResponseData.OffsetFetchResponseTopics()
                                .setName(topic)
                                .setPartitions(List.of(row)))
                        .toList());
    }

    @Override
    public CompletableFuture<ClusterMetadata> metadata(Collection<String> names) {
        if (!tooLargeToList) {
            return completedFuture(lastMetadata());
        } else if (names == null) {
            return failedFuture(new UnusableListing("the response is too large"));
        }
        Map<String, ClusterMetadata.Topic> named = new TreeMap<>(topics);
        named.keySet().retainAll(names);
        return completedFuture(metadataOf(named));
    }

    @Override
    public ClusterMetadata lastMetadata() {
        return metadataOf(topics);
    }

    private static ClusterMetadata metadataOf(Map<String, ClusterMetadata.Topic> shown) {
        return new ClusterMetadata("source", NODE.id(), Map.of(NODE.id(), NODE), Map.copyOf(shown), true);
    }

    @Override
    public CompletableFuture<Reply> send(int nodeId, ApiMessage request, int versionMax) {
        return sendToAny(request);
    }

    @Override
    public CompletableFuture<Reply> sendToAny(ApiMessage request) {
        Function<ApiMessage, ApiMessage> handler = handlers.get(request.getClass());
        return handler == null
                ? failedFuture(new UnsupportedApi("the source is too old"))
                : responding.thenApply(
                        now -> new Response(handler.apply(request), request.highestSupportedVersion(), 0));
    }

    @Override
    public CompletableFuture<Connection> connect(int nodeId) {
        return completedFuture(port(
                Connection.class,
                Map.of(
                        "node", any -> NODE,
                        "version",
                                arguments -> arguments[0].equals(ApiKeys.OFFSET_FETCH.id)
                                        ? OptionalInt.of(9)
                                        : arguments[0].equals(ApiKeys.WRITE_TXN_MARKERS.id)
                                                ? OptionalInt.of(1)
                                                : OptionalInt.empty(),
                        "send", arguments -> sendToAny((ApiMessage) arguments[0]),
                        "open", any -> true,
                        "close", any -> null)));
    }

    @Override
    public CompletableFuture<Node> coordinator(byte keyType, String key) {
        return completedFuture(NODE);
    }

    @Override
    public void close() {}

    /** @param ends the response to OffsetForLeaderEpoch for t-0, by the requested epoch */
    public void endEpochs(IntFunction<EpochAnswer> ends) {
        on(OffsetForLeaderEpochRequestData.class, request -> {
            EpochAnswer end =
                    ends.apply(request.topics().find("t").partitions().get(0).leaderEpoch());
            var row = new EpochEndOffset().setLeaderEpoch(end.epoch()).setEndOffset(end.endOffset());
            var response = new OffsetForLeaderEpochResponseData();
            response.topics().add(new OffsetForLeaderTopicResult().setTopic("t").setPartitions(List.of(row)));
            return response;
        });
    }

    /** The source is a Kagami cluster with a mirror of the topic "t". */
    public void mirrorFrom(String clusterId, Desired state) {
        MirrorTopicDescription topic =
                new MirrorTopicDescription("t", MirrorFixture.TOPIC_ID, state.name(), List.of(), List.of());
        describeMirrors(
                Errors.NONE,
                List.of(new MirrorDescription(
                        "upstream",
                        (short) 0,
                        null,
                        clusterId,
                        null,
                        null,
                        List.of(topic),
                        List.of(),
                        0,
                        List.of(),
                        null,
                        null,
                        List.of(),
                        List.of())));
    }

    public void describeMirrors(Errors error, List<MirrorDescription> mirrors) {
        ApiMessage response = PrivateMessages.response(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(error.code(), null, "source", mirrors, List.of(), List.of()));
        // Requests and responses of the private APIs have the same class.
        on(response.getClass(), request -> response);
    }
}
