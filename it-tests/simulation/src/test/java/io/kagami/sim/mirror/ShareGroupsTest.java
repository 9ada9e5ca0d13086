package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.protocol.client.admin.ShareGroupCalls;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.client.ShareMember.Delivery;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The share group q reads tin, which has 30 records, and writes tout. */
class ShareGroupsTest {
    private static final long ROUND_MS = 3_000;
    private static final TopicPartition INPUT = new TopicPartition("tin", 0);
    private static final Map<String, String> START_OFFSETS_ONLY = Map.of("groups.share.acknowledgements", "false");

    private MirrorWorld world;
    private Target target;
    private SourceLog input;
    private SourceLog output;
    private ShareMember member;

    private void simulate(Map<String, String> configs, Runnable scenario) {
        MirrorWorld.simulate(
                1,
                1,
                Map.of("mirror.state.topic.num.partitions", "1", "offsets.topic.num.partitions", "1"),
                started -> {
                    world = started;
                    world.source.holes = 0;
                    target = new Target(world.source);
                    new Transactions(world.source);
                    world.source.shares.enable();
                    world.source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
                    world.configs.put("groups.sync.interval.ms", "1000");
                    world.configs.putAll(configs);
                    input = world.source.create("tin", 1).partitions.get(0);
                    output = world.source.create("tout", 1).partitions.get(0);
                    IntStream.range(0, 30).forEach(i -> input.appendBatch(1, 10));
                    output.appendBatch(1, 10);
                    member = new ShareMember(world.applications.client, "q", "a");
                    world.startMirror();
                    world.awaitEqual();
                    scenario.run();
                });
    }

    private void simulateWhole(Runnable scenario) {
        simulate(Map.of(), scenario);
    }

    /** Accepts the offsets from {@code first} below {@code end} on the source, and waits for the sync. */
    private void acceptOnSource(long first, long end) {
        Map<Long, ShareState.Delivery> results = new TreeMap<>();
        LongStream.range(first, end).forEach(offset -> results.put(offset, ShareState.Delivery.ACKNOWLEDGED));
        world.source.shares.state("q", "tin", 0).acknowledge(results, input.epoch);
        world.run(2 * ROUND_MS);
    }

    private void failOver(Permit... permits) {
        world.source.stopAll();
        ok(world.operator.stop("all", permits));
    }

    private List<Delivery> fetch() {
        return world.applications.retry(() -> {
            member.join("tin");
            return member.fetch(INPUT, 500, false, 2_000);
        });
    }

    private void accept(List<Delivery> deliveries) {
        SortedMap<Long, AcknowledgeType> results = new TreeMap<>();
        deliveries.forEach(each -> results.put(each.offset(), AcknowledgeType.ACCEPT));
        assertThat(member.acknowledge(results, true)).isEqualTo(Errors.NONE);
    }

    /** Consumes everything on Kagami. */
    private List<Long> pending() {
        List<Long> offsets = new ArrayList<>();
        for (List<Delivery> some = fetch(); !some.isEmpty(); some = fetch()) {
            some.forEach(each -> offsets.add(each.offset()));
            accept(some);
        }
        member.leave();
        return offsets;
    }

