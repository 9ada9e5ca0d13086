package io.kagami.sim.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.BrokerAccess;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.client.ShareMember.Delivery;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.net.Network;
import io.kagami.sim.world.Node;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The delivery of records to the share group q on three nodes. */
class ShareDeliveryTest {
    private static final TopicPartition QUEUE = new TopicPartition("queue", 0);

    private MirrorWorld world;
    private Applications applications;
    private ShareMember member;

    private void simulate(Map<String, String> settings, Map<String, String> groupConfigs, Runnable scenario) {
        Map<String, String> all = new TreeMap<>(settings);
        all.put("offsets.topic.num.partitions", "1");
        all.put("min.insync.replicas", "2");
        MirrorWorld.simulate(1, 3, all, started -> {
            world = started;
            applications = world.applications;
            applications.admin.createTopic(QUEUE.topic(), 1, 3, Map.of());
            member = new ShareMember(applications.client, "q", "a");
            member.configure(groupConfigs);
            scenario.run();
        });
    }

    private void simulate(Runnable scenario) {
        simulate(Map.of(), Map.of("share.auto.offset.reset", "earliest"), scenario);
    }

    private void produce(int records) {
        IntStream.range(0, records).forEach(i -> applications.produce(QUEUE.topic(), 0));
    }

    private List<Delivery> fetch(ShareMember by) {
        return applications.retry(() -> {
            by.join(QUEUE.topic());
            return by.fetch(QUEUE, 500, false, 2_000);
        });
    }

    private List<Long> offsets(ShareMember by) {
        return fetch(by).stream().map(Delivery::offset).toList();
    }

    private static Errors accept(ShareMember by, long... offsets) {
        SortedMap<Long, AcknowledgeType> results = new TreeMap<>();
        LongStream.of(offsets).forEach(offset -> results.put(offset, AcknowledgeType.ACCEPT));
        return by.acknowledge(results, false);
    }

    private ShareMember remoteMember(Client client) {
        return new ShareMember(client, "q", "b");
    }

    private Client newClient() {
        return new Client(world.world, "other", Duration.ofSeconds(30));
    }

    @Test
    void anExpiredLockWakesAFetchAndANewLeaderKnowsTheAcknowledgements() {
        simulate(() -> {
            produce(3);
            ShareMember other = remoteMember(newClient());
            assertThat(offsets(member)).hasSize(3);
            assertThat(offsets(other)).isEmpty();
            world.run(25_000);

            assertThat(other.fetch(QUEUE, 500, false, 8_000)).hasSize(3).allMatch(each -> each.count() == 2);
            assertThat(accept(member, 0)).isEqualTo(Errors.INVALID_RECORD_STATE);
            assertThat(accept(other, 1)).isEqualTo(Errors.NONE);
            world.failOver(QUEUE.topic(), 0);
            assertThat(offsets(member)).containsExactly(0L, 2L);
        });
    }

