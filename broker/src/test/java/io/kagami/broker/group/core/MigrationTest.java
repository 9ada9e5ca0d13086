package io.kagami.broker.group.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.ConsumerLimits;
import io.kagami.broker.core.group.MigrationPolicy;
import io.kagami.broker.group.core.classic.ForwardedTopics;
import io.kagami.broker.group.core.classic.GroupPhase;
import io.kagami.mirror.ports.LocalGroups;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData.SyncGroupRequestAssignment;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Members are restarted one by one with the other protocol, in both directions. */
class MigrationTest {
    private static final int TOPIC_PARTITIONS = 4;

    private final ShardDriver driver = new ShardDriver();

    /** A cooperative consumer of the classic protocol. */
    private final class Classic {
        String type = "consumer";
        String protocol = "sticky";
        String id = "";
        final String instanceId;
        int generation = -1;
        long joining;
        long syncing;
        Set<Integer> owned = new TreeSet<>();

        Classic(String instanceId) {
            this.instanceId = instanceId;
        }

        JoinGroupRequestData request() {
            ConsumerProtocolSubscription subscription = new ConsumerProtocolSubscription().setTopics(List.of("t"));
            subscription
                    .ownedPartitions()
                    .add(new ConsumerProtocolSubscription.TopicPartition()
                            .setTopic("t")
                            .setPartitions(new ArrayList<>(owned)));
            JoinGroupRequestData request = new JoinGroupRequestData()
                    .setGroupId("g")
                    .setMemberId(id)
                    .setGroupInstanceId(instanceId)
                    .setProtocolType(type)
                    .setSessionTimeoutMs(10_000)
                    .setRebalanceTimeoutMs(20_000);
            request.protocols()
                    .add(new JoinGroupRequestProtocol()
                            .setName(protocol)
                            .setMetadata(array(MessageUtil.toVersionPrefixedByteBuffer((short) 3, subscription))));
            return request;
        }

        /** Does the next thing that such a client does. */
        void act() {
            if (joining == 0 && syncing == 0) {
                Errors error = generation < 0 ? Errors.REBALANCE_IN_PROGRESS : driver.heartbeat("g", id, generation);
                if (error != Errors.NONE) {
                    if (error == Errors.UNKNOWN_MEMBER_ID) {
                        id = "";
                        owned.clear();
                    }
                    joining = driver.sendJoin(request(), 9);
                }
            }
            if (joining != 0 && driver.replies.get(joining) instanceof JoinGroupResponseData reply) {
                joining = 0;
                onJoined(reply);
            }
            if (syncing != 0 && driver.replies.get(syncing) instanceof SyncGroupResponseData reply) {
                syncing = 0;
                onSynced(reply);
            }
        }

        private void onJoined(JoinGroupResponseData reply) {
            Errors error = Errors.forCode(reply.errorCode());
            generation = -1;
            if (error == Errors.MEMBER_ID_REQUIRED) {
                id = reply.memberId();
            } else if (error == Errors.UNKNOWN_MEMBER_ID) {
                id = "";
                owned.clear();
            } else if (error == Errors.NONE) {
                id = reply.memberId();
                generation = reply.generationId();
                SyncGroupRequestData sync = new SyncGroupRequestData()
                        .setGroupId("g")
                        .setMemberId(id)
                        .setGroupInstanceId(instanceId)
                        .setGenerationId(generation)
                        .setProtocolType(type)
                        .setProtocolName(protocol);
                if (reply.leader().equals(id)) {
                    sync.setAssignments(assign(reply));
                }
                syncing = driver.send((s, token, now) -> s.onSync(token, sync, now));
            }
        }

        private void onSynced(SyncGroupResponseData reply) {
            if (reply.errorCode() != 0) {
                generation = -1;
                return;
            }
            Set<Integer> next = new TreeSet<>();
            ByteBuffer bytes = ByteBuffer.wrap(reply.assignment());
            new ConsumerProtocolAssignment(new ByteBufferAccessor(bytes), bytes.getShort())
                    .assignedPartitions()
                    .forEach(topic -> next.addAll(topic.partitions()));
            boolean gaveUp = owned.retainAll(next);
            owned = next;
            if (gaveUp) {
                generation = -1; // joins again so that others can have them
            }
        }
    }

