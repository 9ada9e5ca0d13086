package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.failover.core.ReceiptText;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Situations in which a mirror once looked ready, and was not. */
class ReadinessTest {
    private static void mirror(MirrorWorld world, String... topics) {
        for (String topic : topics) {
            world.source.produce(world.source.create(topic, 1).partitions.get(0), 3);
        }
        world.startMirror();
        world.awaitEqual();
        world.run(3_000);
    }

    private static List<String> findings(MirrorWorld world, String topics) {
        return world.operator.check(topics).findings().stream()
                .map(finding -> finding.severity() + " " + finding.kind())
                .toList();
    }

    private static List<Notice> notices(List<MirrorFinding> findings, Severity severity) {
        return findings.stream()
                .filter(finding -> finding.severity() == severity)
                .map(MirrorFinding::notice)
                .toList();
    }

    private static List<Notice> checked(MirrorWorld world, Severity severity) {
        return notices(world.operator.check("all").findings(), severity);
    }

    private static List<Notice> planWarnings(MirrorWorld world) {
        var start = new MirrorTopicsRequest(MirrorWorld.MIRROR, List.of("all"), List.of(), List.of());
        return notices(
                world.operator
                        .send(
                                PrivateApi.PLAN_CLUSTER_MIRROR,
                                new PlanClusterMirrorRequest(start, Map.of()),
                                PlanClusterMirrorResponse.class)
                        .findings(),
                Severity.WARNING);
    }

    @ParameterizedTest
    @CsvSource({"1, 1, true", "2, 2, true", "2, 1, false"})
    void planStartAndCheckWarnOfPartitionsThatCannotLoseANode(String replicas, String minIsr, boolean warns) {
        simulate(1, 3, Map.of("default.replication.factor", replicas, "min.insync.replicas", minIsr), world -> {
            mirror(world, "t0");
            world.source.create("new", 1);
            var warning = notice(StatusCode.NO_SPARE_REPLICA, Notice.SUBJECTS, "t0", "new");

            assertThat(findings(world, "all")).isEqualTo(warns ? List.of("WARNING REPLICAS") : List.of());
            assertThat(planWarnings(world)).filteredOn(warning).hasSize(warns ? 1 : 0);
            assertThat(ok(world.operator.start("all")).notices())
                    .filteredOn(warning)
                    .hasSize(warns ? 1 : 0);
        });
    }

    @Test
    void theCheckWarnsThatASingleNodeCannotBeLost() {
        simulate(1, 1, Map.of(), world -> {
            mirror(world, "t0");

            assertThat(notices(world.operator.unfilteredCheck("all").findings(), Severity.WARNING))
                    .singleElement()
                    .matches(warning -> warning.is(StatusCode.QUORUM_AT_RISK));
        });
    }

    @Test
    void theCheckWarnsOfAnInternalTopicThatWouldGetOneReplica() {
        simulate(1, 3, Map.of("transaction.state.log.replication.factor", "1"), world -> {
            mirror(world, "t0");

            assertThat(checked(world, Severity.WARNING))
                    .singleElement()
                    .matches(notice(StatusCode.NO_SPARE_INTERNAL_REPLICA, "topic", "__transaction_state"));
        });
    }

    @Test
    void describeAndAPreviewNameALostQuorum() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0");
            var coordinator = world.leader("__mirror_state", 0);
            world.world.nodes().stream().filter(node -> node != coordinator).forEach(node -> node.kill());
            world.run(5_000);

