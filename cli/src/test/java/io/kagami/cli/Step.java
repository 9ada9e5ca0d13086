package io.kagami.cli;

import io.kagami.cli.Scenario.Kind;
import io.kagami.cli.view.ExitCode;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/**
 * A command, and the responses that the engine sends to it. A prompt is declined, unless the command is {@code confirmed}.
 *
 * @param topics those of the kept screen
 * @param responses sets them for any topics
 */
record Step(
        String name,
        String command,
        List<String> topics,
        boolean confirmed,
        int exitCode,
        BiConsumer<FakeCluster, List<String>> responses) {
    private static final short OK = 0;
    private static final List<String> THREE = Scenario.topics(3);
    private static final List<String> ORDERS = List.of("orders");
    private static final List<String> TWO = List.of("orders", "payments");
    private static final Notice BACKLOG = StatusCode.PUSH_BACKLOG.of("offsets", 48_000, "megabytes", 12);
    private static final Notice CONFIGS = StatusCode.PUSH_CONFIGS.of("configs", "retention.ms=-1");

    static final List<Step> ALL = List.of(
            result("start", "mirrors start prod --topics orders", ORDERS, accept(PrivateApi.START_MIRROR_TOPICS)),
            result("describe-migration", "mirrors describe prod", ORDERS, scenario(Kind.HEALTHY, false)),
            preview("forward-preview", "mirrors forward prod --topics orders", ORDERS, Step::forward),
            result("forward", "mirrors forward prod --topics orders", ORDERS, Step::forward),
            result(
                    "drain-blocked",
                    "mirrors drain prod --topics orders --dry-run",
                    ORDERS,
                    scenario(Kind.REFUSED_DRAIN, false)),
            result("drain", "mirrors drain prod --topics orders --timeout 5m", ORDERS, scenario(Kind.HEALTHY, false)),
            failure(
                    "drain-timeout",
                    "mirrors drain prod --topics orders --timeout 5m",
                    ORDERS,
                    scenario(Kind.REFUSED_DRAIN, false)),
            result("receipt-migration", "mirrors receipt prod", ORDERS, scenario(Kind.HEALTHY, true)),
            result("pause", "mirrors pause prod --topics all", THREE, accept(PrivateApi.PAUSE_MIRROR_TOPICS)),
            result("resume", "mirrors resume prod --topics all", THREE, accept(PrivateApi.RESUME_MIRROR_TOPICS)),
            preview("recover-preview", "mirrors recover prod --topics all --truncate-local", THREE, Step::failed),
            result("recover", "mirrors recover prod --topics all", THREE, accept(PrivateApi.RECOVER_MIRROR_TOPICS)),
            result("wait", "mirrors wait prod 5f1c9a7e02b4d368", THREE, Step::failedOver),
            preview("restore-preview", "mirrors restore prod --topics all", THREE, Step::restore),
            result("restore", "mirrors restore prod --topics all", THREE, Step::restore),
            result(
                    "restore-paused",
                    "mirrors restore prod --topics orders",
                    ORDERS,
                    accept(
                            PrivateApi.RESTORE_MIRROR_TOPICS,
                            StatusCode.NOTHING_TO_RESTORE.of(),
                            StatusCode.TOPIC_PAUSED.of())),
            result("push-plan", "mirrors push prod --topics orders,payments --dry-run", TWO, Step::push),
            result("push", "mirrors push prod --topics orders,payments", TWO, Step::push),
            result(
                    "push-paused",
                    "mirrors push prod --topics orders",
                    ORDERS,
                    accept(
                            PrivateApi.PUSH_MIRROR_TOPICS,
                            StatusCode.ALREADY_PUSHED.of(),
                            StatusCode.TOPIC_PAUSED.of())),
            preview(
                    "push-recreate",
                    "mirrors push prod --topics orders --recreate",
                    ORDERS,
                    accept(
                            PrivateApi.PUSH_MIRROR_TOPICS,
                            StatusCode.PUSH_RECREATES.of(
                                    "reason",
                                    StatusCode.PUSH_TAIL.of("partitions", "0").cause()),
                            BACKLOG,
                            CONFIGS)),
            preview(
                    "handover-preview",
                    "mirrors handover prod --topics orders,payments",
                    TWO,
                    accept(
                            PrivateApi.HAND_OVER_MIRROR_TOPICS,
                            StatusCode.HANDOVER_ACTIVE_GROUPS.of("groups", "billing"))),
            result("handover", "mirrors handover prod --topics orders,payments", TWO, Step::handover),
            result("handover-export", "mirrors handover prod --topics orders", ORDERS, Step::handover),
            failure("start-diverged", "mirrors start back --topics orders", ORDERS, Step::diverged),
            result("drain-back", "mirrors drain back --topics orders", ORDERS, scenario(Kind.HEALTHY, false)),
            result("ledger-empty", "ledger --mirror prod", THREE, (cluster, topics) -> {
                new Scenario(Kind.HEALTHY, topics).respond(cluster, false);
                ledger(cluster, List.of());
            }),
            result("ledger", "ledger --mirror back", ORDERS, Step::ledger),
            result("ledger-acknowledge", "ledger --mirror back --acknowledge", THREE, Step::ledger));

    private static Step result(
            String name, String command, List<String> topics, BiConsumer<FakeCluster, List<String>> responses) {
        return new Step(name, command, topics, true, ExitCode.DONE, responses);
    }

    private static Step failure(
            String name, String command, List<String> topics, BiConsumer<FakeCluster, List<String>> responses) {
        return new Step(name, command, topics, true, ExitCode.FAILED, responses);
    }

    private static Step preview(
            String name, String command, List<String> topics, BiConsumer<FakeCluster, List<String>> responses) {
        return new Step(name, command, topics, false, ExitCode.FAILED, responses);
    }

    private static BiConsumer<FakeCluster, List<String>> scenario(Kind kind, boolean stopped) {
        return (cluster, topics) -> {
            Scenario scenario = new Scenario(kind, topics);
            scenario.respond(cluster, true);
            scenario.stop(cluster, topic -> stopped);
        };
    }

    private static BiConsumer<FakeCluster, List<String>> accept(PrivateApi api, Notice... causes) {
        return (cluster, topics) -> respond(
                cluster,
                api,
                topics,
                topic -> causes.length == 0
                        ? new TopicResult(topic, OK, null)
                        : TopicResult.of(topic, Errors.NONE, causes));
    }

    private static void respond(
            FakeCluster cluster, PrivateApi api, List<String> topics, Function<String, TopicResult> result) {
        cluster.answers.put(
                api, new MirrorResponse(OK, null, topics.stream().map(result).toList(), List.of()));
    }

    private static void forward(FakeCluster cluster, List<String> topics) {
        respond(
                cluster,
                PrivateApi.FORWARD_MIRROR_TOPICS,
                topics,
                topic -> TopicResult.of(
                        topic,
                        Errors.NONE,
                        StatusCode.FORWARD_PLAN.of("operation", AclOperation.WRITE, "topic", topic),
                        StatusCode.COMMAND_NOTE.of(
                                "reason", "while any topic is forwarded, this cluster creates no topic automatically"),
                        StatusCode.FORWARD_NO_DELETIONS.of(),
                        StatusCode.FORWARD_NO_LATER_TOPICS.of(),
                        StatusCode.FORWARD_NO_REPOINTING_BACK.of(),
                        StatusCode.FORWARD_NO_REPOINTED_TRANSACTIONS.of()));
    }

    private static void restore(FakeCluster cluster, List<String> topics) {
        accept(
                        PrivateApi.RESTORE_MIRROR_TOPICS,
                        StatusCode.RESTORE_TRUNCATES.of(
                                "offsets",
                                40,
                                "action",
                                "salvaged and truncated",
                                "ranges",
                                "[5000, 5040) of partition 0"),
                        StatusCode.RESTORE_RESETS_OFFSETS.of("groups", "billing"))
                .accept(cluster, topics);
    }

    private static void push(FakeCluster cluster, List<String> topics) {
        accept(PrivateApi.PUSH_MIRROR_TOPICS, BACKLOG, CONFIGS).accept(cluster, topics);
    }

    private static void handover(FakeCluster cluster, List<String> topics) {
        accept(PrivateApi.HAND_OVER_MIRROR_TOPICS, StatusCode.HANDED_OVER.of().with("groups", "billing"))
                .accept(cluster, topics);
        cluster.dryRun = CompletableFuture.completedFuture(new MirrorResponse(
                OK,
                null,
                topics.stream().map(topic -> new TopicResult(topic, OK, null)).toList(),
                List.of()));
    }

    private static void diverged(FakeCluster cluster, List<String> topics) {
        Notice cause = StatusCode.START_WOULD_TRUNCATE.of(
                "offsets",
                "40 destination offsets in 1 partition may not exist on the source: partition 0: 40 destination offsets, [5000, 5040)");
        respond(
                cluster,
                PrivateApi.START_MIRROR_TOPICS,
                topics,
                topic -> TopicResult.of(topic, Errors.INVALID_REQUEST, cause));
    }

    private static void failed(FakeCluster cluster, List<String> topics) {
        Notice error = StatusCode.LOCAL_RECORDS.of("offsets", 40, "startOffset", 5000, "endOffset", 5040);
        MirrorPartitionDescription partition = new MirrorPartitionDescription(
                0, "FAILED", 0, 5000, 0, 5040, -1, -1, -1, 0, 0, 0, error.text(), null, error, List.of());
        List<MirrorTopicDescription> described = topics.stream()
                .map(topic ->
                        new MirrorTopicDescription(topic, Uuid.ZERO_UUID, "MIRRORING", List.of(), List.of(partition)))
                .toList();
        cluster.answers.put(
                PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                new DescribeClusterMirrorsResponse(
                        OK, null, null, List.of(Described.connected("prod", described)), List.of(), List.of()));
    }

    private static void failedOver(FakeCluster cluster, List<String> topics) {
        new Scenario(Kind.DEAD_SOURCE, topics).respond(cluster, false);
        MirrorOperation operation = new MirrorOperation(
                "5f1c9a7e02b4d368",
                MirrorOperation.Kind.STOP,
                Scenario.STOPPED_AT_MS,
                MirrorOperation.State.SUCCEEDED,
                topics.size(),
                topics.size(),
                0,
                (MirrorResponse) cluster.answers.get(PrivateApi.STOP_MIRROR_TOPICS),
                null);
        cluster.answers.put(
                PrivateApi.DESCRIBE_MIRROR_OPERATIONS,
                new DescribeMirrorOperationsResponse(OK, null, List.of(operation)));
    }

    /** One truncation of each topic, in the mirror {@code back}. */
    static void ledger(FakeCluster cluster, List<String> topics) {
        List<String> entries = topics.stream()
                .map(topic -> """
                        {"timeMs":%d,"mirror":"back","topic":"%s","partition":0,"kind":"FAILBACK_CUT","firstOffset":5000,"lastOffset":5039,
                         "action":"truncated to the last offset in common with the source, to resume mirroring",
                         "salvaged":{"broker":-1,"path":"kept-3f9c01ab27de-5000-5040"}}""".formatted(Scenario.STOPPED_AT_MS, topic))
                .toList();
        cluster.answers.put(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerResponse(OK, null, entries, -1, states(topics.size(), -1)));
        cluster.answers.put(
                PrivateApi.ACKNOWLEDGE_MIRROR_LEDGER,
                new AcknowledgeMirrorLedgerResponse(OK, null, states(topics.size(), Scenario.STOPPED_AT_MS)));
    }

    private static List<LedgerEntryState> states(int count, long acknowledgedAtMs) {
        return IntStream.range(0, count)
                .mapToObj(i -> new LedgerEntryState(new Uuid(1, i), acknowledgedAtMs))
                .toList();
    }
}