    private static byte[] array(ByteBuffer bytes) {
        byte[] array = new byte[bytes.remaining()];
        bytes.get(array);
        return array;
    }

    /** What the cooperative assignor of clients does: nobody gets what another still has. */
    private static List<SyncGroupRequestAssignment> assign(JoinGroupResponseData joined) {
        Map<Integer, String> owners = new HashMap<>();
        joined.members().forEach(member -> {
            ByteBuffer bytes = ByteBuffer.wrap(member.metadata());
            new ConsumerProtocolSubscription(new ByteBufferAccessor(bytes), bytes.getShort())
                    .ownedPartitions()
                    .forEach(topic -> topic.partitions().forEach(p -> owners.put(p, member.memberId())));
        });
        List<SyncGroupRequestAssignment> all = new ArrayList<>();
        for (int i = 0; i < joined.members().size(); i++) {
            String id = joined.members().get(i).memberId();
            List<Integer> mine = new ArrayList<>();
            for (int p = i; p < TOPIC_PARTITIONS; p += joined.members().size()) {
                if (owners.getOrDefault(p, id).equals(id)) {
                    mine.add(p);
                }
            }
            ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
            assignment
                    .assignedPartitions()
                    .add(new ConsumerProtocolAssignment.TopicPartition()
                            .setTopic("t")
                            .setPartitions(mine));
            all.add(new SyncGroupRequestAssignment()
                    .setMemberId(id)
                    .setAssignment(array(MessageUtil.toVersionPrefixedByteBuffer((short) 3, assignment))));
        }
        return all;
    }

    private final List<Classic> classics = new ArrayList<>();
    private final List<SimConsumer> moderns = new ArrayList<>();

    @BeforeEach
    void aTopic() {
        driver.createTopic("t", TOPIC_PARTITIONS);
    }

    private void step() {
        classics.forEach(Classic::act);
        for (SimConsumer each : moderns) {
            each.beat(driver, true);
            each.reconcile();
        }
        owners();
        driver.advance(1_000);
    }

    /** Lets everybody act until it is quiet; never has a partition two owners. */
    private void settle() {
        for (int i = 0; i < 60; i++) {
            step();
        }
        assertThat(owners()).hasSize(TOPIC_PARTITIONS);
    }

    private List<Integer> owners() {
        List<Integer> all = new ArrayList<>();
        classics.forEach(classic -> all.addAll(classic.owned));
        moderns.forEach(modern -> modern.partitions().forEach(partition -> all.add(partition.partition())));
        assertThat(all).doesNotHaveDuplicates();
        return all;
    }

    private String type() {
        return driver.shard.list().get(0).groupType() + " "
                + driver.shard.list().get(0).groupState();
    }

    private void leave(Classic one) {
        driver.leave("g", one.id, one.instanceId);
        classics.remove(one);
    }

    private void leave(SimConsumer one) {
        one.leave(driver, -1);
        moderns.remove(one);
    }

    @Test
    void aRollingRestartGoesToTheConsumerProtocolAndBack() {
        classics.addAll(List.of(new Classic(null), new Classic(null)));
        settle();
        assertThat(type()).isEqualTo("classic Stable");

        leave(classics.get(0));
        moderns.add(new SimConsumer("g", "m1", null, "t"));
        settle();
        assertThat(type()).isEqualTo("consumer Stable");
        DescribedGroup mixed = driver.shard.describeConsumerGroup("g");
        assertThat(mixed.members())
                .extracting(member -> (int) member.memberType())
                .containsExactlyInAnyOrder(0, 1);
        driver.restart();
        assertThat(driver.shard.describeConsumerGroup("g")).isEqualTo(mixed);
        settle();

        leave(classics.get(0));
        moderns.add(new SimConsumer("g", "m2", null, "t"));
        settle();
        assertThat(driver.shard.describeConsumerGroup("g").members())
                .extracting(member -> (int) member.memberType())
                .containsOnly(1);

        leave(moderns.get(0));
        classics.add(new Classic(null));
        settle();
        assertThat(type()).isEqualTo("consumer Stable");
        leave(moderns.get(0));
        Classic stays = classics.get(0);
        assertThat(driver.askCommit(ShardDriver.commit("g", stays.id, stays.generation, 1), 9))
                .as("what it has read, before it knows of the rebalance")
                .isEqualTo(Errors.NONE);
        classics.add(new Classic(null));
        settle();
        assertThat(type()).isEqualTo("classic Stable");
        assertThat(driver.replayed().list()).isEqualTo(driver.shard.list());
    }