    private static List<Long> offsets(long... bounds) {
        return IntStream.range(0, bounds.length / 2)
                .boxed()
                .flatMap(i -> LongStream.range(bounds[2 * i], bounds[2 * i + 1]).boxed())
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailoverKeepsTheAcknowledgements(boolean consistent) {
        simulate(Map.of("failover.consistent", Boolean.toString(consistent)), () -> {
            acceptOnSource(0, 5);
            acceptOnSource(6, 10);
            acceptOnSource(10, 20);
            failOver(consistent ? new Permit[] {Permit.CONSISTENT} : new Permit[0]);

            assertThat(pending()).isEqualTo(offsets(5, 6, 20, 30));
            assertThat(member.position(INPUT).lag()).isZero();
        });
    }

    /** Fails over a topic whose two partitions have as many records, and joins it at its start. */
    private List<TopicPartition> joinTwoPartitions(int records) {
        world.source
                .create("two", 2)
                .partitions
                .forEach(log -> IntStream.range(0, records).forEach(i -> log.appendBatch(1, 10)));
        world.await("the topic", () -> world.topic("two") != null);
        world.awaitEqual();
        failOver();
        member.configure(Map.of("share.auto.offset.reset", "earliest"));
        world.await("the assignment", () -> member.join("two"));
        return List.of(new TopicPartition("two", 0), new TopicPartition("two", 1));
    }

    @Test
    void partitionsTakeTurnsAlthoughEachFetchIsFollowedByAnAcknowledgement() {
        simulateWhole(() -> {
            List<TopicPartition> both = joinTwoPartitions(10);
            List<Integer> turns = new ArrayList<>();
            while (turns.size() < 6) {
                member.fetchInSession(both, 1, true, 2_000).forEach((partition, deliveries) -> {
                    turns.add(partition);
                    assertThat(member.acknowledge(
                                    new TreeMap<>(Map.of(deliveries.getFirst().offset(), AcknowledgeType.ACCEPT)),
                                    false))
                            .isEqualTo(Errors.NONE);
                });
            }
            assertThat(turns.subList(4, 6)).containsExactlyInAnyOrder(0, 1);
        });
    }

    @ParameterizedTest
    @CsvSource({"1000, 2", "100, 1"})
    void everyPartitionThatFitsIntoAResponseCrossesTheOffsetGap(int bytesMax, int partitions) {
        simulateWhole(() -> {
            List<TopicPartition> both = joinTwoPartitions(1);
            for (int delivered = 0; delivered < both.size(); ) {
                delivered += member.fetchInSession(both, 500, false, 2_000).size();
            }
            both.forEach(partition -> world.applications.produce("two", partition.partition()));

            member.limitResponsesTo(bytesMax);
            assertThat(member.fetchInSession(both, 500, false, 2_000)).hasSize(partitions);
        });
    }

    @Test
    void aSourceThatDoesNotServeAcknowledgementsStillGivesStartOffsets() {
        simulateWhole(() -> {
            world.source.versionsMax.remove(ApiKeys.READ_SHARE_GROUP_STATE);
            world.source.disconnectAll();
            acceptOnSource(0, 10);
            acceptOnSource(10, 20);
            assertThat(world.operator.sync("groups").errorMessage()).isNull();
            failOver();

            assertThat(Stops.receipt(world, "tin").differences())
                    .contains(StatusCode.SHARE_REPEATS
                            .of("records", 10, "groups", "q")
                            .text());
            assertThat(pending()).isEqualTo(offsets(10, 30));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDeniedMirrorSyncsStartOffsetsAndADrainUsesARightThatWasJustGranted(boolean granted) {
        simulateWhole(() -> {
            AtomicBoolean denies = new AtomicBoolean(true);
            world.source.intercept = (request, response) -> {
                if (denies.get()
                        && request instanceof FindCoordinatorRequestData find
                        && find.keyType() == ShareGroupCalls.SHARE_KEY) {
                    FindCoordinatorResponseData found = (FindCoordinatorResponseData) response;
                    short denial = Errors.CLUSTER_AUTHORIZATION_FAILED.code();
                    found.coordinators().forEach(coordinator -> coordinator.setErrorCode(denial));
                    return found.coordinators().isEmpty() ? found.setErrorCode(denial) : found;
                }
                return response;
            };
            acceptOnSource(0, 10);
            acceptOnSource(10, 20);
            denies.set(!granted);
            ok(world.operator.drain("tin", 30_000));

            assertThat(pending()).isEqualTo(offsets(granted ? 20 : 10, 30));
        });
    }

    @Test
    void aFailoverRepeatsTheRecordsWhoseOutputIsNotMirrored() {
        simulateWhole(() -> {
            acceptOnSource(1, 10);
            ok(world.operator.alter("throttle.rate", "1"));
            world.run(ROUND_MS);
            IntStream.range(0, 100).forEach(i -> output.appendBatch(1, 500));
            acceptOnSource(10, 20);
            assertThat(member.position(INPUT).lag()).isEqualTo(11);
            failOver();

            assertThat(pending()).isEqualTo(offsets(0, 1, 10, 30));
        });
    }

    @Test
    void anAcknowledgementOfALostRecordDoesNotCountForItsSuccessor() {
        simulateWhole(() -> {
            ok(world.operator.alter("throttle.rate", "1"));
            world.run(ROUND_MS);
            IntStream.range(0, 100).forEach(i -> input.appendBatch(1, 500));
            acceptOnSource(1, 130);
            assertThat(world.log("tin", 0).end()).isLessThan(120);
            failOver(Permit.LATEST_OFFSETS);
            long successor = world.applications.produce("tin", 0);

            assertThat(pending()).containsExactly(0L, successor);
        });
    }

    @Test
    void theProgressInARecreatedTopicDoesNotReachTheOldCopy() {
        // The old copy stays in place, because this mirror keeps no ranges.
        simulate(Map.of("salvage", "false"), () -> {
            acceptOnSource(0, 10);
            input = world.source.create("tin", 1).partitions.get(0);
            input.appendBatch(25, 10);
            world.source.shares.clear();
            acceptOnSource(0, 25);
            failOver(Permit.LATEST_OFFSETS);

            assertThat(pending()).isEqualTo(offsets(10, 30));
        });
    }

    @Test
    void aShareCoordinatorThatFailsFirstRewindsNothing() {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            world.source.shares.coordinatorAvailable = false;
            world.run(2 * ROUND_MS);
            failOver();

            assertThat(pending()).isEqualTo(offsets(20, 30));
        });
    }

    @Test
    void aGroupWithoutAnAcknowledgementSkipsNothingAndIsNamed() {
        simulateWhole(() -> {
            world.source.shares.state("q", "tin", 0);
            world.run(2 * ROUND_MS);
            failOver();

            assertThat(Stops.receipt(world, "tin").differences())
                    .contains(StatusCode.SHARE_REPEATS
                            .of("records", 30, "groups", "q")
                            .text());
            assertThat(pending()).isEqualTo(offsets(0, 30));
        });
    }

    @Test
    void aRestoreNamesAGroupWhoseAcknowledgementsItDropsAboveTheStartOffset() {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            ok(world.operator.stop("tin"));
            accept(fetch().stream().skip(1).toList());
            member.leave();

            assertThat(ok(world.operator.restore("tin")).topics().get(0).causes())
                    .contains(StatusCode.RESTORE_RESETS_OFFSETS.of("groups", "q"));
            failOver();
            assertThat(pending()).isEqualTo(offsets(20, 30));
        });
    }

