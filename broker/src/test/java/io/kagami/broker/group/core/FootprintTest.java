package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.Member;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.ConsumerGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.group.core.record.ConsumerGroupRecord;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.mirror.core.PartitionName;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The size of a shard, and what it does when it may not grow. {@code -Dseed=} replays one history. */
@Tag("sampled")
class FootprintTest {
    private static final Errors NO_ROOM = Errors.COORDINATOR_NOT_AVAILABLE;
    private static final List<String> GROUPS = List.of("a", "b");
    private static final long DAY_MS = 86_400_000;

    private ShardDriver driver = new ShardDriver(GroupLimits.DEFAULT);
    private final Set<String> conversions = new HashSet<>();

    private void fill() {
        driver.allowance = (bytes, existing) -> false;
    }

    private static OffsetCommitRequestData commit(String group, int partition, int metadata) {
        OffsetCommitRequestData request = ShardDriver.commit(group, "", -1, 5);
        request.topics()
                .get(0)
                .partitions()
                .get(0)
                .setPartitionIndex(partition)
                .setCommittedMetadata("m".repeat(metadata));
        return request;
    }

    private List<Errors> errors(ShardDriver.Event commit) {
        return driver.ask(OffsetCommitResponseData.class, commit).topics().get(0).partitions().stream()
                .map(row -> Errors.forCode(row.errorCode()))
                .toList();
    }

    private List<Errors> sync(OffsetCommitRequestData request) {
        return errors((shard, token, now) -> shard.onMirrorCommit(token, request, false, now));
    }

    private List<Errors> inTransaction(long producerId, OffsetCommitRequestData request) {
        Outcome.Producer producer = new Outcome.Producer(producerId, (short) 0);
        return errors((shard, token, now) -> shard.onCommit(token, request, (short) 9, producer, now));
    }

