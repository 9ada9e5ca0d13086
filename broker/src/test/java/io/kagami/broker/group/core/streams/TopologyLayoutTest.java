package io.kagami.broker.group.core.streams;

import static io.kagami.broker.group.core.StreamsRequests.changelog;
import static io.kagami.broker.group.core.StreamsRequests.join;
import static io.kagami.broker.group.core.StreamsRequests.reading;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.core.ShardDriver;
import io.kagami.broker.group.core.StreamsRequests;
import io.kagami.broker.group.core.classic.Admissions;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.record.StreamsGroupRecord;
import io.kagami.broker.group.core.record.StreamsTopology;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.junit.jupiter.api.Test;

/** The counts are those of Kafka 4.4.0. */
class TopologyLayoutTest {
    private static TopologyLayout layout(Map<String, Integer> topics, Subtopology... subtopologies) {
        return new TopologyLayout(
                StreamsTopology.of(join("a", subtopologies).topology()), topic -> topics.getOrDefault(topic, 0));
    }

    private static Map<String, Integer> toCreate(TopologyLayout layout) {
        return layout.topicsToCreate().stream()
                .collect(Collectors.toMap(CreatableTopic::name, CreatableTopic::numPartitions));
    }

    private static TopicInfo topic(String name, int partitions) {
        return new TopicInfo().setName(name).setPartitions(partitions);
    }

    private static List<CopartitionGroup> joined(List<Short> sources, List<Short> repartitions) {
        return List.of(new CopartitionGroup().setSourceTopics(sources).setRepartitionSourceTopics(repartitions));
    }

    @Test
    void countsFollowTheLargestInputUnlessTheyAreFixedOrJoined() {
        Subtopology[] topology = {
            reading("0", "t").setRepartitionSinkTopics(List.of("wide", "fixed", "joined")),
            reading("1", "u")
                    .setRepartitionSourceTopics(List.of(topic("joined", 0)))
                    .setStateChangelogTopics(changelog("log"))
                    .setCopartitionGroups(joined(List.of((short) 0), List.of((short) 0))),
            reading("2")
                    .setRepartitionSourceTopics(List.of(topic("wide", 0), topic("fixed", 5)))
                    .setStateChangelogTopics(changelog("store"))
        };
        Map<String, Integer> topics = new HashMap<>(Map.of("t", 3, "u", 2));
        assertThat(toCreate(layout(topics, topology)))
                .isEqualTo(Map.of("wide", 3, "fixed", 5, "joined", 2, "log", 2, "store", 5));
        topics.putAll(toCreate(layout(topics, topology)));
        assertThat(layout(topics, topology).tasks()).isEqualTo(Map.of("0", 3, "1", 2, "2", 5));
    }

    @Test
    void aCountPassesThroughSubtopologiesInAnyOrder() {
        assertThat(toCreate(layout(
                        Map.of("t", 4),
                        reading("0").setRepartitionSourceTopics(List.of(topic("second", 0))),
                        reading("1")
                                .setRepartitionSourceTopics(List.of(topic("first", 0)))
                                .setRepartitionSinkTopics(List.of("second")),
                        reading("2", "t").setRepartitionSinkTopics(List.of("first")))))
                .isEqualTo(Map.of("first", 4, "second", 4));
    }

    @Test
    void wrongCountsGiveNoTasksAndNoTopics() {
        Map<String, Integer> topics = Map.of("t", 2, "u", 3, "huge", TopologyLayout.TASKS_MAX + 1);
        assertThat(List.of(
                        reading("0", "t", "u")
                                .setCopartitionGroups(joined(List.of((short) 0, (short) 1), List.of()))
                                .setStateChangelogTopics(changelog("log")),
                        reading("0", "t").setStateChangelogTopics(changelog("u")),
                        reading("0", "t")
                                .setRepartitionSourceTopics(List.of(topic("r", 3)))
                                .setCopartitionGroups(joined(List.of((short) 0), List.of((short) 0))),
                        reading("0", "huge")))
                .map(subtopology -> layout(topics, subtopology))
                .allSatisfy(layout -> {
                    assertThat(layout.problem().statusCode()).isEqualTo(Status.INCORRECTLY_PARTITIONED_TOPICS.code());
                    assertThat(layout.tasks()).isEmpty();
                    assertThat(layout.topicsToCreate()).isEmpty();
                });
    }

    @Test
    void aMissingSourceTopicIsNeverCreated() {
        TopologyLayout layout = layout(Map.of(), reading("0", "t").setStateChangelogTopics(changelog("log")));
        assertThat(layout.problem().statusCode()).isEqualTo(Status.MISSING_SOURCE_TOPICS.code());
        assertThat(layout.topicsToCreate()).isEmpty();
    }

    @Test
    void aLongChainReadsEachInputAFewTimes() {
        AtomicInteger reads = new AtomicInteger();
        List<String> ids = new ArrayList<>(
                IntStream.range(0, 1_000).mapToObj(String::valueOf).collect(Collectors.toSet()));
        Collections.reverse(ids);
        Subtopology[] chain = new Subtopology[ids.size()];
        for (int i = 0; i < chain.length; i++) {
            TopicInfo input = new TopicInfo() {
                @Override
                public String name() {
                    reads.incrementAndGet();
                    return super.name();
                }
            };
            chain[i] = i == 0
                    ? reading(ids.get(i), "t")
                    : reading(ids.get(i)).setRepartitionSourceTopics(List.of(input.setName("r" + (i - 1))));
            chain[i].setRepartitionSinkTopics(List.of("r" + i));
        }
        TopologyLayout layout = new TopologyLayout(
                new StreamsTopology(join("a", chain).topology()), topic -> topic.equals("t") ? 3 : 0);
        assertThat(reads.get()).isBetween(chain.length, 20 * chain.length);
        assertThat(toCreate(layout).values()).hasSize(999).containsOnly(3);
    }

    @Test
    void theInputPartitionsAreLimitedAndARepeatedInputCountsOnce() {
        int count = TopologyLayout.INPUT_PARTITIONS_MAX / 4;
        Map<String, Integer> topics = Map.of("a", count, "b", count, "c", count, "d", count, "e", 1);
        assertThat(layout(topics, reading("0", "a", "b", "c", "d", "d")).isReady())
                .isTrue();
        assertThat(layout(topics, reading("0", "a", "b", "c", "d", "e")).isReady())
                .isFalse();
    }

    @Test
    void theLayoutIsKeptUntilTheTopicsOrTheTopologyChange() {
        ShardDriver driver = StreamsRequests.driver();
        ConsumerRules shared = new ConsumerRules(ConsumerLimits.DEFAULT, driver.image, new Admissions());
        StreamsRules rules = new StreamsRules(shared);
        StreamsGroup group = new StreamsGroup("g");
        group.replay(new StreamsGroupRecord.Topology(
                "g", StreamsTopology.of(join("a", reading("0", "t")).topology())));
        assertThat(rules.layout(group)).isSameAs(rules.layout(group.copy()));
        assertThat(rules.layout(group).problem())
                .isNotSameAs(rules.layout(group).problem());

        driver.createTopic("t", 2);
        shared.image(driver.image);
        assertThat(rules.layout(group).tasks()).isEqualTo(Map.of("0", 2));
        group.replay(new StreamsGroupRecord.Topology(
                "g", StreamsTopology.of(join("a", reading("1", "t")).topology())));
        assertThat(rules.layout(group).tasks()).isEqualTo(Map.of("1", 2));
    }
}