            world.operator.via(coordinator, () -> {
                assertThat(world.operator.describe().health().notes())
                        .anyMatch(notice -> notice.is(StatusCode.QUORUM_UNAVAILABLE));
                assertThat(world.operator
                                .stop("t0", Permit.FORCE, Permit.DRY_RUN)
                                .notices())
                        .anyMatch(notice -> notice.is(StatusCode.QUORUM_UNAVAILABLE));
            });
        });
    }

    @Test
    void aSilentNodeDoesNotCountAsInSync() {
        simulate(
                1,
                3,
                Map.of(
                        "min.insync.replicas",
                        "3",
                        "mirror.state.topic.num.partitions",
                        "1",
                        "broker.session.timeout.ms",
                        "60000"),
                world -> {
                    mirror(world, "t0");
                    Node coordinator = world.leader("__mirror_state", 0);
                    bystander(world).process().pause();
                    world.run(4_000);

                    world.operator.via(
                            coordinator,
                            () -> assertThat(checked(world, Severity.ERROR))
                                    .anyMatch(notice(StatusCode.REPLICAS_UNAVAILABLE)));
                });
    }

    private static Node bystander(MirrorWorld world) {
        List<Node> busy = List.of(world.leader("__mirror_state", 0), world.leader("t0", 0));
        return world.world.nodes().stream()
                .filter(node -> !busy.contains(node))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void theLagCoversRecordsThatOnlyTheLeaderHas() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1", "replica.lag.time.max.ms", "60000"), world -> {
            mirror(world, "t0");
            bystander(world).data().hang(DiskCall::changes);
            for (int second = 0; second < 5; second++) {
                world.source.produce(world.source.log("t0", 0), 1);
                world.run(1_000);
            }

            assertThat(world.operator.check("all").lagMs()).isGreaterThanOrEqualTo(5_000);
        });
    }

    @Test
    void startAndCheckNameStoppedTopicsAndTheCheckFailsIfTheirSourceGrows() {
        simulate(world -> {
            mirror(world, "t0", "t1");
            ok(world.operator.stop("t0"));
            var stopped = notice(StatusCode.TOPICS_STOPPED, Notice.SUBJECTS, "t0");
            assertThat(ok(world.operator.start("all")).notices())
                    .singleElement()
                    .matches(stopped);
            assertThat(findings(world, "all")).containsExactly("WARNING STOPPED");
            assertThat(checked(world, Severity.WARNING)).singleElement().matches(stopped);

            world.applications.produce("t0", 0);
            world.source.produce(world.source.log("t0", 0), 1);
            world.crash(false);
            world.run(3_000);
            assertThat(checked(world, Severity.ERROR))
                    .singleElement()
                    .matches(notice(StatusCode.STOPPED_SOURCE_GROWS, Notice.SUBJECTS, "t0"));
            assertThat(findings(world, "t1")).isEmpty();

            world.source.stopAll();
            assertThat(checked(world, Severity.WARNING))
                    .anyMatch(notice(StatusCode.STOPPED_NOT_COMPARED, Notice.SUBJECTS, "t0"));
        });
    }

    @Test
    void aMigratedTopicIsNotNamedOnceItIsExcluded() {
        simulate(world -> {
            mirror(world, "t0", "t1");
            ok(world.operator.drain("t0", 30_000));
            assertThat(findings(world, "all")).containsExactly("WARNING STOPPED");

            ok(world.operator.alter("topics.exclude", "t0"));
            world.run(1_000);

            assertThat(findings(world, "all")).isEmpty();
            assertThat(ok(world.operator.start("all")).notices()).isEmpty();
        });
    }

    @Test
    void checkStopAndReceiptShowTheAgeOfTheOffsets() {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "60000"), world -> {
            world.source.groups.commit("g", "t0", 0, 1, -1);
            mirror(world, "t0");
            world.run(40_000);

            assertThat(world.operator.check("all").offsetsAgeMs()).isBetween(35_000L, 45_000L);
            assertThat(world.operator.describe().health().offsetsAgeMs()).isBetween(35_000L, 45_000L);
            assertThat((Long) world.operator
                            .cli("mirrors", "--check", "--mirror", "m", "--json")
                            .json()
                            .get("offsetsAgeMs"))
                    .isBetween(35_000L, 45_000L);
            assertThat(world.operator.cli("mirrors", "--check", "--mirror", "m").out())
                    .contains("Group offsets are up to ");
            world.source.stopAll();
            world.run(30_000);
            String result = ok(world.operator.stop("t0")).topics().get(0).errorMessage();

            long ageMs = world.operator.receipts().get(0).offsetsAgeMs();
            assertThat(ageMs).isBetween(65_000L, 80_000L);
            assertThat(result).contains(ReceiptText.offsetsAge(ageMs));
        });
    }

    @Test
    void anOffsetOfAPausedTopicIsPostponedAndNoFailureOfTheSync() {
        simulate(1, 1, Map.of(), world -> {
            world.configs.put("groups.sync.interval.ms", "1000");
            world.source.groups.commit("h", "t1", 0, 1, -1);
            mirror(world, "t0", "t1");
            ok(world.operator.pause("t0"));
            world.source.groups.commit("g", "t0", 0, 2, -1);
            world.run(3_000);

            assertThat(checked(world, Severity.ERROR))
                    .anyMatch(notice -> notice.is(StatusCode.SYNC_POSTPONED))
                    .noneMatch(notice -> notice.is(StatusCode.SYNC_FAILED));

            world.source.groups.denied.add("h");
            world.run(3_000);
            assertThat(TargetWorld.codes(checked(world, Severity.ERROR)))
                    .contains(StatusCode.SYNC_FAILED, StatusCode.SYNC_POSTPONED);
        });
    }

    @Test
    void aTopicIsNotReadyBeforeItsOffsetsAreSynced() {
        simulate(1, 1, Map.of("mirror.metadata.refresh.interval.ms", "60000"), world -> {
            mirror(world, "t0");
            world.source.produce(world.source.create("new", 1).partitions.get(0), 3);
            world.source.groups.commit("g", "new", 0, 1, -1);
            ok(world.operator.start("new"));
            world.awaitEqual();
            assertThat(world.committed("g", "new", 0)).isEqualTo(-1);

            assertThat(findings(world, "all")).isEmpty();
            assertThat(world.committed("g", "new", 0)).isEqualTo(1);
        });
    }

    private static List<Notice> addShareGroup(MirrorWorld world) {
        world.source.shares.enable();
        world.configs.put("groups.share.acknowledgements", "false");
        world.source
                .shares
                .state("workers", "t0", 0)
                .acknowledge(Map.of(0L, ShareState.Delivery.AVAILABLE, 1L, ShareState.Delivery.ACKNOWLEDGED), 0);
        return List.of(StatusCode.SHARE_REPEATS.of("records", 1, "groups", "workers"));
    }

    private static List<Notice> groupWarnings(MirrorWorld world) {
        return checked(world, Severity.WARNING).stream()
                .map(notice -> notice.with("sync", null))
                .toList();
    }

    @Test
    void planCheckAndDrainNameWhatShareGroupsWouldLack() {
        simulate(world -> {
            world.source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            world.source.groups.commit("counts", "t0", 0, 1, -1);
            world.source.groups.streamsGroups.add("counts");
            world.source.groups.configs.put("workers", Map.of("errors.deadletterqueue.topic.name", "failed"));
            Notice repeats = addShareGroup(world).get(0);
            Notice deadLetters = StatusCode.DEAD_LETTER_QUEUES.of("groups", "workers");
            mirror(world, "t0", "t1");

            assertThat(planWarnings(world)).contains(deadLetters);
            assertThat(checked(world, Severity.ERROR)).containsExactly(deadLetters.with("sync", "groups"));
            assertThat(groupWarnings(world)).containsExactly(repeats);
            Map<String, String> configs = world.source.groups.configs.remove("workers");
            world.run(65_000);
            assertThat(checked(world, Severity.ERROR)).isEmpty();

            world.source.groups.configs.put("workers", configs);
            assertThat(ok(world.operator.drain("t0", 30_000)).topics().get(0).errorMessage())
                    .contains(repeats.text(), deadLetters.text());
            assertThat(world.committed("counts", "t0", 0)).isEqualTo(1);
        });
    }

    @Test
    void aNewCoordinatorWithoutASourceNamesThoseGroupsAndTheStoredOffsetAge() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            world.source.versionsMax.put(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
            List<Notice> groups =
                    List.of(addShareGroup(world).get(0), StatusCode.DEAD_LETTER_QUEUES.of("groups", "workers"));
            world.source.groups.configs.put("workers", Map.of("errors.deadletterqueue.topic.name", "failed"));
            mirror(world, "t0");
            world.source.stopAll();
            long lostAtMs = world.world.scheduler().nowMs();
            world.failOver("__mirror_state", 0);
            world.run(5_000);
            long silentMs = world.world.scheduler().nowMs() - lostAtMs;

            assertThat(world.operator.check("all").findings())
                    .map(finding -> finding.notice().with("sync", null))
                    .containsAll(groups);
            assertThat(world.operator.check("all").offsetsAgeMs()).isBetween(silentMs, silentMs + 40_000);
            assertThat(ok(world.operator.stop("t0")).topics().get(0).errorMessage())
                    .contains(
                            ReceiptText.offsetsAge(
                                    world.operator.receipts().get(0).offsetsAgeMs()),
                            groups.get(0).text(),
                            groups.get(1).text());
            assertThat(world.operator.receipts().get(0).offsetsAgeMs()).isBetween(silentMs, silentMs + 40_000);
        });
    }

    @Test
    void aRestartBeforeTheFirstCheckpointClaimsNoOffsetAge() {
        simulate(1, 1, Map.of(), world -> {
            world.source.create("t0", 1).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            world.source.stopAll();
            world.crash(false);
            world.run(5_000);
            assertThat(world.operator.check("all").offsetsAgeMs()).isEqualTo(-1);
            ok(world.operator.stop("t0"));
            assertThat(world.operator.receipts().get(0).offsetsAgeMs()).isEqualTo(-1);
        });
    }

    @Test
    void theAgeOfAMeasurementDoesNotDependOnTheLeadersClock() {
        simulate(1, 3, Map.of(), world -> {
            world.world.nodes().forEach(node -> node.machine().setClock(node.id() * 100_000L));
            mirror(world, "t0", "t1", "t2");
            world.source.intercept = (request, response) -> null;
            world.run(2_000);
            assertThat(world.operator.describe().topics())
                    .flatMap(MirrorMessages.MirrorTopicDescription::partitions)
                    .hasSize(3)
                    .allSatisfy(
                            partition -> assertThat(partition.measuredAgoMs()).isBetween(1_500L, 10_000L));
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {-3_600_000, 3_600_000})
    void theAgeOfAMeasurementSurvivesAJumpOfTheClock(long jumpMs) {
        simulate(world -> {
            mirror(world, "t0");
            world.world.node(1).machine().setClock(jumpMs);
            world.run(2_000);
            assertThat(described(world).lag()).isZero();
            world.source.intercept = (request, response) -> null;
            world.run(2_000);
            assertThat(described(world).measuredAgoMs()).isBetween(1_500L, 4_000L);
            world.world.node(1).machine().setClock(2 * jumpMs);
            assertThat(described(world).measuredAgoMs()).isBetween(1_500L, 4_000L);
            world.run(6_000);
            assertThat(described(world).lag()).isEqualTo(-1);
        });
    }

    private static MirrorMessages.MirrorPartitionDescription described(MirrorWorld world) {
        return world.operator.describe().topics().get(0).partitions().get(0);
    }

    @Test
    void aRecoverMakesEveryNodeTrustTheSourceAgain() {
        simulate(1, 3, Map.of(), world -> {
            mirror(world, "t0");
            world.source.impostor(true);
            world.awaitPhase("t0", Phase.FAILED);
            world.run(5_000);
            world.source.impostor(false);
            ok(world.operator.recover("t0"));
            world.awaitEqual();
            world.run(3_000);
            assertThat(findings(world, "all")).isEmpty();
            world.failOver("t0", 0);
            world.source.produce(world.source.log("t0", 0), 3);
            world.restartAll();
            world.awaitEqual();
        });
    }

    @Test
    void aNodeThatMissedTheRecoverTrustsTheSourceAgain() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0", "t1", "t2");
            world.source.impostor(true);
            world.run(5_000);
            world.source.impostor(false);
            Node coordinator = world.leader("__mirror_state", 0);
            Node absent = world.world.node(coordinator.id() % 3 + 1);
            absent.metadata().hang(call -> true);
            world.await("the fencing", () -> !world.auditor.image().brokers().isActive(absent.id()));

            world.operator.via(coordinator, () -> ok(world.operator.recover("all")));
            absent.metadata().repair();

            world.run(15_000);
            assertThat(findings(world, "all")).isEmpty();
        });
    }

    @Test
    void aTopicThatIsDiscoveredDuringTheCheckIsNotOverlooked() {
        simulate(world -> {
            mirror(world, "t0");
            world.source.longLink(400, 100, 100);
            world.source.produce(world.source.create("t1", 1).partitions.get(0), 3);

            for (int checks = 0; checks < 10; checks++) {
                CheckClusterMirrorResponse check = world.operator.check("all");
                assertThat(check.topics() == 2 || !check.findings().isEmpty())
                        .as("%s", check)
                        .isTrue();
            }
        });
    }

    @Test
    void theAgeOfAMeasurementSurvivesAJumpOfTheClockWhileANodeIsAwaited() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0", "t1", "t2");
            Node coordinator = world.leader("__mirror_state", 0);
            world.world.node(coordinator.id() % 3 + 1).process().pause();
            for (long afterMs = 700; afterMs < 15_000; afterMs += 1_000) {
                long offsetMs = -1_000 * afterMs;
                world.world
                        .scheduler()
                        .after(afterMs, () -> coordinator.machine().setClock(offsetMs));
            }

            world.operator.via(
                    coordinator,
                    () -> assertThat(world.operator.describe().topics())
                            .flatMap(MirrorMessages.MirrorTopicDescription::partitions)
                            .filteredOn(partition -> partition.lag() == 0)
                            .isNotEmpty()
                            .allSatisfy(partition ->
                                    assertThat(partition.measuredAgoMs()).isBetween(2_000L, 10_000L)));
        });
    }

    @Test
    void aDeposedCoordinatorDoesNotReportThatThereIsNothingToDo() {
        simulate(1, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            mirror(world, "t0");
            Node deposed = world.leader("__mirror_state", 0);
            deposed.metadata().hang(call -> true);
            world.await(
                    "a successor",
                    () -> world.topic("__mirror_state").partition(0).leader() != deposed.id());
            world.operator.via(world.leader("__mirror_state", 0), () -> ok(world.operator.pause("t0")));

            world.operator.via(
                    deposed,
                    () -> assertThat(Operator.errorOf(world.operator.resume("t0")))
                            .isNotZero());
        });
    }
}