    private static ConsumerGroupHeartbeatRequestData joining(String group, String memberId, String... topics) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setRebalanceTimeoutMs(60_000)
                .setSubscribedTopicNames(List.of(topics))
                .setTopicPartitions(List.of());
    }

    private static JoinGroupRequestData join(String group, String memberId, int userBytes) {
        JoinGroupRequestData request = ShardDriver.join(group, memberId);
        var subscription =
                new ConsumerProtocolSubscription().setTopics(List.of("t")).setUserData(ByteBuffer.allocate(userBytes));
        request.protocols().iterator().next().setMetadata(MessageUtil.toVersionPrefixedBytes((short) 3, subscription));
        return request;
    }

    private long assign(String group, String memberId, int generation, int bytes) {
        SyncGroupRequestData request = new SyncGroupRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setGenerationId(generation)
                .setAssignments(List.of(
                        new SyncGroupRequestAssignment().setMemberId(memberId).setAssignment(new byte[bytes])));
        return driver.send((shard, token, now) -> shard.onSync(token, request, now));
    }

    @Test
    void withoutRoomOnlyOffsetsThatAddSomethingAreRefused() {
        driver.askCommit(commit("g", 0, 0), 9);
        inTransaction(1, commit("g", 1, 0));
        fill();
        driver.restart();
        int records = driver.log.size();
        assertThat(List.of(commit("new", 0, 0), commit("g", 2, 0), commit("g", 0, 4000)))
                .allSatisfy(request -> {
                    assertThat(driver.askCommit(request, 9)).isEqualTo(NO_ROOM);
                    assertThat(sync(request)).containsExactly(Errors.POLICY_VIOLATION);
                    assertThat(inTransaction(1, request)).containsExactly(NO_ROOM);
                });
        assertThat(driver.log).hasSize(records);

        OffsetCommitRequestData both = commit("g", 0, 20);
        both.topics().get(0).partitions().add(new OffsetCommitRequestPartition().setPartitionIndex(2));
        assertThat(sync(both)).containsExactly(Errors.NONE, Errors.POLICY_VIOLATION);
        long before = driver.shard.bytes();
        driver.endTransaction(1, true);
        assertThat(driver.shard.bytes()).isLessThan(before);
        driver.send((shard, token, now) -> shard.onDeleteGroup(token, "g", now));
        assertThat(driver.shard.bytes()).isZero();
    }

    @Test
    void withoutRoomAClassicGroupStillRebalances() {
        String id = driver.stable("g", 1).get(0);
        fill();
        driver.restart();
        assertThat(List.of(join("new", "", 0), join("g", "", 0), join("g", id, 100_000)))
                .allSatisfy(request ->
                        assertThat(driver.askJoin(request, 9).errorCode()).isEqualTo(NO_ROOM.code()));
        assertThat(driver.shard.groupIds()).containsExactly("g");
        JoinGroupResponseData joined = driver.askJoin(ShardDriver.join("g", id, "range", "sticky"), 9);
        assertThat(joined.errorCode()).isZero();
        assertThat(driver.answer(SyncGroupResponseData.class, assign("g", id, joined.generationId(), 100_000))
                        .errorCode())
                .isEqualTo(NO_ROOM.code());
        assertThat(driver.askSync("g", id, joined.generationId(), id).errorCode())
                .isZero();
        assertThat(driver.heartbeat("g", id, joined.generationId())).isEqualTo(Errors.NONE);
        assertThat(driver.leave("g", id, null).members().get(0).errorCode()).isZero();
    }

    @Test
    void withoutRoomAConsumerKeepsItsAssignmentAndGetsTheNextOneLater() {
        int epoch = driver.beat(joining("g", "m", "t")).memberEpoch();
        fill();
        long before = driver.shard.bytes();
        assertThat(List.of(
                        joining("new", "m"),
                        joining("g", "other"),
                        joining("g", "m", "t", "u"),
                        joining("g", "m", "t").setSubscribedTopicRegex("x.*")))
                .allSatisfy(
                        request -> assertThat(driver.beat(request).errorCode()).isEqualTo(NO_ROOM.code()));
        assertThat(driver.askJoin(join("g", "", 0), 3).errorCode()).isEqualTo(NO_ROOM.code());

        driver.createTopic("t", 100);
        driver.advance(5_000);
        var beat = new ConsumerGroupHeartbeatRequestData()
                .setGroupId("g")
                .setMemberId("m")
                .setMemberEpoch(epoch);
        ConsumerGroupHeartbeatResponseData kept = driver.beat(beat);
        assertThat(kept.errorCode()).isZero();
        assertThat(kept.memberEpoch()).isEqualTo(epoch);
        assertThat(driver.shard.bytes()).isEqualTo(before);
        driver.allowance = (bytes, existing) -> existing;
        assertThat(driver.beat(beat).assignment().topicPartitions().get(0).partitions())
                .hasSize(100);
    }

    @Test
    void consumerGroupsAreLimitedInNumber() {
        driver = new ShardDriver();
        for (int number = 0; number < ShardDriver.LIMITS.groupsMax(); number++) {
            assertThat(driver.beat(joining("g" + number, "m")).errorCode()).isZero();
        }
        assertThat(driver.beat(joining("new", "m")).errorCode()).isEqualTo(NO_ROOM.code());
    }

    @Test
    @Tag("full")
    void largeRealUseFitsTheLimitOfTheSmallestHeap() {
        for (int group = 0; group < 10_000; group++) {
            for (int topic = 0; topic < 10; topic++) {
                driver.shard.replay(new GroupRecord.Offset(
                        "payments-reconciliation-" + group,
                        "orders.europe.events." + topic,
                        0,
                        new GroupRecord.Commit(1, 0, "", 0, -1)));
            }
        }
        IntStream.range(0, 2_000).forEach(member -> driver.sendJoin(join("large", "", 500), 3));
        assertThat(driver.shard.membersOf("large")).isEqualTo(2_000);
        assertThat(driver.shard.bytes()).isLessThan((384 << 20) / 4 * 2 / 3);
    }

    @Test
    void theSumEqualsARecountAfterAnyHistory() {
        Long fixed = Long.getLong("seed");
        (fixed != null ? LongStream.of(fixed) : new Random(1).longs(Boolean.getBoolean("test.full") ? 200 : 50))
                .forEach(this::history);
        if (fixed == null) {
            assertThat(conversions).containsExactlyInAnyOrder("to classic", "to consumer");
        }
    }

    private void history(long seed) {
        Random random = new Random(seed);
        driver = new ShardDriver(GroupLimits.DEFAULT);
        driver.createTopic("t", 6);
        for (int step = 0; step < 300; step++) {
            String group = GROUPS.get(random.nextInt(GROUPS.size()));
            boolean wasClassic = driver.shard.consumerGroup(group) == null;
            boolean hadMembers = driver.shard.membersOf(group) > 0;
            step(random, group);
            if (hadMembers
                    && driver.shard.membersOf(group) > 0
                    && wasClassic != (driver.shard.consumerGroup(group) == null)) {
                conversions.add(wasClassic ? "to consumer" : "to classic");
            }
            assertThat(driver.shard.groupBytes())
                    .as("seed %d, step %d", seed, step)
                    .isEqualTo(recount());
        }
        driver.refuseAppends = Errors.NONE;
        driver.endTransaction(0, true);
        driver.endTransaction(1, false);
        driver.advance(DAY_MS);
        assertThat(driver.shard.bytes())
                .as("seed %d without transactions", seed)
                .isEqualTo(recount());
    }

    private void step(Random random, String group) {
        List<String> ids = new ArrayList<>(List.of("", "m0", "m1"));
        ClassicGroup classic = driver.shard.group(group);
        ConsumerGroup modern = driver.shard.consumerGroup(group);
        if (modern != null) {
            modern.members().forEach(seat -> ids.add(seat.memberId()));
        } else if (classic != null) {
            classic.members().forEach(member -> ids.add(member.id()));
            ids.addAll(classic.pendingIds());
        }
        int lowest = random.nextInt(ids.size());
        String id = ids.get(Math.max(lowest, random.nextInt(ids.size())));
        String instance = random.nextInt(4) == 0 ? "i" + random.nextInt(2) : null;
        Seat<Membership, Uuid> seat = modern == null ? null : modern.member(id);
        OffsetCommitRequestData commit = commit(group, random.nextInt(3), random.nextInt(100));
        switch (random.nextInt(20)) {
            case 0, 1, 2 ->
                driver.sendJoin(
                        join(group, random.nextBoolean() ? "" : id, random.nextInt(4000))
                                .setGroupInstanceId(instance),
                        random.nextInt(10));
            case 3, 4 -> assign(group, id, classic == null ? 0 : classic.generation(), random.nextInt(2) * 900);
            case 5 -> driver.beat(joining(group, "m" + random.nextInt(2), "t").setInstanceId(instance));
            case 6, 7 ->
                driver.beat(joining(group, id, random.nextBoolean() ? "t" : "other")
                        .setInstanceId(instance)
                        .setSubscribedTopicRegex(random.nextBoolean() ? "t.*" : "")
                        .setMemberEpoch(
                                seat == null || random.nextInt(3) == 0
                                        ? -1 - random.nextInt(2)
                                        : seat.holding().epoch()));
            case 8 -> driver.leave(group, id, instance);
            case 9 -> sync(commit);
            case 10 -> inTransaction(random.nextInt(2), commit);
            case 11 -> driver.endTransaction(random.nextInt(2), random.nextBoolean());
            case 12 -> driver.send((shard, token, now) -> shard.onDeleteGroup(token, group, now));
            case 13 ->
                driver.carryOut(
                        random.nextBoolean()
                                ? driver.shard.onExpiry(
                                        group,
                                        (owner, name, number) -> OffsetRetention.NO_DELAY,
                                        driver.nowMs + 8 * DAY_MS)
                                : driver.shard.onTopicsDeleted(Set.of("t"), driver.nowMs));
            case 14 -> driver.restart();
            case 15 -> driver.refuseAppends = random.nextInt(6) == 0 ? Errors.KAFKA_STORAGE_ERROR : Errors.NONE;
            case 16 -> {
                boolean room = random.nextInt(6) != 0;
                driver.allowance = (bytes, existing) -> room;
            }
            case 17 ->
                driver.heartbeat(group, id, seat == null ? 0 : seat.holding().epoch());
            default -> driver.advance(random.nextInt(random.nextInt(8) == 0 ? 70_000 : 4_000));
        }
    }

    /** Uses none of the running sums. */
    private long recount() {
        long bytes = 0;
        for (String id : driver.shard.groupIds()) {
            ClassicGroup classic = driver.shard.group(id);
            if (classic != null) {
                bytes += Footprint.group(id) + 2L * classic.protocolType().length();
                bytes += classic.members().stream().mapToLong(Member::footprint).sum();
                bytes += classic.pendingIds().stream()
                        .mapToLong(Footprint::pending)
                        .sum();
                bytes += classic.offsets().all().keySet().stream()
                        .map(PartitionName::topic)
                        .distinct()
                        .mapToLong(Footprint::topic)
                        .sum();
                bytes += classic.offsets().all().values().stream()
                        .mapToLong(Footprint::offset)
                        .sum();
            }
            ConsumerGroup modern = driver.shard.consumerGroup(id);
            if (modern != null) {
                bytes += Footprint.group(id);
                for (Seat<Membership, Uuid> seat : modern.members()) {
                    bytes += Footprint.profile(seat.memberId(), seat.profile())
                            + Footprint.holding(seat.holding())
                            + Footprint.target(modern.target(seat.memberId()));
                }
                for (Map.Entry<String, ConsumerGroupRecord.Matches> regex :
                        modern.regexes().entrySet()) {
                    bytes += Footprint.regex(regex.getKey(), regex.getValue());
                }
            }
        }
        return bytes;
    }
}