    @Test
    void aDrainRepeatsNothingOfAFinishedGroup() {
        simulate(START_OFFSETS_ONLY, () -> {
            acceptOnSource(0, 20);
            acceptOnSource(20, 30);
            ok(world.operator.drain("tin", 30_000));
            assertThat(pending()).isEmpty();
        });
    }

    @Test
    void aDrainDoesNotTrustTheLagOfAGroupWithAMember() {
        simulate(START_OFFSETS_ONLY, () -> {
            world.source.shares.active.put("q", "tin");
            world.source.shares.understatesLag = true;
            acceptOnSource(0, 20);
            acceptOnSource(21, 30);
            ok(world.operator.drain("tin", 30_000));
            assertThat(pending()).isEqualTo(offsets(20, 30));
        });
    }

    @Test
    void aGroupOfAnotherTypeOnTheDestinationStopsTheDrain() {
        simulateWhole(() -> {
            world.applications.commit("q", "tin", 0, 3);
            acceptOnSource(0, 20);

            assertThat(Operator.errorOf(world.operator.drain("tin", 8_000))).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
            assertThat(world.committed("q", "tin", 0)).isEqualTo(3);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHandoverCopiesGroupConfigsAndNamesThoseThatItCannot(boolean allowed) {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            ok(world.operator.drain("tin", 30_000));
            world.source.groups.defaults.put("share.isolation.level", "read_uncommitted");
            world.source.groups.configs.put("q", Map.of("share.auto.offset.reset", "latest"));
            world.applications.alterConfig(ConfigResource.Type.GROUP, "q", "share.isolation.level", "read_committed");
            world.applications.alterConfig(ConfigResource.Type.GROUP, "q", "share.auto.offset.reset", "earliest");
            if (!allowed) {
                target.deny(ResourceType.GROUP, AclOperation.ALTER_CONFIGS);
            }
            ok(world.operator.push("tin"));

            assertThat(ok(world.operator.handOver("tin", 30_000))
                            .topics()
                            .get(0)
                            .causes())
                    .contains(StatusCode.HANDOVER_GROUP_CONFIGS.of(
                            "groups",
                            "q (share.auto.offset.reset=earliest)"
                                    + (allowed ? "" : ", q (share.isolation.level=read_committed)")));
            assertThat(world.source.groups.configs.get("q"))
                    .containsEntry("share.auto.offset.reset", "latest")
                    .hasSize(allowed ? 2 : 1);
        });
    }

    @Test
    void aHandoverCopiesAHiddenGroupConfigBesideOneThatTheTargetDoesNotKnow() {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            ok(world.operator.drain("tin", 30_000));
            world.source.groups.defaults.put("share.isolation.level", "read_uncommitted");
            world.source.groups.unknownKeys.add("share.auto.offset.reset");
            Map<String, String> known =
                    Map.of("share.isolation.level", "read_committed", "streams.acceptable.recovery.lag", "7");
            known.forEach((key, value) -> world.applications.alterConfig(ConfigResource.Type.GROUP, "q", key, value));
            world.applications.alterConfig(ConfigResource.Type.GROUP, "q", "share.auto.offset.reset", "earliest");
            ok(world.operator.push("tin"));

            assertThat(ok(world.operator.handOver("tin", 30_000))
                            .topics()
                            .get(0)
                            .causes())
                    .contains(StatusCode.HANDOVER_GROUP_CONFIGS.of("groups", "q (share.auto.offset.reset=earliest)"));
            assertThat(world.source.groups.configs.get("q")).isEqualTo(known);
        });
    }

    private void pushWithAddedPartition() {
        acceptOnSource(0, 20);
        ok(world.operator.drain("tin", 30_000));
        world.applications.admin.createPartitions("tin", 2);
        world.applications.produce("tin", 1);
        ok(world.operator.push("tin"));
    }

    @Test
    void aHandoverOfAnAddedPartitionWaitsForMembersThatReadAnotherTopicOnTheTarget() {
        simulateWhole(() -> {
            pushWithAddedPartition();
            world.source.shares.active.put("q", "tout");

            assertThat(Operator.errorOf(world.operator.handOver("tin", 8_000))).isNotZero();
            assertThat(world.writable("tin", 1)).isTrue();

            world.source.shares.active.clear();
            ok(world.operator.handOver("tin", 30_000));
            assertThat(world.source.shares.state("q", "tin", 1).startOffset()).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aHandoverStartsAnAddedPartitionAtZeroUnlessTheGroupRunsOnTheTarget(boolean runsOnTarget) {
        simulateWhole(() -> {
            pushWithAddedPartition();
            if (runsOnTarget) {
                world.source.shares.active.put("q", "tin");
            }
            ok(world.operator.handOver("tin", 30_000));

            assertThat(world.source.shares.state("q", "tin", 1).startOffset()).isEqualTo(runsOnTarget ? -1 : 0);
            assertThat(world.source.shares.state("q", "tin", 0).isDone(19)).isTrue();
        });
    }

    /** Stores the row with which format 7 names a share group. */
    private void restartAfterFormat7() {
        Node node = world.world.node(1);
        var type = new GroupFact.AwaitsUpgrade("q", world.topic("tout").id(), true).key();
        node.process()
                .call(() -> BrokerAccess.syncedOffsets(node.broker())
                        .put(MirrorWorld.MIRROR, Map.of(type, 0L))
                        .toCompletableFuture()
                        .join());
        world.crash(false);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicThatIsPausedThroughTheUpgradeNamesTheGroupUntilItIsSynced(boolean resumed) {
        simulate(START_OFFSETS_ONLY, () -> {
            ok(world.operator.pause("tin"));
            world.source.stopAll();
            acceptOnSource(0, 20);
            world.source.shares.state("q", "tout", 0);
            restartAfterFormat7();
            world.source.startAll();
            world.run(10 * ROUND_MS);
            if (resumed) {
                ok(world.operator.resume("tin"));
                world.run(5 * ROUND_MS);
            }
            world.source.stopAll();
            world.crash(false);
            failOver();

            assertNamedAsUnsynced("tin", !resumed);
            assertNamedAsUnsynced("tout", false);
            assertThat(Stops.receipt(world, "tout").differences())
                    .contains(StatusCode.SHARE_REPEATS
                            .of("records", 1, "groups", "q")
                            .text());
        });
    }

    private void assertNamedAsUnsynced(String topic, boolean named) {
        assertThat(Stops.receipt(world, topic).differences())
                .filteredOn(StatusCode.SHARE_GROUPS.of("groups", "q").text()::equals)
                .hasSize(named ? 1 : 0);
        assertThat(Stops.receipt(world, topic).maySkip().contains(StatusCode.SHARE_GROUPS.name()))
                .isEqualTo(named);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    @Tag("full")
    void aGroupThatBeginsDuringAPauseIsNamedForThatTopicUntilItIsDeleted(boolean upgraded, boolean deleted) {
        simulateWhole(() -> {
            ok(world.operator.pause("tin"));
            world.source.stopAll();
            acceptOnSource(0, 20);
            if (upgraded) {
                restartAfterFormat7();
            }
            world.source.startAll();
            world.run(10 * ROUND_MS);
            if (deleted) {
                world.source.shares.clear();
                world.run(2 * ROUND_MS);
            }
            world.source.stopAll();
            world.crash(false);
            failOver();

            assertNamedAsUnsynced("tin", !deleted);
            assertNamedAsUnsynced("tout", false);
        });
    }

    @Test
    void aGroupThatWasSyncedBeforeAPauseIsNotNamed() {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            ok(world.operator.pause("tin"));
            acceptOnSource(20, 25);
            failOver();

            assertNamedAsUnsynced("tin", false);
            assertThat(pending())
                    .containsExactlyElementsOf(LongStream.range(20, 30).boxed().toList());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aGroupThatFormat7HasNotSyncedIsNamedUntilASyncReadsIt(boolean sourceReturns) {
        simulateWhole(() -> {
            world.source.stopAll();
            acceptOnSource(0, 20);
            restartAfterFormat7();
            if (sourceReturns) {
                world.source.startAll();
                world.awaitEqual();
                world.run(5 * ROUND_MS);
                world.source.stopAll();
                world.crash(false);
            }
            failOver();

            assertNamedAsUnsynced("tin", !sourceReturns);
        });
    }

    @Test
    void aHandoverToAGroupOfAnotherTypeIsRefusedWhileTheTopicIsWritable() {
        simulateWhole(() -> {
            acceptOnSource(0, 20);
            ok(world.operator.drain("tin", 30_000));
            pending();
            world.source.shares.clear();
            world.source.groups.commit("q", "tout", 0, 1, -1);
            ok(world.operator.push("tin"));

            assertThat(world.operator.handOver("tin", 30_000).topics().get(0).causes())
                    .anyMatch(cause -> cause.is(StatusCode.HANDOVER_GROUP_TYPES));
            assertThat(world.writable("tin", 0)).isTrue();
        });
    }

    @Test
    void aDrainDoesNotTrustALagOfZeroThatASecondReadContradicts() {
        simulate(START_OFFSETS_ONLY, () -> {
            acceptOnSource(0, 20);
            // Only a round's first read follows an OffsetFetch.
            AtomicBoolean firstRead = new AtomicBoolean();
            world.source.intercept = (request, response) -> {
                if (request.apiKey() == ApiKeys.OFFSET_FETCH.id) {
                    firstRead.set(true);
                } else if (response instanceof DescribeShareGroupOffsetsResponseData offsets
                        && firstRead.getAndSet(false)) {
                    offsets.groups()
                            .forEach(group -> group.topics()
                                    .forEach(topic -> topic.partitions().forEach(row -> row.setLag(0))));
                }
                return response;
            };
            ok(world.operator.drain("tin", 30_000));

            assertThat(pending()).containsAll(offsets(20, 30));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConsumerWhoseMetadataLooksLikeAShareStateKeepsItsTypeAndMetadata(boolean consistent) {
        simulate(Map.of("failover.consistent", Boolean.toString(consistent)), () -> {
            String metadata = ShareState.at(0).metadata();
            world.source.groups.commit("c", new PartitionName("tin", 0), GroupPosition.consumer(7, -1, metadata));
            world.source.groups.commit("c", "tout", 0, 1, -1);
            world.run(4 * ROUND_MS);
            assertThat(world.operator.sync("groups").errorMessage()).isNull();
            world.source.stopAll();
            world.crash(false);
            failOver(consistent ? new Permit[] {Permit.CONSISTENT} : new Permit[0]);

            assertThat(world.committedBeforeGap("c", "tout", 0)).isEqualTo(1);
            assertThat(world.applications.position("c", "tin", 0)).isEqualTo(GroupPosition.consumer(7, -1, metadata));
        });
    }
}
