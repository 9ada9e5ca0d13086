package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.group.core.classic.ClassicGroup;
import io.kagami.broker.group.core.classic.GroupLimits;
import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.broker.group.core.classic.Join;
import io.kagami.broker.group.core.classic.Outcome;
import io.kagami.broker.group.core.consumer.Heartbeat;
import io.kagami.broker.group.core.consumer.RegexLookup;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.mirror.core.BoundedRegex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Does for a shard what its host does, with a log in memory and a clock that the test moves. */
public final class ShardDriver {
    static final GroupLimits LIMITS =
            new GroupLimits(6_000, 1_800_000, 3_000, 300_000, 5, 1_000, 4_000, 8, 4096, () -> 7L * 24 * 3_600_000);

    /** One event of the shard. */
    interface Event {
        Outcome apply(GroupShard shard, long token, long nowMs);
    }

    /**
     * One record of the log.
     *
     * @param producer in whose transaction it is, null for none
     * @param committed of a marker: how the producer's transaction ended; null for all others
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Row(Long producer, Boolean committed, byte[] key, byte[] value) {
        void into(GroupShard shard, long offset) {
            if (committed != null) {
                shard.onTransactionEnd(producer, committed);
                return;
            }
            GroupRecord record = GroupRecords.decode(
                            ByteBuffer.wrap(key), value == null ? null : ByteBuffer.wrap(value))
                    .orElseThrow();
            if (producer == null) {
                shard.replay(record, offset);
            } else {
                shard.await(producer, record, offset);
            }
        }
    }

    final GroupLimits limits;
    final List<Row> log = new ArrayList<>();
    final Set<Long> open = new HashSet<>();
    final Map<Long, Object> replies = new HashMap<>();
    ConsumerLimits consumerLimits = ConsumerLimits.DEFAULT;
    public ClusterState image = ClusterState.EMPTY;
    Allowance allowance = Allowance.UNLIMITED;
    Function<RegexLookup, RegexLookup.Result> resolver = lookup -> lookup.resolve(BoundedRegex::matches);
    GroupShard shard;
    long nowMs = 1_000_000;
    Errors refuseAppends = Errors.NONE;
    private long lastToken;
    private int lastSuffix;

    ShardDriver() {
        this(LIMITS);
    }

    ShardDriver(GroupLimits limits) {
        this.limits = limits;
        restart();
    }

    /** As after a crash: the log is all there is. Open requests die with the connections. */
    void restart() {
        open.clear();
        shard = replayed();
        shard.onLoaded(nowMs);
    }

    GroupShard replayed() {
        GroupShard fresh =
                new GroupShard(limits, consumerLimits, image, (bytes, existing) -> allowance.grants(bytes, existing));
        for (int offset = 0; offset < log.size(); offset++) {
            log.get(offset).into(fresh, offset);
        }
        return fresh;
    }

    /** Something happens to the cluster's metadata. */
    void happens(ClusterRecord record) {
        image = image.apply(image.index() + 1, record).state();
        shard.onImage(image);
    }

    public void createTopic(String name, int partitions) {
        happens(new TopicRecord.TopicCreated(
                name, idOf(name), Collections.nCopies(partitions, 0), Map.of(), null, Uuid.ZERO_UUID));
    }

    static Uuid idOf(String topic) {
        return new Uuid(1, topic.hashCode());
    }

    long send(Event event) {
        long token = ++lastToken;
        open.add(token);
        carryOut(event.apply(shard, token, nowMs));
        runDueTimers();
        return token;
    }

    /** Sends and expects the answer at once. */
    <T> T ask(Class<T> type, Event event) {
        return answer(type, send(event));
    }

    <T> T answer(Class<T> type, long token) {
        assertThat(replies).as("answer to %d", token).containsKey(token);
        return type.cast(replies.get(token));
    }

    void carryOut(Outcome outcome) {
        Outcome result = outcome;
        if (!outcome.records().isEmpty()) {
            if (refuseAppends == Errors.NONE) {
                long offset = log.size();
                Long producer =
                        outcome.producer() == null ? null : outcome.producer().id();
                outcome.records()
                        .forEach(r -> log.add(new Row(producer, null, GroupRecords.key(r), GroupRecords.value(r))));
                shard.onWritten(outcome, offset);
            } else {
                result = shard.onRefused(outcome, refuseAppends, nowMs);
                assertThat(result.records()).isEmpty();
            }
        }
        for (Outcome.Reply reply : result.replies()) {
            assertThat(open.remove(reply.token()))
                    .as("token %d answered once, now with %s", reply.token(), reply.body())
                    .isTrue();
            replies.put(reply.token(), reply.body());
        }
    }

