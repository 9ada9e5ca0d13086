package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.errorOf;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.GroupReceipt;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.source.SourceGroups;
import io.kagami.sim.source.SourceLog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Group offsets through syncs, drains and failovers. Each test starts with the group billing at offset 5 of t0 and t1. */
class GroupOffsetsTest {
    private static final long ROUND_MS = 2_000;
    /** Members stay without heartbeats. */
    private static final Map<String, String> SETTINGS =
            Map.of("group.consumer.session.timeout.ms", "600000", "group.consumer.max.session.timeout.ms", "600000");

    private MirrorWorld world;
    private SourceGroups source;

    private void simulate(Runnable scenario) {
        MirrorWorld.simulate(1, 1, SETTINGS, started -> {
            world = started;
            source = world.source.groups;
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", "1000");
            for (String topic : List.of("t0", "t1")) {
                world.source.create(topic, 1);
                IntStream.range(0, 30).forEach(i -> world.source.log(topic, 0).appendBatch(1, 10));
                commitOnSource("billing", topic, 5);
            }
            world.startMirror();
            world.awaitEqual();
            world.run(ROUND_MS);
            assertThat(offset("billing", "t0")).isEqualTo(5);
            scenario.run();
        });
    }

    private void commitOnSource(String group, String topic, long offset) {
        source.commit(group, topic, 0, offset, -1);
    }

    private void commitOnDestination(String group, long offset) {
        world.applications.commit(group, "t0", 0, offset);
    }

    private long offset(String group, String topic) {
        return world.committed(group, topic, 0);
    }

    private void restartWith(String key, String value) {
        ok(world.operator.alter(key, value));
        world.crash(false);
        world.run(ROUND_MS);
    }

    private List<Notice> differences() {
        return world.operator.sync("groups").details().differences();
    }

    private String stop(String topic, Permit... permits) {
        return ok(world.operator.stop(topic, permits)).topics().get(0).errorMessage();
    }

    private String refusedDrain() {
        MirrorResponse response = world.operator.drain("t0", 8_000);
        assertThat(errorOf(response)).as("%s", response).isEqualTo(Errors.REQUEST_TIMED_OUT.code());
        return response.topics().get(0).errorMessage();
    }

    private Receipt receipt(String topic) {
        return world.operator.receipts().stream()
                .filter(receipt -> receipt.topic().equals(topic))
                .findAny()
                .orElseThrow();
    }

    @Test
    void aDeletedGroupKeepsItsOffsetsAndIsNamedUntilItReturns() {
        simulate(() -> {
            source.committed.remove("billing");
            assertThat(stop("t0", Permit.DRAIN))
                    .contains(StatusCode.GROUPS_GONE
                            .of("groups", "billing (t0-0 at 5)")
                            .text());
            assertThat(differences()).containsExactly(StatusCode.GROUPS_GONE.of("groups", "billing (t1-0 at 5)"));
            commitOnSource("billing", "t1", 2);
            world.run(ROUND_MS);
            assertThat(offset("billing", "t1")).isEqualTo(2);
            assertThat(differences()).isEmpty();
        });
    }

    @Test
    void aGroupWithMembersOnOneTopicIsSyncedForItsOtherTopics() {
        simulate(() -> {
            stop("t0", Permit.DRAIN);
            world.applications.join("billing", "t0");
            commitOnSource("billing", "t1", 20);
            stop("t1", Permit.DRAIN);
            assertThat(offset("billing", "t1")).isEqualTo(20);
            assertThat(receipt("t1").differences()).isEmpty();
        });
    }

    @Test
    void aRehearsalIsUndoneWhenTheSourceMovesForward() {
        simulate(() -> {
            commitOnDestination("billing", 25);
            commitOnSource("billing", "t0", 10);
            world.run(ROUND_MS);
            assertThat(offset("billing", "t0")).isEqualTo(10);
            assertThat(differences()).isEmpty();
        });
    }

    @Test
    void afterACrashAnEarlyConsumerKeepsItsProgressAndAResetArrives() {
        simulate(() -> {
            commitOnSource("replay", "t0", 20);
            world.run(ROUND_MS);
            commitOnDestination("billing", 25);
            world.crash(false);
            commitOnSource("replay", "t0", 1);
            assertThat(stop("t0", Permit.DRAIN))
                    .contains(StatusCode.GROUPS_AHEAD
                            .of("groups", "billing (t0-0 at 25, source 5)")
                            .text())
                    .doesNotContain("replay");
            assertThat(offset("replay", "t0")).isEqualTo(1);
        });
    }

    @Test
    void anOffsetMovesBackOnlyAfterTheSourceDidAlsoAcrossARestart() {
        simulate(() -> {
            commitOnDestination("billing", 29);
            world.run(ROUND_MS);
            assertThat(offset("billing", "t0")).isEqualTo(29);
            world.crash(false);
            commitOnSource("billing", "t1", 2);
            world.await("the reset", () -> offset("billing", "t1") == 2);
            assertThat(offset("billing", "t0")).isEqualTo(29);
            commitOnSource("billing", "t0", 4);
            world.run(ROUND_MS);
            assertThat(offset("billing", "t0")).isEqualTo(4);
        });
    }

