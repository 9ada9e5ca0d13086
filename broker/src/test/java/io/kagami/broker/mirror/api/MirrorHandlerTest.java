package io.kagami.broker.mirror.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.Releases;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.network.Access;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Admissions;
import io.kagami.broker.network.api.Repeats;
import io.kagami.mirror.MirrorEngine;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.KnownCommon;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.SourceConfig;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.Request;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.codec.PrivateMessages;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorHandlerTest {
    @TempDir
    Path directory;

    private final AgreeableEngine engine = new AgreeableEngine();
    private RaftCluster cluster;
    private CommandTable commands;

    /** Answers every command with success, and knows no mirror. */
    private static final class AgreeableEngine implements MirrorEngine, Coordinators {
        final List<OperationRequest> operations = new ArrayList<>();

        @Override
        public CompletionStage<ListKeptRecordsResponse> unownedFiles(TopicRequest topics) {
            return CompletableFuture.completedFuture(
                    new ListKeptRecordsResponse((short) 0, null, List.of(), List.of()));
        }

        @Override
        public CompletionStage<List<TopicResult>> removeUnownedFiles(List<String> keptIds) {
            return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public <T> CompletionStage<T> atCoordinator(
                String mirror, Function<CoordinatorCalls, CompletionStage<T>> work) {
            return CompletableFuture.failedFuture(
                    new Refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror."));
        }

        @Override
        public CompletionStage<MirrorResponse> run(String mirror, OperationRequest request) {
            operations.add(request);
            return succeed(request.selection().topics())
                    .thenApply(topics -> new MirrorResponse((short) 0, null, topics, List.of()));
        }

        @Override
        public void apply(Collection<MirrorSpec> mirrors) {}

        private CompletionStage<List<TopicResult>> succeed(List<String> topics) {
            return CompletableFuture.completedFuture(topics.stream()
                    .map(t -> new TopicResult(t, (short) 0, null))
                    .toList());
        }

        @Override
        public CompletionStage<List<TopicResult>> pause(String mirror, List<String> topics, List<String> exclude) {
            return CompletableFuture.failedFuture(new java.io.IOException("no broker answers"));
        }

        @Override
        public CompletionStage<List<TopicResult>> resume(String mirror, List<String> topics, List<String> exclude) {
            return CompletableFuture.failedFuture(new Refused(Errors.INVALID_REQUEST.code(), "bad pattern"));
        }

        @Override
        public CompletionStage<List<TopicResult>> recover(
                String mirror, List<String> topics, List<String> exclude, Set<Flag> permits, List<String> keptIds) {
            return succeed(topics);
        }

        @Override
        public CompletionStage<MirrorDescription> describe(String mirror, boolean withPartitions) {
            return CompletableFuture.failedFuture(
                    new Refused(MirrorError.UNKNOWN_CLUSTER_MIRROR.code(), "There is no mirror."));
        }

        @Override
        public CompletionStage<KnownCommon.Memory> memory(String clusterId, Uuid topicId, int partition) {
            return CompletableFuture.completedFuture(new KnownCommon.Memory(
                    clusterId.equals("from-here") && partition == 1
                            ? Optional.of(new LastPosition(7, "back", 3, 42, 1000))
                            : Optional.empty(),
                    partition == 0 ? Cuts.NONE.with(30, 900) : Cuts.NONE));
        }

        @Override
        public void close() {}
    }

    @BeforeEach
    void start() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {});
        MirrorHandler handler =
                new MirrorHandler(cluster, engine, engine, Admissions.in(directory), TopicConfigs::defaultValue);
        commands = new CommandTable(
                cluster,
                unwatched -> unwatched,
                "TEST",
                new CommandTable.Handlers(handler, null, null, null, null, null, null, null),
                null);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Body ask(PrivateApi api, Body body) {
        Request request = new Request(null, new RequestHeaderData(), PrivateMessages.request(api, body), null, 0);
        return ((PrivateMessage) commands.handler(api)
                        .handle(request, new Session(new InetSocketAddress(0), "TEST"))
                        .toCompletableFuture()
                        .join())
                .body();
    }

    private void register(int version) {
        cluster.propose(new ReplicationChange.BrokerRegistered(
                        new Registration(1, new Uuid(1, 1), true, Map.of(), null, 1, false, version), -1))
                .toCompletableFuture()
                .join();
    }

    private static Access granting(String topic, AclOperation... operations) {
        return new Access() {
            @Override
            public boolean allows(AclOperation operation, AclResource type, String name) {
                return List.of(operations).contains(operation) && name.equals(topic);
            }

            @Override
            public boolean check(AclOperation operation, AclResource type, String name) {
                return allows(operation, type, name);
            }

            @Override
            public boolean allowsWriteToAnyTopic() {
                return false;
            }
        };
    }

    private MirrorResponse create(String name, Map<String, String> configs) {
        return (MirrorResponse) ask(PrivateApi.CREATE_CLUSTER_MIRROR, new CreateClusterMirrorRequest(name, configs));
    }

    private MirrorResponse topics(PrivateApi api, String... topics) {
        return (MirrorResponse) ask(api, new MirrorTopicsRequest("m", List.of(topics), List.of(), List.of()));
    }

    @Test
    void aMirrorIsCreatedOnceAndListed() {
        Map<String, String> configs = Map.of("bootstrap.servers", "a:1", "fetch.min.bytes", "5");
        MirrorResponse created = create("m", configs);
        assertThat(created.errorCode()).isZero();
        assertThat(create("m", configs).errorCode()).isEqualTo(MirrorError.CLUSTER_MIRROR_ALREADY_EXISTS.code());
        ListClusterMirrorsResponse listed =
                (ListClusterMirrorsResponse) ask(PrivateApi.LIST_CLUSTER_MIRRORS, new ListClusterMirrorsRequest());
        assertThat(listed.mirrors()).singleElement().satisfies(mirror -> {
            assertThat(mirror.mirror()).isEqualTo("m");
            assertThat(mirror.sourceBootstrapServers()).isEqualTo("a:1");
        });
    }

    @Test
    void aBadConfigurationOrNameIsRefusedAndNothingIsStored() {
        MirrorResponse bad = create("m", Map.of("bootstrap.servers", "a:1", "no.such", "x"));
        assertThat(bad.errorCode()).isEqualTo(Errors.INVALID_CONFIG.code());
        assertThat(bad.errorMessage()).contains("no.such");
        assertThat(create("a/b", Map.of("bootstrap.servers", "a:1")).errorCode())
                .isEqualTo(MirrorError.INVALID_CLUSTER_MIRROR_NAME.code());
        assertThat(cluster.image().mirrors()).isEmpty();
    }

    @Test
    void aMirrorIsDeletedOnlyWhenAllItsTopicsAreStopped() {
        create("m", Map.of("bootstrap.servers", "a:1"));
        Uuid id = Uuid.randomUuid();
        cluster.createTopic("t", id, List.of(10), Map.of(), "m", id, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        assertThat(delete("m").errorCode()).isEqualTo(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code());
        cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()))
                .toCompletableFuture()
                .join();
        // wanted, but not reached
        assertThat(delete("m").errorCode()).isEqualTo(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code());
        Releases.of(cluster, "t");
        assertThat(delete("m").errorCode()).isZero();
        assertThat(delete("m").errorCode()).isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
    }

    private MirrorResponse delete(String mirror) {
        return (MirrorResponse) ask(PrivateApi.DELETE_CLUSTER_MIRROR, new DeleteClusterMirrorRequest(mirror));
    }

    @Test
    void aStopSaysWhatItDoesNotDoYetAndAStartDoesNot() {
        assertThat(topics(PrivateApi.STOP_MIRROR_TOPICS, "t").warnings()).isEmpty();
        assertThat(topics(PrivateApi.START_MIRROR_TOPICS, "t").warnings()).isEmpty();
    }

    @Test
    void lastPositionsAndCutsAreToldOfTheTopicsAskedForOnly() {
        Uuid asked = Uuid.randomUuid();
        cluster.createTopic("asked", asked, List.of(0, 0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        DescribeClusterMirrorsResponse told = (DescribeClusterMirrorsResponse)
                ask(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, question("from-here", asked, Uuid.randomUuid()));
        assertThat(told.clusterId()).isEqualTo(cluster.image().clusterId());
        assertThat(told.positions()).containsExactly(new MirroredPosition(asked, 1, "back", 3, 42, 7, 1000));
        assertThat(told.cuts()).containsExactly(new MirroredCut(asked, 0, 30, 900));
        told = (DescribeClusterMirrorsResponse)
                ask(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, question("from-elsewhere", asked));
        assertThat(told.positions()).isEmpty();
        assertThat(told.cuts()).as("they matter to every cluster").hasSize(1);
    }

    private static DescribeClusterMirrorsRequest question(String from, Uuid... ids) {
        return new DescribeClusterMirrorsRequest(List.of(), false, from, List.of(ids));
    }

    @Test
    void aForwardNeedsTopicsAndOnlyItsOwnOptions() {
        MirrorResponse forced = (MirrorResponse) ask(
                PrivateApi.FORWARD_MIRROR_TOPICS,
                new MirrorTopicsRequest("m", List.of("t"), List.of(), List.of("force")));

        assertThat(List.of(forced, topics(PrivateApi.FORWARD_MIRROR_TOPICS)))
                .extracting(MirrorResponse::errorCode)
                .containsOnly(Errors.INVALID_REQUEST.code());
    }

    @Test
    void refusalsAndAnUnreachableSourceAreAnswers() {
        assertThat(topics(PrivateApi.START_MIRROR_TOPICS).errorCode()).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(topics(PrivateApi.RESUME_MIRROR_TOPICS, "t").errorMessage()).isEqualTo("bad pattern");
        MirrorResponse away = topics(PrivateApi.PAUSE_MIRROR_TOPICS, "t");
        assertThat(away.errorCode()).isEqualTo(Errors.NETWORK_EXCEPTION.code());
        assertThat(away.errorMessage()).contains("no broker answers");
        DescribeClusterMirrorsResponse described = (DescribeClusterMirrorsResponse)
                ask(PrivateApi.DESCRIBE_CLUSTER_MIRRORS, new DescribeClusterMirrorsRequest(List.of("nope")));
        assertThat(described.mirrors())
                .singleElement()
                .satisfies(
                        mirror -> assertThat(mirror.errorCode()).isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code()));
    }

    @Test
    void aRepeatedMirrorIsDescribedABoundedNumberOfTimes() {
        DescribeClusterMirrorsResponse described = (DescribeClusterMirrorsResponse) ask(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsRequest(Collections.nCopies(100, "nope")));
        assertThat(described.mirrors()).hasSize(Repeats.RESPONSES_MAX);
    }

    private short drain(Long timeoutMs, String... options) {
        MirrorTopicsRequest request =
                new MirrorTopicsRequest("m", List.of("t"), List.of(), List.of(options), null, timeoutMs, null);
        return ((MirrorResponse) ask(PrivateApi.STOP_MIRROR_TOPICS, request)).errorCode();
    }

    @Test
    void aDrainTakesItsTimeoutFromTheFieldOrTheReleasedOption() {
        assertThat(List.of(
                        drain(null, "drain"), drain(null, "drain", "timeout-ms=7"), drain(0L, "drain", "timeout-ms=7")))
                .containsOnly((short) 0);
        assertThat(List.of(drain(-1L, "drain"), drain(Long.MAX_VALUE, "drain"), drain(null, "drain", "timeout-ms=x")))
                .containsOnly(Errors.INVALID_REQUEST.code());
        assertThat(engine.operations).extracting(OperationRequest::timeoutMs).containsExactly(30_000L, 7L, 0L);
    }

    @Test
    void anAcceptNeedsTheRightToDeleteEachSelectedTopic() {
        Access onlyOrders = granting("orders", AclOperation.DELETE);
        KeptHandler handler = new KeptHandler(cluster, engine, engine);
        MirrorTopicsRequest all = new MirrorTopicsRequest("m", List.of("all"), List.of("views"), List.of());
        Function<String, Short> refusal = id -> catchThrowableOfType(
                        Refused.class,
                        () -> handler.accept(all.withKeptIds(List.of("orders/DELETED/1", id)), onlyOrders))
                .errorCode();
        assertThat(refusal.apply("clicks/TAIL/1")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        assertThat(refusal.apply("views/TAIL/1")).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(refusal.apply("orders")).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(engine.operations).isEmpty();
        handler.accept(all.withKeptIds(List.of("orders/DELETED/1")), onlyOrders)
                .toCompletableFuture()
                .join();
        assertThat(engine.operations)
                .singleElement()
                .extracting(OperationRequest::keptIds)
                .isEqualTo(List.of("orders/DELETED/1"));
    }

    @Test
    void anUndoAndAnAppendNeedRightsOnTheirTopics() {
        create("m", Map.of("bootstrap.servers", "127.0.0.1:1"));
        Uuid id = Uuid.randomUuid();
        cluster.createTopic("t", id, List.of(0), Map.of(), "m", id, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        MirrorHandler mirrors =
                new MirrorHandler(cluster, engine, engine, Admissions.in(directory), TopicConfigs::defaultValue);
        PushHandler pushes = new PushHandler(cluster, engine, Admissions.in(directory));
        MirrorTopicsRequest undo = new MirrorTopicsRequest("m", List.of("t"), List.of(), List.of());
        Access withoutDelete = granting("t", AclOperation.READ, AclOperation.ALTER);

        assertThat(pushes.undo(undo, withoutDelete)
                        .exceptionally(failure -> new MirrorResponse(
                                ((Refused) failure.getCause()).errorCode(), null, List.of(), List.of()))
                        .toCompletableFuture()
                        .join()
                        .errorCode())
                .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        for (String word : List.of("t", "all")) {
            // A name wins over an exclusion.
            MirrorTopicsRequest append = new MirrorTopicsRequest(
                    "m", List.of(word), word.equals("t") ? List.of("t") : List.of(), List.of("append"));
            assertThat(catchThrowableOfType(Refused.class, () -> mirrors.salvage(append, withoutDelete))
                            .errorCode())
                    .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
        }
        assertThat(engine.operations).isEmpty();

        pushes.undo(undo, granting("t", AclOperation.READ, AclOperation.ALTER, AclOperation.DELETE))
                .toCompletableFuture()
                .join();
        assertThat(engine.operations).hasSize(1);
    }

    private short undoError(MirrorTopicsRequest request, AclOperation... rights) {
        // The topic has the mirror's name, so the rights apply to both.
        return new PushHandler(cluster, engine, Admissions.in(directory))
                .undo(request, granting("m", rights))
                .handle((response, failure) ->
                        failure == null ? response.errorCode() : Refused.codeOf(failure.getCause()))
                .toCompletableFuture()
                .join();
    }

    @Test
    void anUndosOwnCredentialsNeedTheUpgradeAndTheRightToConfigureTheMirror() {
        create("m", Map.of("bootstrap.servers", "127.0.0.1:1"));
        Uuid id = Uuid.randomUuid();
        cluster.createTopic("m", id, List.of(0), Map.of(), "m", id, Placement.automatic(1))
                .toCompletableFuture()
                .join();
        MirrorTopicsRequest undo = new MirrorTopicsRequest("m", List.of("m"), List.of(), List.of("source-config"))
                .withSourceConfig(
                        new SourceConfig(Map.of("security.protocol", "SSL", "bootstrap.servers", "127.0.0.1:2")));
        AclOperation[] all = {AclOperation.READ, AclOperation.ALTER, AclOperation.DELETE, AclOperation.ALTER_CONFIGS};

        register(Registration.VERSION - 1);
        assertThat(undoError(undo, all)).isEqualTo(Errors.UNSUPPORTED_VERSION.code());
        register(Registration.VERSION);
        assertThat(undoError(undo, AclOperation.READ, AclOperation.ALTER, AclOperation.DELETE))
                .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
        assertThat(engine.operations).isEmpty();

        assertThat(undoError(undo, all)).isZero();
        assertThat(engine.operations)
                .singleElement()
                .extracting(OperationRequest::credentials)
                .isEqualTo(Map.of("security.protocol", "SSL"));
    }
}
