package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroupConfigs;
import io.kagami.mirror.ports.LocalOperations;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.push.TargetResponses;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.mirror.source.TargetLogs;
import io.kagami.mirror.status.PushStatus;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;

/** The coordinator of push 5 of the stopped topic "t". The target has the brokers 1 and 2, and has got the offsets 100 to 119 from that push. */
public final class PushFixture {
    static final TargetConfigs ORIGINAL = new TargetConfigs(
            Map.of(
                    "cleanup.policy", "delete",
                    "retention.ms", "-1",
                    "retention.bytes", "-1",
                    "delete.retention.ms", "1000",
                    "min.compaction.lag.ms", "0",
                    "max.message.bytes", "1000000",
                    "segment.bytes", "100000000",
                    "segment.ms", "1000000",
                    "compression.type", "gzip"),
            Set.of());
    static final PushProgress PROGRESS = new PushProgress(
            new PushProgress.Origin(100, 100, 0),
            new PushProgress.Compaction(0, 0, 0),
            120,
            120,
            1,
            PushProgress.NO_OWNER,
            null);

    public final MirrorFixture node = new MirrorFixture();
    final Map<String, Function<Object[], Object>> leader = new HashMap<>();
    final PushPeers peers;
    final PushStages stages;

    /** The stages that the coordinator has stored. */
    final List<Stage> changes = new ArrayList<>();

    Stage stage = Stage.PUSHING;
    long index = 7;
    boolean paused;
    int sealBytes;
    PushProgress progress = PROGRESS;
    TargetMemory memory = TargetMemory.NONE;
    TargetConfigs original = ORIGINAL;

    /** The target's present configs. */
    TargetConfigs configs = ORIGINAL;

    /** A broker of the target that still describes the original configs, or -1. */
    int outdatedBroker = -1;

    /** By broker of the target. */
    public final Map<Integer, Uuid> topicIds = new HashMap<>(Map.of(1, TOPIC_ID, 2, TOPIC_ID));

    final Map<String, String> brokerConfigs = new HashMap<>(Map.of("log.cleaner.threads", "1"));
    List<Integer> isr = List.of(1, 2);

    /** The broker that is handling a request. */
    private int broker;