    /** The marker of a transaction is written. */
    void endTransaction(long producerId, boolean commit) {
        log.add(new Row(producerId, commit, null, null));
        shard.onTransactionEnd(producerId, commit);
    }

    /** Moves the clock, running each timer at its time. */
    void advance(long ms) {
        long end = nowMs + ms;
        while (shard.nextTimerMs().isPresent() && shard.nextTimerMs().getAsLong() <= end) {
            nowMs = Math.max(nowMs, shard.nextTimerMs().getAsLong());
            carryOut(shard.onTimer(nowMs));
        }
        nowMs = end;
    }

    /** Somebody sets it, which takes no time. */
    void setClock(long byMs) {
        nowMs += byMs;
        shard.onClockSet(byMs);
    }

    /** Moves the clock until the members have joined. */
    void untilJoined(String groupId) {
        for (int i = 0; i < 400 && phase(groupId) != GroupPhase.COMPLETING_REBALANCE; i++) {
            advance(500);
        }
        assertThat(phase(groupId)).isEqualTo(GroupPhase.COMPLETING_REBALANCE);
    }

    private void runDueTimers() {
        advance(0);
    }

    GroupPhase phase(String groupId) {
        ClassicGroup group = shard.group(groupId);
        return group == null ? null : group.phase();
    }

    static JoinGroupRequestData join(String groupId, String memberId, String... protocols) {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId(groupId)
                .setMemberId(memberId)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(60_000);
        for (String protocol : protocols.length == 0 ? new String[] {"range"} : protocols) {
            request.protocols()
                    .add(new JoinGroupRequestProtocol().setName(protocol).setMetadata(new byte[] {1, 2, 3}));
        }
        return request;
    }

    long sendJoin(JoinGroupRequestData request, int version) {
        String suffix = "uuid" + ++lastSuffix;
        return send((s, token, now) ->
                s.onJoin(token, new Join(request, (short) version, "client", "/127.0.0.1", suffix), now));
    }

    JoinGroupResponseData askJoin(JoinGroupRequestData request, int version) {
        return answer(JoinGroupResponseData.class, sendJoin(request, version));
    }

    /** An id, as a client with JoinGroup v4 and later gets it. */
    String newId(String groupId) {
        JoinGroupResponseData reply = askJoin(join(groupId, ""), 9);
        assertThat(Errors.forCode(reply.errorCode())).isEqualTo(Errors.MEMBER_ID_REQUIRED);
        return reply.memberId();
    }

    SyncGroupResponseData askSync(String groupId, String memberId, int generation, String... assignTo) {
        return answer(SyncGroupResponseData.class, sendSync(groupId, memberId, generation, assignTo));
    }

    long sendSync(String groupId, String memberId, int generation, String... assignTo) {
        SyncGroupRequestData request = new SyncGroupRequestData()
                .setGroupId(groupId)
                .setMemberId(memberId)
                .setGenerationId(generation)
                .setProtocolType("consumer")
                .setProtocolName("range");
        for (String member : assignTo) {
            request.assignments()
                    .add(new SyncGroupRequestAssignment().setMemberId(member).setAssignment(assignment(member)));
        }
        return send((s, token, now) -> s.onSync(token, request, now));
    }

    static byte[] assignment(String member) {
        return ("for " + member).getBytes(java.nio.charset.StandardCharsets.UTF_8);
    }

    Errors heartbeat(String groupId, String memberId, int generation) {
        return Errors.forCode(ask(
                        HeartbeatResponseData.class,
                        (s, token, now) -> s.onHeartbeat(
                                token,
                                new HeartbeatRequestData()
                                        .setGroupId(groupId)
                                        .setMemberId(memberId)
                                        .setGenerationId(generation),
                                now))
                .errorCode());
    }