    @Test
    void aClosedConnectionReleasesItsLocksAndItsSession() {
        simulate(Map.of("group.share.max.share.sessions", "1"), Map.of("share.auto.offset.reset", "earliest"), () -> {
            produce(1);
            Client client = newClient();
            assertThat(offsets(remoteMember(client))).containsExactly(0L);
            member.join(QUEUE.topic());
            assertThatThrownBy(() -> member.fetch(QUEUE, 1, false, 100))
                    .isInstanceOfSatisfying(
                            RequestFailed.class,
                            e -> assertThat(e.error()).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED));

            client.process().kill();
            world.run(1_000);
            assertThat(offsets(member)).containsExactly(0L);
        });
    }

    @Test
    @Tag("full")
    void theLatestStartSurvivesALeaderChangeBeforeAnyAcknowledgement() {
        simulate(Map.of(), Map.of(), () -> {
            produce(2);
            assertThat(offsets(member)).isEmpty();
            produce(1);
            world.failOver(QUEUE.topic(), 0);

            assertThat(offsets(member)).containsExactly(2L);
        });
    }

    @Test
    void aGroupCanStartByDuration() {
        simulate(Map.of(), Map.of("share.auto.offset.reset", "by_duration:PT20S"), () -> {
            produce(2);
            world.run(40_000);
            produce(1);

            assertThat(offsets(member)).containsExactly(2L);
        });
    }

    @Test
    void deletedRecordsArePassed() {
        simulate(() -> {
            produce(3);
            assertThat(fetch(member)).hasSize(3);
            member.acknowledge(new TreeMap<>(), true);
            applications.records.deleteBefore(QUEUE, 2);

            assertThat(offsets(member)).containsExactly(2L);
        });
    }

    @Test
    void abortedRecordsAndMarkersAreNotDeliveredAndLeaveNoLag() {
        simulate(
                Map.of(),
                Map.of("share.auto.offset.reset", "earliest", "share.isolation.level", "read_committed"),
                () -> {
                    applications.end(applications.begin("aborts", QUEUE.topic(), 0), false);
                    Applications.Transaction open = applications.begin("commits", QUEUE.topic(), 0);
                    assertThat(offsets(member)).isEmpty();

                    applications.end(open, true);
                    assertThat(offsets(member)).containsExactly(open.firstOffset());
                    accept(member, open.firstOffset());
                    assertThat(offsets(member)).isEmpty();
                    assertThat(member.position(QUEUE).lag()).isZero();
                });
    }

    @Test
    @Tag("full")
    void aQuotaLimitsTheRate() {
        simulate(() -> {
            applications.admin.setDefaultQuota("consumer_byte_rate", 1_000);
            IntStream.range(0, 60)
                    .forEach(i -> applications.records.produce(
                            QUEUE,
                            null,
                            MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1_000]))));
            long beganMs = world.nowMs();
            for (int accepted = 0; accepted < 60; ) {
                long[] offsets =
                        offsets(member).stream().mapToLong(Long::longValue).toArray();
                accept(member, offsets);
                accepted += offsets.length;
            }

            assertThat(world.nowMs() - beganMs).isBetween(50_000L, 100_000L);
        });
    }

    @Test
    void aNewConnectionLocksNoRecordWhileTheQuotaIsInDebt() {
        simulate(() -> {
            applications.admin.setDefaultQuota("consumer_byte_rate", 1_000);
            IntStream.range(0, 2)
                    .forEach(i -> applications.records.produce(
                            QUEUE,
                            null,
                            MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[20_000]))));
            assertThat(offsets(new ShareMember(newClient(), "q", "c"))).containsExactly(0L);

            ShareMember second = remoteMember(newClient());
            assertThat(offsets(second)).isEmpty();

            world.run(20_000);
            assertThat(offsets(second)).containsExactly(1L);
        });
    }

    @ParameterizedTest
    @CsvSource({"true,true", "true,false", "false,true", "false,false"})
    void aLeaderThatIsCutOffFromItsPeersReportsItAndSendsItsMembersAway(boolean outgoing, boolean coordinates) {
        simulate(() -> {
            placeLeader(coordinates);
            produce(1);
            assertThat(offsets(member)).containsExactly(0L);
            assertThat(accept(member, 0)).isEqualTo(Errors.NONE);
            Node isolated = world.leader(QUEUE.topic(), 0);
            InetAddress own = isolated.machine().address();
            Network network = world.world.network();
            List<Network.Link> links = world.world.nodes().stream()
                    .map(node -> node.machine().address())
                    .filter(peer -> !peer.equals(own))
                    .map(peer -> outgoing ? network.link(own, peer) : network.link(peer, own))
                    .toList();
            links.forEach(Network.Link::cut);
            assertThat(member.fetch(QUEUE, 1, false, 3_000)).isEmpty();
            assertThat(findings(isolated)).isEmpty();
            assertThatThrownBy(() -> member.fetch(QUEUE, 1, false, 60_000))
                    .isInstanceOfSatisfying(
                            RequestFailed.class, e -> assertThat(e.error()).isEqualTo(Errors.REPLICA_NOT_AVAILABLE));
            assertThat(findings(isolated)).containsExactly(StatusCode.SHARE_STATE_STALLED.of("groups", "q"));

            world.run(15_000);
            produce(1);
            assertThat(offsets(member)).containsExactly(1L);
            links.forEach(Network.Link::restore);
            world.await("the end of the report", () -> findings(isolated).isEmpty());
        });
    }

    private void placeLeader(boolean onCoordinator) {
        int coordinator = applications.client.retry(30_000, () -> applications.client.coordinator((byte) 0, "q"));
        int leader = onCoordinator ? coordinator : coordinator % 3 + 1;
        if (world.leader(QUEUE.topic(), 0).id() != leader) {
            applications.admin.reassign(QUEUE, List.of(leader, leader % 3 + 1, (leader + 1) % 3 + 1));
            world.run(1_000);
            applications.admin.elect(ElectionType.PREFERRED, QUEUE);
            world.run(1_000);
            applications.client.refresh();
        }
    }

    private static List<Notice> findings(Node node) {
        return node.process().call(() -> BrokerAccess.shareFindings(node.broker()));
    }
}