    public PushFixture() {
        node.setRole(pushed());
        node.pushes.put("find", any -> Optional.of(topic()));
        node.pushes.put("changedTopics", any -> (Supplier<List<String>>) () -> List.of("t"));
        node.pushes.put(
                "change",
                arguments -> Stages.after(
                        () -> ((List<?>) arguments[2]).forEach(change -> apply((LocalPushes.StageChange) change))));
        node.pushes.put("remember", arguments -> Stages.after(() -> memory = (TargetMemory) arguments[3]));
        node.pushes.put("retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.empty()));
        node.cluster.put("operations", any -> port(LocalOperations.class, "of", name -> List.of()));
        node.cluster.put(
                "groupConfigs",
                any -> port(
                        LocalGroupConfigs.class,
                        "get",
                        group -> new LocalGroupConfigs.Stored(null, Map.of(), Map.of())));
        node.groups.put("standings", any -> completedFuture(Map.of()));
        node.cluster.put("sourceClusterIds", any -> Map.of("m", "source"));
        node.groups.put("flush", any -> completedFuture(null));
        report(0, 120, 0, false);

        StubSource stub = node.client;
        stub.startOffsets.put(0, 0L);
        stub.endOffsets.put(0, 120L);
        stub.on(MetadataRequestData.class, request -> metadata());
        stub.on(DescribeProducersRequestData.class, TargetResponses::noProducers);
        stub.on(DescribeConfigsRequestData.class, this::describe);
        stub.on(IncrementalAlterConfigsRequestData.class, this::alter);
        SourceCluster target = node.sourceWith(Map.of(
                "send", arguments -> send((Integer) arguments[0], arguments[1]),
                "sendToAny", arguments -> send(1, arguments[0])));
        TargetClient client = new TargetClient(node.mirror.flow(), target);
        peers = new PushPeers(
                node.mirror,
                1,
                port(MirrorPeers.class, "on", any -> port(PushCalls.class, leader)),
                client,
                new TargetLogs(client),
                new TargetGroups(client),
                new TargetReaders(client),
                node.newSyncs(),
                null,
                topic -> completedFuture(null));
        stages = new PushStages(peers);
    }

    static TopicRole.Pushed pushed(Flag... stopOptions) {
        return new TopicRole.Pushed(
                "m", false, false, new TopicRole.Stop("m", false, false, false, Set.of(stopOptions)));
    }

    static OperationRequest request(MirrorOperation.Kind kind, Flag... options) {
        return OperationRequest.resolved("id", kind, List.of("t"), List.of(), Set.of(options), 60_000);
    }

    public UndoTarget undoTarget() {
        return new UndoTarget(peers);
    }

    PushedTopic topic() {
        Push.Target target = new Push.Target(TOPIC_ID, 9, 0, 0, original, sealBytes);
        return new PushedTopic(
                "t", TOPIC_ID, new Push("m", 5, index, stage, paused, target, List.of(progress), memory));
    }

    private void apply(LocalPushes.StageChange change) {
        assertThat(change.expectedIndex()).isEqualTo(index++);
        stage = change.stage();
        changes.add(stage);
    }

    /** What the partition's leader reports from now on. */
    void report(long startOffset, long confirmedOffset, long lag, boolean readyToSweep, Notice... notes) {
        MirrorPartitionDescription description = new MirrorPartitionDescription(
                0,
                PushState.PUSHING.name(),
                0,
                confirmedOffset,
                startOffset,
                confirmedOffset,
                lag,
                0,
                0,
                0,
                0,
                0,
                null,
                null,
                null,
                List.of(notes));
        leader.put(
                "statuses",
                any -> completedFuture(
                        List.of(new PushStatus(PARTITION, description, confirmedOffset, 0, -1, readyToSweep))));
    }

    /** The name of the status code or the error with which the work has failed, or null. */
    String failure(Supplier<? extends CompletionStage<?>> work) {
        return node.result(
                Flow.attempt(() -> work.get().thenApply(done -> 0))
                        .handle((done, failure) -> switch (failure == null ? null : Causes.of(failure)) {
                            case null -> null;
                            case Halt halt -> halt.notice().code();
                            case Refused refused ->
                                Errors.forCode(refused.errorCode()).name();
                            default -> throw new AssertionError(failure);
                        }),
                2_000);
    }

    private CompletableFuture<?> send(int to, Object request) {
        broker = to;
        return node.client.sendToAny((ApiMessage) request);
    }

    private ApiMessage metadata() {
        MetadataResponseData response = new MetadataResponseData().setControllerId(1);
        List.of(1, 2).forEach(id -> response.brokers().add(new MetadataResponseBroker().setNodeId(id)));
        response.topics()
                .add(new MetadataResponseTopic()
                        .setName("t")
                        .setTopicId(topicIds.get(broker))
                        .setPartitions(node.client.endOffsets.keySet().stream()
                                .map(number -> new MetadataResponsePartition()
                                        .setPartitionIndex(number)
                                        .setReplicaNodes(List.of(1, 2))
                                        .setIsrNodes(isr))
                                .toList()));
        return response;
    }

    private ApiMessage describe(DescribeConfigsRequestData request) {
        var resource = request.resources().getFirst();
        TargetConfigs shown = resource.resourceType() == ConfigCalls.BROKER
                ? new TargetConfigs(brokerConfigs, Set.of())
                : broker == outdatedBroker ? original : configs;
        var result = new DescribeConfigsResponseData.DescribeConfigsResult().setResourceName(resource.resourceName());
        shown.values()
                .forEach((key, value) -> result.configs()
                        .add(new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                                .setName(key)
                                .setValue(value)
                                .setConfigSource((shown.overridden().contains(key)
                                                ? ConfigSource.TOPIC_CONFIG
                                                : ConfigSource.DEFAULT_CONFIG)
                                        .id())));
        return new DescribeConfigsResponseData().setResults(List.of(result));
    }

    private ApiMessage alter(IncrementalAlterConfigsRequestData request) {
        Map<String, String> wanted = new HashMap<>();
        request.resources()
                .forEach(resource -> resource.configs().forEach(each -> wanted.put(each.name(), each.value())));
        if (!request.validateOnly()) {
            configs = configs.with(wanted, original);
        }
        return new IncrementalAlterConfigsResponseData()
                .setResponses(List.of(new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()));
    }
}