    ConsumerGroupHeartbeatResponseData beat(ConsumerGroupHeartbeatRequestData request) {
        Heartbeat beat = new Heartbeat(request, (short) 1, "client", "/127.0.0.1", "made-" + ++lastSuffix, null);
        Object reply = ask(Object.class, (s, token, now) -> s.onConsumerHeartbeat(token, beat, now));
        return reply instanceof RegexLookup lookup
                ? ask(
                        ConsumerGroupHeartbeatResponseData.class,
                        (s, token, now) -> s.onConsumerHeartbeat(token, beat.with(resolver.apply(lookup)), now))
                : (ConsumerGroupHeartbeatResponseData) reply;
    }

    LeaveGroupResponseData leave(String groupId, String memberId, String instanceId) {
        return ask(
                LeaveGroupResponseData.class,
                (s, token, now) -> s.onLeave(
                        token,
                        groupId,
                        List.of(new MemberIdentity().setMemberId(memberId).setGroupInstanceId(instanceId)),
                        now));
    }

    static OffsetCommitRequestData commit(String groupId, String memberId, int generation, long offset) {
        OffsetCommitRequestPartition partition = new OffsetCommitRequestPartition()
                .setPartitionIndex(0)
                .setCommittedOffset(offset)
                .setCommittedLeaderEpoch(7)
                .setCommittedMetadata("m");
        return new OffsetCommitRequestData()
                .setGroupId(groupId)
                .setMemberId(memberId)
                .setGenerationIdOrMemberEpoch(generation)
                .setTopics(new ArrayList<>(List.of(new OffsetCommitRequestTopic()
                        .setName("t")
                        .setPartitions(new ArrayList<>(List.of(partition))))));
    }

    Errors askCommit(OffsetCommitRequestData request, int version) {
        OffsetCommitResponseData reply = ask(
                OffsetCommitResponseData.class,
                (s, token, now) -> s.onCommit(token, request, (short) version, null, now));
        return Errors.forCode(reply.topics().get(0).partitions().get(0).errorCode());
    }

    OffsetFetchResponsePartitions committed(String groupId) {
        OffsetFetchRequestGroup request = new OffsetFetchRequestGroup()
                .setGroupId(groupId)
                .setTopics(List.of(new OffsetFetchRequestTopics().setName("t").setPartitionIndexes(List.of(0))));
        return shard.fetchOffsets(request).topics().get(0).partitions().get(0);
    }

    /** A group of members with these ids in order, STABLE; the first is the leader. */
    List<String> stable(String groupId, int members) {
        List<Long> joins = new ArrayList<>();
        List<String> ids = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            ids.add(newId(groupId));
            joins.add(sendJoin(join(groupId, ids.get(i)), 9));
        }
        untilJoined(groupId);
        int generation = answer(JoinGroupResponseData.class, joins.get(0)).generationId();
        for (int i = members - 1; i > 0; i--) {
            sendSync(groupId, ids.get(i), generation);
        }
        sendSync(groupId, ids.get(0), generation, ids.toArray(String[]::new));
        assertThat(phase(groupId)).isEqualTo(GroupPhase.STABLE);
        return ids;
    }

    int generation(String groupId) {
        return shard.group(groupId).generation();
    }

    /** What the log must say of a shard, as text: offsets, and groups that rest. */
    static Map<String, String> durable(GroupShard shard) {
        Map<String, String> map = new TreeMap<>();
        for (String groupId : shard.groupIds()) {
            ClassicGroup group = shard.group(groupId);
            group.offsets()
                    .all()
                    .forEach((at, commit) ->
                            map.put(groupId + " " + at.topic() + "-" + at.partition(), commit.toString()));
        }
        return map;
    }

    /** Generation, leader, members and assignments of a group that rests; empty while it moves or was never stored. */
    static String resting(ClassicGroup group) {
        if (group == null || group.generation() == 0) {
            return "";
        }
        StringBuilder text = new StringBuilder();
        text.append(group.phase())
                .append(' ')
                .append(group.generation())
                .append(' ')
                .append(group.protocolType());
        text.append(' ').append(group.protocol()).append(' ').append(group.leader());
        group.members()
                .forEach(m -> text.append("; ")
                        .append(m.id())
                        .append(' ')
                        .append(m.instanceId())
                        .append(' ')
                        .append(m.sessionTimeoutMs())
                        .append(' ')
                        .append(m.rebalanceTimeoutMs())
                        .append(' ')
                        .append(java.util.Arrays.toString(m.metadata(group.protocol())))
                        .append(java.util.Arrays.toString(m.assignment())));
        return text.toString();
    }
}