    @Test
    void whoIsSilentIsDroppedWhateverItSpeaks() {
        classics.add(new Classic(null));
        moderns.add(new SimConsumer("g", "m1", null, "t"));
        settle();
        classics.clear();
        settle();
        assertThat(driver.shard.membersOf("g")).isEqualTo(1);
        classics.add(new Classic(null));
        settle();
        moderns.clear();
        for (int i = 0; i < 50; i++) {
            classics.forEach(Classic::act);
            driver.advance(1_000);
        }
        settle();
        assertThat(type()).isEqualTo("classic Stable");
    }

    @Test
    void whoIsRefusedIsNamedOnlyWhenItShallComeBackWithThatName() {
        moderns.add(new SimConsumer("g", "m1", null, "t"));
        settle();
        Classic stranger = new Classic(null);
        JoinGroupResponseData first = driver.askJoin(stranger.request(), 9);
        assertThat(Errors.forCode(first.errorCode())).isEqualTo(Errors.MEMBER_ID_REQUIRED);
        assertThat(first.memberId()).isNotEmpty();
        stranger.id = first.memberId();
        JoinGroupResponseData second = driver.askJoin(stranger.request().setProtocolType("connect"), 9);
        assertThat(Errors.forCode(second.errorCode())).isEqualTo(Errors.INCONSISTENT_GROUP_PROTOCOL);
        assertThat(second.memberId()).isEmpty();
    }

    @Test
    void aStaticMemberChangesItsProtocolInPlace() {
        classics.addAll(List.of(new Classic("i1"), new Classic("i2")));
        settle();
        classics.remove(0);
        moderns.add(new SimConsumer("g", "m1", "i1", "t"));
        settle();
        assertThat(driver.shard.membersOf("g")).isEqualTo(2);
        assertThat(type()).isEqualTo("consumer Stable");
        moderns.get(0).leave(driver, -2);
        moderns.clear();
        classics.add(new Classic("i1"));
        settle();
        assertThat(driver.shard.membersOf("g")).isEqualTo(2);
        assertThat(type()).isEqualTo("classic Stable");
    }

    @Test
    void theLastMemberThatChangesItsProtocolInPlaceKeepsItsAssignmentWithoutARebalance() {
        SimConsumer modern = new SimConsumer("g", "m1", "i1", "t");
        moderns.add(modern);
        settle();
        int epoch = modern.epoch;
        modern.leave(driver, -2);
        Classic returned = new Classic("i1");
        returned.act();
        assertThat(returned.owned).hasSize(TOPIC_PARTITIONS);
        assertThat(returned.generation).isEqualTo(epoch);
        assertThat(driver.heartbeat("g", returned.id, epoch)).isEqualTo(Errors.NONE);
        assertThat(type()).isEqualTo("classic Stable");
        assertThat(driver.replayed().describe("g")).isEqualTo(driver.shard.describe("g"));
    }

    @Test
    void theLastMemberThatComesBackForOtherTopicsGetsThemWithARebalance() {
        SimConsumer modern = new SimConsumer("g", "m1", "i1", "t", "other");
        moderns.add(modern);
        settle();
        modern.leave(driver, -2);
        moderns.clear();
        classics.add(new Classic("i1"));
        classics.get(0).act();
        assertThat(classics.get(0).owned).isEmpty();
        settle();
        assertThat(type()).isEqualTo("classic Stable");
    }

    @ParameterizedTest
    @EnumSource(MigrationPolicy.class)
    void thePolicyDecides(MigrationPolicy policy) {
        ConsumerLimits usual = ConsumerLimits.DEFAULT;
        driver.consumerLimits = new ConsumerLimits(
                usual.session(),
                usual.heartbeat(),
                usual.assignmentInterval(),
                usual.membersMax(),
                usual.assignors(),
                policy);
        driver.restart();
        classics.add(new Classic(null));
        settle();
        SimConsumer modern = new SimConsumer("g", "m1", null, "t");
        assertThat(modern.beat(driver, true)).isEqualTo(policy.toConsumer() ? Errors.NONE : Errors.GROUP_ID_NOT_FOUND);
        if (policy.toConsumer()) {
            moderns.add(modern);
            settle();
            leave(modern);
            settle();
            assertThat(type()).startsWith(policy.toClassic() ? "classic" : "consumer");
        }
    }

