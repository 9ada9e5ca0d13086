package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Scraped;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A client adds groups to a broker with the heap of the Compose file until it is refused. */
@FullTier
class CoordinatorStateIT {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int PARTITIONS = 100;
    /** Of any kind, these would take more than the heap. */
    private static final int GROUPS_MAX = 2_000;

    private static final List<String> TOPIC_NAMES =
            IntStream.range(0, 10_000).mapToObj(number -> "topic-" + number).toList();

    enum Load {
        MEMBER_METADATA,
        OFFSET_METADATA,
        SUBSCRIPTIONS,
        SHARE_SUBSCRIPTIONS,
        STREAMS_TASKS
    }

    @AutoClose
    private final KagamiProcess kagami = KagamiProcess.stopped(
            "coordinator-state",
            "384m",
            Map.of(
                    "group.initial.rebalance.delay.ms",
                    "0",
                    "group.streams.initial.rebalance.delay.ms",
                    "0",
                    "offsets.topic.num.partitions",
                    "1"));

    @AutoClose
    private RawKafka raw;

    @ParameterizedTest
    @EnumSource
    void theBrokerRefusesMoreGroupsAndRestarts(Load load) {
        kagami.start();
        Fill.create(kagami.bootstrap(), List.of(new NewTopic("t", PARTITIONS, (short) 1)));
        awaitCommit();
        int groups = 0;
        short error = 0;
        while (error == 0 && groups < GROUPS_MAX) {
            String group = "g" + groups++;
            error = switch (load) {
                case MEMBER_METADATA -> join(group);
                case OFFSET_METADATA -> commit(group);
                case SUBSCRIPTIONS -> subscribe(group);
                case SHARE_SUBSCRIPTIONS -> joinShareGroup(group);
                case STREAMS_TASKS -> joinStreamsGroup(group);
            };
        }
        assertThat(Errors.forCode(error)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        assertThat(commit("first")).isZero();
        Scraped scrape = Scraped.of(kagami);
        double limit = scrape.value("kagami_coordinator_state_limit_bytes").orElseThrow();
        assertThat(limit).isBetween(90.0 * (1 << 20), 96.0 * (1 << 20));
        assertThat(scrape.value("kagami_coordinator_state_bytes").orElseThrow()).isBetween(0.9 * limit, limit);
        raw.close();
        kagami.restart();
        awaitCommit();
    }

    private void awaitCommit() {
        raw = new RawKafka(kagami.bootstrap());
        Eventually.succeeds(SOON, () -> {
            send(ApiKeys.FIND_COORDINATOR, 3, new FindCoordinatorRequestData().setKey("first"));
            assertThat(commit("first")).isZero();
        });
    }

    private Object send(ApiKeys api, int version, ApiMessage request) {
        return raw.send(RawKafka.address(kagami.bootstrap()), api, (short) version, request);
    }

    private short join(String group) {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(group)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(600_000)
                .setRebalanceTimeoutMs(600_000);
        request.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(new byte[1_000_000]));
        return ((JoinGroupResponseData) send(ApiKeys.JOIN_GROUP, 3, request)).errorCode();
    }

    private short commit(String group) {
        OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic()
                .setName("t")
                .setPartitions(IntStream.range(0, PARTITIONS)
                        .mapToObj(partition -> new OffsetCommitRequestPartition()
                                .setPartitionIndex(partition)
                                .setCommittedMetadata("m".repeat(4096)))
                        .toList());
        OffsetCommitRequestData request =
                new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic));
        return ((OffsetCommitResponseData) send(ApiKeys.OFFSET_COMMIT, 8, request))
                .topics()
                .get(0)
                .partitions()
                .get(0)
                .errorCode();
    }

    private short joinShareGroup(String group) {
        ShareGroupHeartbeatRequestData request = new ShareGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("m")
                .setSubscribedTopicNames(TOPIC_NAMES);
        return ((ShareGroupHeartbeatResponseData) send(ApiKeys.SHARE_GROUP_HEARTBEAT, 1, request)).errorCode();
    }

    private short joinStreamsGroup(String group) {
        List<Subtopology> subtopologies = IntStream.range(0, 100)
                .mapToObj(id ->
                        new Subtopology().setSubtopologyId(Integer.toString(id)).setSourceTopics(List.of("t")))
                .toList();
        StreamsGroupHeartbeatRequestData request = new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("m")
                .setProcessId("p")
                .setRebalanceTimeoutMs(60_000)
                .setTopology(new Topology().setSubtopologies(subtopologies))
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
        return ((StreamsGroupHeartbeatResponseData) send(ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, request)).errorCode();
    }

    private short subscribe(String group) {
        ConsumerGroupHeartbeatRequestData request = new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("m")
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(TOPIC_NAMES)
                .setTopicPartitions(List.of());
        return ((ConsumerGroupHeartbeatResponseData) send(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, request)).errorCode();
    }
}