    @ParameterizedTest
    @CsvSource({"billing, 5, true", "busy, -1, false"})
    void aGroupWithMembersIsNamedAndSkippedUntilTheyHaveLeft(String group, long before, boolean restart) {
        simulate(() -> {
            world.applications.join(group, "t0");
            commitOnSource(group, "t0", 2);
            world.run(ROUND_MS);
            assertThat(offset(group, "t0")).isEqualTo(before);
            assertThat(differences()).singleElement().matches(notice(StatusCode.GROUPS_SKIPPED, "groups", group));
            world.applications.leave(group);
            if (restart) {
                world.crash(false);
            }
            world.run(ROUND_MS);
            assertThat(offset(group, "t0")).isEqualTo(2);
            assertThat(differences()).isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void differencesAreNamedWithoutTheSource(boolean restart) {
        simulate(() -> {
            commitOnSource("deleted", "t0", 3);
            world.run(ROUND_MS);
            source.committed.remove("deleted");
            world.applications.join("busy\n", "t0");
            commitOnSource("busy\n", "t0", 4);
            world.run(ROUND_MS);
            world.source.stopAll();
            if (restart) {
                world.crash(false);
            }
            world.run(4 * ROUND_MS);
            commitOnDestination("billing", 20);
            assertThat(Notice.join(differences()))
                    .contains("billing (t0-0 at 20", "busy", "deleted")
                    .doesNotContain("\n");
            commitOnDestination("billing", 21);
            assertThat(stop("t0", Permit.DRY_RUN)).contains("billing (t0-0 at 21");
            commitOnDestination("billing", 22);
            assertThat(stop("t0")).contains("billing (t0-0 at 22", "busy", "deleted");
            assertThat(receipt("t0").offsetsAgeMs()).isGreaterThanOrEqualTo(4 * ROUND_MS);
            assertThat(receipt("t0").differenceCodes())
                    .extracting(Receipt.Difference::code)
                    .doesNotContain(StatusCode.OFFSETS_OUTDATED.name(), StatusCode.OFFSETS_NOT_SYNCED.name());
            assertThat(receipt("t0").maySkip())
                    .contains(StatusCode.GROUPS_AHEAD.name(), StatusCode.GROUPS_SKIPPED.name());
            assertThat(receipt("t0").groups())
                    .extracting(GroupReceipt::difference)
                    .containsExactly(GroupDifference.AHEAD, GroupDifference.SKIPPED, GroupDifference.GONE);
        });
    }

    @Test
    void eachOffsetInTheReceiptHasItsOwnAge() {
        simulate(() -> {
            world.applications.join("billing", "t0");
            commitOnSource("billing", "t0", 9);
            commitOnSource("current", "t0", 9);
            commitOnDestination("local", 1);
            world.run(10_000);
            stop("t0");
            assertThat(receipt("t0").groups())
                    .extracting(GroupReceipt::ageMs)
                    .satisfiesExactly(
                            skipped -> assertThat(skipped).isBetween(10_000L, 10_000 + 2 * ROUND_MS),
                            current -> assertThat(current).isBetween(0L, 2 * ROUND_MS),
                            local -> assertThat(local).isEqualTo(-1));
        });
    }

    @Test
    void aFailoverBringsOffsetsIntoRangeAndCompletesClampedOnes() {
        simulate(() -> {
            SourceLog log = world.source.log("t0", 0);
            long beyond = log.end + 3;
            commitOnSource("clamped", "t0", beyond);
            commitOnSource("high", "t0", 20);
            world.run(ROUND_MS);
            restartWith("groups.sync.interval.ms", "3600000");
            world.run(ROUND_MS);
            assertThat(offset("clamped", "t0")).isEqualTo(beyond - 3);
            world.source.produce(log, 10);
            log.trim(15);
            world.awaitEqual();
            assertThat(offset("billing", "t0")).isEqualTo(5);
            commitOnDestination("high", 100_000);
            world.applications.join("high", "t0");
            world.source.stopAll();
            assertThat(stop("t0", Permit.DRY_RUN)).doesNotContain("clamped");
            stop("t0");
            assertThat(offset("billing", "t0")).isEqualTo(15);
            assertThat(offset("clamped", "t0")).isEqualTo(beyond);
            assertThat(offset("high", "t0")).isEqualTo(log.end);
        });
    }

    @Test
    @Tag("full")
    void anUnavailableCoordinatorOnTheDestinationBlocksADrainButNotAFailover() {
        simulate(() -> {
            world.world.node(1).data().under("__consumer_offsets").fail(call -> true);
            world.crash(false);
            world.run(ROUND_MS);
            assertThatThrownBy(() -> world.applications.committed("billing", "t0", 0))
                    .isInstanceOfSatisfying(
                            RequestFailed.class,
                            failed -> assertThat(failed.error()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE));
            assertThat(refusedDrain()).contains("billing cannot be read on the destination");
            assertThat(stop("t0"))
                    .contains(
                            StatusCode.OFFSETS_NOT_CLAMPED.of("reason", "").text(),
                            StatusCode.OFFSETS_UNKNOWN.of("reason", "").text());
            world.world.node(1).data().repair();
            assertThat(world.applications.committed("billing", "t0", 0)).isEqualTo(5);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing", "first-commit"})
    void aPendingTransactionalCommitHoldsBackOnlyTheDrainOfItsTopic(String group) {
        simulate(() -> {
            source.committed.putIfAbsent(group, new HashMap<>());
            source.pending.put(group, new PartitionName("t0", 0));
            stop("t1", Permit.DRAIN);
            assertThat(refusedDrain()).contains(group, Errors.UNSTABLE_OFFSET_COMMIT.name());
            world.source.env.after(8_000, () -> {
                source.pending.clear();
                commitOnSource(group, "t0", 20);
            });
            stop("t0", Permit.DRAIN);
            assertThat(offset(group, "t0")).isEqualTo(20);
        });
    }

    @Test
    void aRevokedAclIsReportedAndBlocksTheDrainOfTheGroupsTopics() {
        simulate(() -> {
            commitOnSource("secret", "t0", 3);
            world.run(ROUND_MS);
            source.denied.add("secret");
            world.crash(false);
            world.run(ROUND_MS);
            assertThat(world.operator.describe().health().notes())
                    .anyMatch(notice(StatusCode.MISSING_ACL, "resourceType", "group")
                            .and(notice(StatusCode.MISSING_ACL, "names", "secret")));
            assertThat(refusedDrain())
                    .contains(StatusCode.MISSING_ACL
                            .of("operation", "DESCRIBE", "resourceType", "group", "names", "secret")
                            .text());
            assertThat(stop("t1", Permit.DRAIN))
                    .contains(StatusCode.GROUPS_DENIED.of("groups", "secret").text());
            source.denied.clear();
            assertThat(stop("t0", Permit.DRAIN)).doesNotContain("secret");
            assertThat(world.operator.describe().health()).matches(MirrorHealth::isHealthy);
        });
    }

    @Test
    void groupsThatTheFilterNamesAreRequestedByName() {
        simulate(() -> {
            source.denied.add("secret");
            restartWith("groups.include", "billing,secret,absent");
            assertThat(refusedDrain())
                    .contains(StatusCode.MISSING_ACL
                            .of("operation", "DESCRIBE", "resourceType", "group", "names", "secret")
                            .text())
                    .doesNotContain("absent");
            restartWith("groups.exclude", "secret");
            stop("t0", Permit.DRAIN);
            assertThat(receipt("t0").differences()).isEmpty();
        });
    }

    @Test
    void aGroupWithoutACoordinatorIsNotReportedAsGone() {
        simulate(() -> {
            source.movedTo.put("billing", -1);
            assertThat(refusedDrain()).contains("no coordinator", "billing");
            assertThat(differences()).isEmpty();
        });
    }

    @Test
    void aGroupThatMovedIsRequestedFromItsNewCoordinator() {
        simulate(() -> {
            int former = source.coordinator("moved");
            source.listedStill.put(former, "moved");
            source.movedTo.put("moved", former % 3 + 1);
            commitOnSource("moved", "t0", 1);
            world.run(ROUND_MS);
            assertThat(offset("moved", "t0")).isEqualTo(1);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"created", "grown", "deleted", "recreated", "excluded"})
    @Tag("full")
    void aTopicThatChangesDuringARoundCostsNoOtherTopicItsSync(String change) {
        simulate(() -> {
            commitOnSource("billing", "t0", 9);
            commitOnSource("billing", "t1", 9);
            AtomicBoolean changed = new AtomicBoolean();
            world.source.intercept = (request, response) -> {
                if (response instanceof OffsetFetchResponseData offsets && !changed.getAndSet(true)) {
                    changeTopic(change, offsets);
                }
                return response;
            };
            world.await("the round", changed::get);
            for (int poll = 0; poll < 20; poll++) {
                world.run(300);
                assertThat(offset("billing", "t0")).isEqualTo(9);
                assertThat(world.operator.sync("groups").errorMessage()).isNull();
            }
            commitOnSource("billing", "t0", 12);
            stop("t0", Permit.DRAIN);
            assertThat(offset("billing", "t0")).isEqualTo(12);
            assertThat(receipt("t0").differences()).isEmpty();
        });
    }

    private void changeTopic(String change, OffsetFetchResponseData response) {
        switch (change) {
            case "created" -> world.source.create("t2", 1);
            case "grown" -> world.source.addPartition("t1", world.source.topics.get("t1"));
            case "deleted" -> {
                world.source.delete("t1");
                response.groups()
                        .get(0)
                        .topics()
                        .get(1)
                        .partitions()
                        .get(0)
                        .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
            }
            case "recreated" -> {
                world.source.delete("t1");
                world.source.create("t1", 1);
            }
            default -> world.operator.async(() -> ok(world.operator.alter("topics.exclude", "t1")));
        }
    }
}