    private static final ForwardedTopics FORWARDED = new ForwardedTopics(Map.of("t", "m"), Map.of("m", "g"::equals));

    private void admit(boolean admitted) {
        driver.send((shard, token, now) -> shard.onAdmission(token, "m", "g", admitted, now));
    }

    private void changeCoordinator(ForwardedTopics topics) {
        driver.restart();
        driver.shard.onForwarding(topics);
    }

    private void join(String protocols) {
        if (protocols.contains("classic")) {
            classics.add(new Classic(null));
            classics.add(new Classic("static"));
        }
        if (protocols.contains("consumer")) {
            SimConsumer byRegex = new SimConsumer("g", "regex", null);
            byRegex.regex = "t.*";
            moderns.add(byRegex);
        }
    }

    private void assertWaiting() {
        for (int i = 0; i < 60; i++) {
            step();
            assertThat(owners()).isEmpty();
        }
        assertThat(driver.shard.arrivals("m"))
                .isEqualTo(Map.of("g", new LocalGroups.Arrival(false, true, Set.of("t"))));
        assertThat(driver.shard.subscribed("g", Set.of("t"))).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer", "classic and consumer"})
    void aGroupOnAForwardedTopicHasPartitionsOnlyWhileItIsAdmitted(String protocols) {
        driver.shard.onForwarding(FORWARDED);
        join(protocols);
        assertWaiting();
        changeCoordinator(FORWARDED);
        assertWaiting();

        admit(true);
        settle();
        assertThat(driver.shard.subscribed("g", Set.of("t"))).containsExactly("t");
        changeCoordinator(FORWARDED);
        classics.add(new Classic(null));
        settle();

        admit(false);
        assertThat(driver.shard.arrivals("m").get("g").idle()).isFalse();
        for (int i = 0; i < 5; i++) {
            step();
        }
        assertWaiting();
        changeCoordinator(ForwardedTopics.NONE);
        settle();
    }

    @Test
    void aWaitingGroupChangesItsProtocolAndStartsWhenForwardingEnds() {
        driver.shard.onForwarding(FORWARDED);
        join("classic");
        assertWaiting();
        join("consumer");
        assertWaiting();
        moderns.remove(0).leave(driver, -1);
        assertWaiting();
        driver.shard.onForwarding(ForwardedTopics.NONE);
        settle();
    }

    @Test
    void anAdmissionEndsWithTheLastMember() {
        join("consumer");
        settle();
        driver.shard.onForwarding(FORWARDED);
        settle();
        moderns.remove(0).leave(driver, -1);
        admit(true);
        join("consumer");
        assertWaiting();
    }

    @Test
    void aGroupThatIsNotSyncedOrUsesNoForwardedTopicDoesNotWait() {
        driver.shard.onForwarding(
                new ForwardedTopics(Map.of("t", "m", "u", "n"), Map.of("m", "other"::equals, "n", "g"::equals)));
        join("classic");
        settle();
        assertThat(driver.shard.arrivals("m")).isEmpty();
        assertThat(driver.shard.arrivals("n")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"consumer, stream", "connect, sessioned", "sr, v0"})
    void aGroupWithItsOwnAssignmentFormatNeverGetsABlankOne(String type, String protocol) {
        driver.shard.onForwarding(FORWARDED);
        Classic streams = new Classic(null);
        streams.type = type;
        streams.protocol = protocol;
        classics.add(streams);
        for (int i = 0; i < 60 || (i < 70 && driver.phase("g") != GroupPhase.COMPLETING_REBALANCE); i++) {
            step();
        }
        assertThat(driver.replies.values())
                .filteredOn(SyncGroupResponseData.class::isInstance)
                .extracting(reply -> ((SyncGroupResponseData) reply).errorCode())
                .containsOnly(Errors.UNKNOWN_MEMBER_ID.code());
        admit(true);
        settle();
        admit(false);
        step();
        step();
        assertThat(owners()).isEmpty();
    }
}
