package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.consumer.ConsumerGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.metadata.core.TopicRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Members that join, leave, crash, lag and change their minds, topics that come, grow and go, answers that get lost, and a coordinator that
 * crashes. {@code -Dseed=} replays one run.
 */
@Tag("sampled")
class ConsumerGroupSimulationTest {
    private static final int RUNS = Boolean.getBoolean("test.full") ? 200 : 30;
    private static final int STEPS = 300;
    private static final String GROUP = "g";
    private static final String[] TOPICS = {"t-a", "t-b", "t-c"};

    private final ShardDriver driver = new ShardDriver();
    private final List<SimConsumer> consumers = new ArrayList<>();
    private final Map<String, Integer> epochs = new HashMap<>();
    private int lastId;
    private int lastEpoch;

    static LongStream seeds() {
        Long fixed = Long.getLong("seed");
        return fixed != null ? LongStream.of(fixed) : new Random(1).longs(RUNS);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aPartitionNeverHasTwoOwnersAndInTheEndEachHasOne(long seed) {
        Random random = new Random(seed);
        driver.createTopic("t-a", 4);
        for (int i = 0; i < STEPS; i++) {
            step(random);
            check();
        }
        driver.refuseAppends = Errors.NONE;
        calm();
        assertThat(driver.shard.describeConsumerGroup(GROUP) == null || everythingIsOwned())
                .isTrue();
    }

    private void step(Random random) {
        SimConsumer one = consumers.isEmpty() ? null : consumers.get(random.nextInt(consumers.size()));
        int what = random.nextInt(20);
        if (one == null || (what == 0 && consumers.size() < 6)) {
            String instance = random.nextInt(3) == 0 ? "i" + ++lastId : null;
            consumers.add(new SimConsumer(GROUP, "m" + ++lastId, instance, TOPICS[random.nextInt(3)]));
            return;
        }
        switch (what) {
            case 1 -> {
                one.leave(driver, one.instanceId != null && random.nextBoolean() ? -2 : -1);
                comeBack(one, random);
            }
            case 2 -> {
                one.abandon(); // a crash: the coordinator does not hear of it
                comeBack(one, random);
            }
            case 3 ->
                one.subscribe(
                        random.nextBoolean() ? new String[] {"t-a", "t-b"} : new String[] {TOPICS[random.nextInt(3)]});
            case 4 -> {
                one.regex = random.nextBoolean() ? "t-[bc]" : "";
                one.subscribe(one.topics.toArray(String[]::new));
            }
            case 5 -> topics(random);
            case 6 -> driver.restart();
            case 7 -> driver.refuseAppends = random.nextInt(4) == 0 ? Errors.KAFKA_STORAGE_ERROR : Errors.NONE;
            case 8 -> {
                driver.setClock(random.nextInt(4) == 0 ? random.nextInt(-7_200_000, 7_200_000) : 0);
                driver.advance(random.nextInt(30_000));
            }
            case 9, 10 -> driver.advance(random.nextInt(2_000));
            case 11, 12, 13 -> one.reconcile();
            default -> {
                one.beat(driver, random.nextInt(8) != 0);
                if (random.nextBoolean()) {
                    one.reconcile();
                }
            }
        }
    }

    private void comeBack(SimConsumer one, Random random) {
        if (random.nextBoolean()) {
            consumers.remove(one);
        } else {
            one.memberId = "m" + ++lastId;
        }
    }

    private void topics(Random random) {
        String name = TOPICS[random.nextInt(3)];
        Uuid id = ShardDriver.idOf(name);
        if (!driver.image.topics().containsKey(name)) {
            driver.createTopic(name, 1 + random.nextInt(4));
        } else if (random.nextInt(3) == 0) {
            driver.happens(new TopicRecord.TopicDeleted(id));
        } else {
            int count = driver.image.topics().get(name).partitions();
            driver.happens(new TopicRecord.TopicGrown(id, count, List.of(0), false));
        }
    }

    /** Who was dropped by the coordinator will hear of it; until then what it has does not count. */
    private void check() {
        ConsumerGroup group = driver.shard.consumerGroup(GROUP);
        if (group == null) {
            lastEpoch = 0;
            return;
        }
        assertThat(group.epoch()).isGreaterThanOrEqualTo(lastEpoch);
        lastEpoch = group.epoch();
        Set<TopicIdPartition> owned = new HashSet<>();
        for (SimConsumer consumer : consumers) {
            Seat<Membership, Uuid> seat = group.member(consumer.memberId);
            if (seat != null && consumer.epoch > 0) {
                consumer.partitions().forEach(partition -> assertThat(owned.add(partition))
                        .as("%s has one owner", partition)
                        .isTrue());
                assertThat(consumer.epoch).isGreaterThanOrEqualTo(epochs.getOrDefault(consumer.memberId, 0));
                epochs.put(consumer.memberId, consumer.epoch);
            }
        }
    }

    private void calm() {
        for (int i = 0; i < 60; i++) {
            for (SimConsumer consumer : consumers) {
                Errors error = consumer.beat(driver, true);
                assertThat(error)
                        .isIn(
                                Errors.NONE,
                                Errors.FENCED_MEMBER_EPOCH,
                                Errors.UNKNOWN_MEMBER_ID,
                                Errors.GROUP_ID_NOT_FOUND,
                                Errors.UNRELEASED_INSTANCE_ID);
                if (error == Errors.GROUP_ID_NOT_FOUND) {
                    consumer.abandon();
                }
                consumer.reconcile();
                check();
            }
            driver.advance(5_000);
        }
    }

    private boolean everythingIsOwned() {
        ConsumerGroup group = driver.shard.consumerGroup(GROUP);
        assertThat(group.state()).isEqualTo(consumers.isEmpty() ? "Empty" : "Stable");
        Set<TopicIdPartition> owned = new HashSet<>();
        consumers.forEach(consumer -> owned.addAll(consumer.partitions()));
        Set<TopicIdPartition> wanted = new HashSet<>();
        for (SimConsumer consumer : consumers) {
            driver.image.topics().values().stream()
                    .filter(topic -> consumer.topics.contains(topic.name())
                            || (consumer.regex != null && topic.name().matches(consumer.regex)))
                    .forEach(topic -> {
                        for (int p = 0; p < topic.partitions(); p++) {
                            wanted.add(new TopicIdPartition(topic.id(), p, null));
                        }
                    });
        }
        assertThat(owned).isEqualTo(wanted);
        return true;
    }
}
