package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each kind of kept item is listed with its records, and one accept ends it. */
class AcceptTest extends KeptScenarios {
    @Test
    void theCopyOfADeletedTopicIsDeletedWithItsOffsets() {
        simulate(3, () -> {
            world.source.groups.commit("billing", "t1", 0, 1, -1);
            world.await("the offset", () -> world.committed("billing", "t1", 0) == 1);
            delete("t1");
            KeptItem item = assertKept("t1", Cause.DELETED, 10);
            assertThat(item.undoable()).isTrue();
            assertThat(gauge("kept.bytes", "cause", "DELETED"))
                    .isEqualTo((double) item.bytes())
                    .isPositive();
            assertThat(gauge("orphaned.failed.partitions"))
                    .isEqualTo(gauge("partitions", "state", "FAILED"))
                    .isOne();
            ok(world.operator.accept("t1", Permit.DRY_RUN));
            assertThat(world.topic("t1")).isNotNull();
            acceptAll();
            assertThat(world.topic("t1")).isNull();
            ok(world.operator.accept("t1"));
            assertThat(gauge("orphaned.failed.partitions")).isZero();
            assertThat(gauge("partitions", "state", "FAILED")).isZero();

            world.source.groups.committed.clear();
            create("t1", 3);
            world.awaitEqual();
            world.run(10_000);
            assertThat(world.committed("billing", "t1", 0)).isEqualTo(-1);
        });
    }

    @Test
    void aRecreatedTopicIsMirroredFromItsStartEvenWithoutDiscovery() {
        simulate(1, () -> {
            ok(world.operator.alter("topics.include", null));
            ok(world.operator.alter("topics.start.position", "latest"));
            recreate("t1");
            assertKept("t1", Cause.RECREATED, 10);
            acceptAll();
            world.awaitEqual();
            assertThat(world.log("t1", 0).start()).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"t.1", "all"})
    void theSuggestedCommandsSelectOnlyTheirTopic(String topic) {
        simulate(1, () -> {
            ok(world.operator.alter("topics.include", ".*"));
            create(topic, 3);
            world.awaitEqual();
            delete(topic);
            String pattern = CommandText.quoted(CommandText.onlyMatching(topic));
            assertThat(world.operator.cli("mirrors", "kept", "m").out())
                    .contains("undo m --topics " + pattern, "accept m --topics " + pattern);
        });
    }

    @Test
    void bothSuggestedCommandsNameOneUndoableTopic() {
        simulate(1, () -> {
            hold("t1", "cleanup.policy", "compact");
            ok(world.operator.stop("t1"));
            delete("t2");
            assertThat(world.operator.cli("mirrors", "kept", "m").out())
                    .contains("undo m --topics t2", "accept m --topics t2")
                    .doesNotContain("--topics t1");
        });
    }

    @Test
    void theCommandsListAndAcceptAHeldConfig() {
        simulate(1, () -> {
            hold("t1", "cleanup.policy", "compact");
            assertKept("t1", Cause.CONFIG_HELD, 9);
            Operator.CliResult listed = world.operator.cli("mirrors", "kept", "m");

            assertThat(listed.out()).contains("mirrors undo m --topics t1", "mirrors accept m --topics t1");
            assertThat((List<?>) world.operator
                            .cli("mirrors", "kept", "m", "--json")
                            .json()
                            .get("items"))
                    .hasSize(1);
            assertThat(world.operator
                            .cli("mirrors", "accept", "m", "--topics", "t1", "--dry-run")
                            .exitCode())
                    .isZero();
            assertThat(world.operator
                            .cli("mirrors", "accept", "m", "--topics", "t1")
                            .exitCode())
                    .as("without a terminal")
                    .isOne();
            assertThat(isHeld("t1")).isTrue();
            assertThat(world.operator
                            .cli("mirrors", "accept", "m", "--topics", "t1", "--yes")
                            .exitCode())
                    .isZero();
            assertThat(world.topic("t1").configs()).isEqualTo(Map.of("cleanup.policy", "compact"));
            assertThat(kept()).isEmpty();

            assertThat(world.operator.cli("ledger").exitCode()).isZero();
        });
    }

    @Test
    @Tag("full")
    void recordsThatOutlastARevertedChangeAreRemoved() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "1000");
            onSource("t1").trim(4);
            world.run(5_000);
            world.source.configs.remove("t1");
            assertKept("t1", Cause.RECORDS_HELD, 4);
            acceptAll();
            world.awaitEqual();
        });
    }

    @Test
    @Tag("full")
    void aHoldAfterAFailoverEndsWithThePolicyOfTheSource() {
        simulate(1, () -> {
            hold("t1", "cleanup.policy", "compact");
            ok(world.operator.stop("t1"));
            world.source.stopAll();
            assertThat(assertKept("t1", Cause.HELD_AFTER_FAILOVER, 9).undoable())
                    .isFalse();
            acceptAll();
            assertThat(isHeld("t1")).isFalse();
            assertThat(world.topic("t1").configs()).containsEntry("cleanup.policy", "compact");
        });
    }

    @Test
    @Tag("full")
    void aHoldAfterAFailoverExplainsACountBelowItsRecords() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "1000");
            ok(world.operator.stop("t1"));
            assertThat(assertKept("t1", Cause.HELD_AFTER_FAILOVER, 0).detail()).isNotBlank();
        });
    }

    @Test
    @Tag("full")
    void aHaltedPartitionContinues() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "1000");
            ok(world.operator.pause("t1"));
            append("t1", 10);
            onSource("t1").trim(15);
            world.operator.resume("t1");
            awaitError("t1", StatusCode.RETENTION_GAP_KEPT);
            assertThat(kept()).extracting(KeptItem::cause).containsExactly(Cause.CONFIG_HELD, Cause.RETENTION_GAP);
            acceptAll();
            world.awaitEqual();
        });
    }

    @Test
    @Tag("full")
    void aLongerRetentionIsNoItemUntilItHaltsAPartition() {
        configs.put("topic.properties.exclude", "retention.ms");
        simulate(1, () -> {
            world.setTopicConfig("t1", "retention.ms", "-1");
            onSource("t1").trim(5);
            world.run(10_000);
            assertThat(kept()).isEmpty();
            ok(world.operator.pause("t1"));
            append("t1", 10);
            onSource("t1").trim(15);
            world.operator.resume("t1");
            awaitError("t1", StatusCode.RETENTION_GAP_KEPT);
            assertThat(assertKept("t1", Cause.RETENTION_GAP, 10).undoable()).isFalse();
            acceptAll();
            world.awaitEqual();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 30})
    @Tag("full")
    void aRecreatedTopicWithoutAnIdIsMirroredAnew(int records) {
        MirrorWorld.simulate(created -> {
            world = created;
            world.source.fetchVersion = 12;
            world.source.create("t1", 1, Uuid.ZERO_UUID);
            append("t1", 10);
            world.startMirror();
            world.awaitEqual();
            SourceLog old = onSource("t1");
            old.trim(2);
            world.awaitEqual();
            ok(world.operator.accept("t1"));
            world.source.create("t1", 1, Uuid.ZERO_UUID);
            onSource("t1").epochStarts.clear();
            onSource("t1").lead(old.leader, old.epoch - onSource("t1").epoch);
            append("t1", records);
            awaitError("t1", StatusCode.SOURCE_OFFSET_DECREASED);
            assertKept("t1", Cause.RECREATED, 8);
            acceptAll();
            world.awaitEqual();
        });
    }

    @Test
    @Tag("full")
    void nothingOfAnUnfinishedUndoIsAccepted() {
        simulate(1, () -> {
            new Target(world.source);
            world.source.disconnectAll();
            deleteUnread("t1", 4);
            delete("t1");
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            var undo = world.operator.async(() -> world.operator.command(
                    PrivateApi.UNDO_MIRROR_TOPICS,
                    new MirrorTopicsRequest("m", List.of("t1"), List.of(), List.of(), "undo", null, null)));
            while (world.topic("t1").role().isMirrored()) {
                assertThat(undo).isNotDone();
                world.run(1);
            }
            world.source.stopAll();
            assertRefused(world.operator.accept("t1", preview), StatusCode.ACCEPT_BLOCKED);
        });
    }

    @Test
    @Tag("full")
    void aPausedCopyIsDeletedToo() {
        simulate(1, () -> {
            delete("t1");
            ok(world.operator.pause("t1"));
            assertKept("t1", Cause.DELETED, 10);
            acceptAll();
        });
    }

    @Test
    void onlyTheFilesOfThePreviewAreRemoved() {
        simulate(1, () -> {
            deleteUnread("t1", 4);
            assertThat(assertKept("t1", Cause.UNREAD_DELETED, 4).undoable()).isTrue();
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            deleteUnread("t1", 7);
            assertKept("t1", Cause.UNREAD_DELETED, 7);
            ok(world.operator.accept("t1", preview));
            ok(world.operator.accept("t1", preview));
            assertThat(assertKept("t1", Cause.UNREAD_DELETED, 3).undoable()).isTrue();
            acceptAll();
        });
    }

    @Test
    @Tag("full")
    void aMistakeAfterThePreviewIsNotAccepted() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "900000");
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            world.source.configs.put("t1", Map.of("retention.ms", "1"));
            assertRefused(world.operator.accept("t1", preview), StatusCode.KEPT_CHANGED);
            preview = world.operator.kept("t1");
            world.source.topics.remove("t1");
            assertRefused(world.operator.accept("t1", preview), StatusCode.ACCEPT_BLOCKED);
            awaitError("t1", StatusCode.TOPIC_DELETED);
            assertRefused(world.operator.accept("t1", preview), StatusCode.KEPT_CHANGED);
            preview = world.operator.kept("t1");
            create("t1", 1);
            assertRefused(world.operator.accept("t1", preview), StatusCode.KEPT_CHANGED);
            assertKept("t1", Cause.RECREATED, 10);
            assertThat(world.ledger()).noneMatch(entry -> entry.kind() == LedgerEntry.Kind.ACCEPTED);
        });
    }

    @Test
    @Tag("full")
    void aCopyStaysWhileTheSourceIsSilent() {
        simulate(1, () -> {
            delete("t1");
            world.source.stopAll();
            assertThat(assertKept("t1", Cause.DELETED, 10).obstacle()).isNotNull();
            assertRefused(world.operator.accept("t1"), StatusCode.ACCEPT_BLOCKED);
        });
    }

    @Test
    @Tag("full")
    void aSilentNodeMakesTheListIncomplete() {
        simulate(3, () -> {
            deleteUnread("t1", 4);
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            world.failOver("t1", 0);
            world.run(10_000);
            assertThat(world.operator.kept("all").gaps())
                    .isNotEmpty()
                    .allMatch(gap -> gap.is(StatusCode.KEPT_INCOMPLETE));
            assertThat(world.operator.cli("mirrors", "kept", "m").exitCode()).isOne();
            ok(world.operator.accept("t1", preview));
            assertThat(world.world.kept().ranges()).isEmpty();
        });
    }

    @Test
    @Tag("full")
    void theFilesOfADeletedMirrorAreRemovedWithoutItsName() {
        simulate(1, () -> {
            deleteUnread("t1", 4);
            assertThat((List<?>) world.operator
                            .cli("mirrors", "kept", "--json")
                            .json()
                            .get("items"))
                    .isEmpty();
            ok(world.operator.stop("all"));
            ok(world.operator.delete());
            assertThat((List<?>) world.operator
                            .cli("mirrors", "kept", "--json")
                            .json()
                            .get("items"))
                    .hasSize(1);
            assertThat(world.operator
                            .cli("mirrors", "accept", "--topics", "all", "--yes")
                            .exitCode())
                    .isZero();
            assertThat((List<?>) world.operator
                            .cli("mirrors", "kept", "--json")
                            .json()
                            .get("items"))
                    .isEmpty();
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void theNextCoordinatorResumes(boolean afterDeletion) {
        simulate(3, () -> {
            // The old copy stays in place, because this mirror keeps no ranges.
            ok(world.operator.alter("salvage", "false"));
            ok(world.operator.alter("topics.include", null));
            recreate("t1");
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            world.operator.async(() -> world.operator.accept("t1", preview));
            Uuid copy = world.topic("t1").id();
            while (afterDeletion
                    ? world.topic("t1") != null
                    : world.auditor.image().operations().of("m").isEmpty()) {
                world.run(1);
            }
            world.crash(false);
            world.await(
                    "the new topic",
                    () -> world.topic("t1") != null && !world.topic("t1").id().equals(copy));
            world.awaitEqual();
            world.await(
                    "the end",
                    () -> world.auditor.image().operations().of("m").get(0).hasEnded());
            assertThat(world.auditor
                            .image()
                            .operations()
                            .of("m")
                            .get(0)
                            .status()
                            .state())
                    .isEqualTo(MirrorOperation.State.SUCCEEDED);
            assertThat(world.ledger())
                    .filteredOn(entry -> entry.kind() == LedgerEntry.Kind.ACCEPTED)
                    .hasSize(1);
        });
    }

    private static List<StatusCode> codes(MirrorResponse response) {
        return TargetWorld.codes(ok(response));
    }

    /** The offsets that can be read in the ranges of the topic. */
    private List<Long> keptOffsets(String topic) {
        KeptReader reader = new KeptReader(world.operator);
        return reader.rangesOf(topic).stream()
                .flatMap(range -> reader.read(range).stream())
                .map(record -> record.offset())
                .toList();
    }

    private static List<Long> offsets(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, 1000, 10", "cleanup.policy, compact, 0"})
    void whatAnAcceptedConfigRemovesBeyondItsPreviewStaysKept(String key, String value, long firstKept) {
        simulate(1, () -> {
            hold("t1", key, value);
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            append("t1", 5);
            world.run(5_000);
            // The next coordinator knows nothing of the preview.
            world.crash(false);
            world.run(10_000);

            assertThat(codes(world.operator.accept("t1", preview)))
                    .containsExactly(StatusCode.KEPT_ACCEPTED, StatusCode.KEPT_REMAINS);

            assertThat(world.topic("t1").configs()).containsEntry(key, value);
            assertThat(assertKept("t1", Cause.UNCOUNTED, 15 - firstKept).expiry())
                    .isEqualTo(KeptItem.Expiry.SCHEDULED);
            assertThat(keptOffsets("t1")).isEqualTo(offsets(firstKept, 15));
            acceptAll();
        });
    }

    /** The request that confirms the present dry run of {@code recover --accept-config}. */
    private MirrorTopicsRequest previewRecovery(String topics) {
        return new MirrorTopicsRequest("m", List.of(topics.split(",", -1)), List.of(), List.of("accept-config"))
                .withKeptIds(ok(world.operator.recover(topics, Permit.ACCEPT_CONFIG, Permit.DRY_RUN)).topics().stream()
                        .flatMap(topic -> topic.causes().stream())
                        .map(cause -> cause.values().get(KeptItem.ID))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource({"retention.ms, 1000, 10", "cleanup.policy, compact, 0"})
    void whatARecoveryRemovesBeyondItsPreviewStaysKept(String key, String value, long firstKept) {
        simulate(firstKept == 0 ? 3 : 1, () -> {
            hold("t1", key, value);
            world.run(2_000);
            MirrorTopicsRequest confirmed = previewRecovery("t1");
            append("t1", 5);
            world.run(5_000);

            assertThat(codes(world.operator.command(PrivateApi.RECOVER_MIRROR_TOPICS, confirmed)))
                    .contains(StatusCode.KEPT_REMAINS);

            world.await(
                    "the config", () -> value.equals(world.topic("t1").configs().get(key)));
            assertKept("t1", Cause.UNCOUNTED, 15 - firstKept);
            assertThat(keptOffsets("t1")).isEqualTo(offsets(firstKept, 15));
        });
    }

    @Test
    void aRecoveryAcceptsNoConfigThatItsPreviewHasNotSeen() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "900000");
            hold("t2", "retention.ms", "900000");
            MirrorTopicsRequest confirmed = previewRecovery("t1,t2");
            world.source.configs.put("t1", Map.of("retention.ms", "1"));

            MirrorResponse response = world.operator.command(PrivateApi.RECOVER_MIRROR_TOPICS, confirmed);

            assertThat(response.topics())
                    .filteredOn(topic -> topic.errorCode() != 0)
                    .singleElement()
                    .matches(topic -> topic.causes().getFirst().is(StatusCode.KEPT_CHANGED));
            world.run(10_000);
            assertThat(kept())
                    .extracting(KeptItem::topic, KeptItem::cause)
                    .containsExactly(tuple("t1", Cause.CONFIG_HELD));
        });
    }

    @Test
    void whatTheSourceDeletesAfterThePreviewOfAConfigStaysKept() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "60000");
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            assertKept("t1", Cause.CONFIG_HELD, 0);
            world.run(60_000);
            onSource("t1").trim(4);

            ok(world.operator.accept("t1", preview));

            world.awaitEqual();
            assertThat(keptOffsets("t1")).isEqualTo(offsets(0, 10));
        });
    }

    @Test
    void aBusyTopicGetsNoRangeForRecordsThatTheSourceStillHas() {
        simulate(1, () -> {
            hold("t1", "retention.ms", "60000");
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            world.run(60_000);
            append("t1", 5);
            world.awaitEqual();

            assertThat(codes(world.operator.accept("t1", preview))).containsExactly(StatusCode.KEPT_ACCEPTED);
            assertThat(kept()).isEmpty();
        });
    }

    @Test
    void whatClientsWriteAfterThePreviewOfAFailedOverTopicStaysKept() {
        simulate(1, () -> {
            hold("t1", "cleanup.policy", "compact");
            ok(world.operator.stop("t1"));
            ListKeptRecordsResponse preview = world.operator.kept("t1");
            world.applications.produce("t1", 0);

            assertThat(codes(world.operator.accept("t1", preview))).contains(StatusCode.KEPT_REMAINS);
            assertThat(keptOffsets("t1"))
                    .containsAll(offsets(0, 10))
                    .contains(world.log("t1", 0).end() - 1);
        });
    }

    @Test
    void anAcceptSucceedsAlthoughItsListWasIncomplete() {
        simulate(3, () -> {
            deleteUnread("t1", 4);
            world.failOver("t1", 0);
            world.run(10_000);
            assertThat(world.operator.kept("t1").gaps()).isNotEmpty();

            for (String option : List.of("--dry-run", "--yes")) {
                assertThat(world.operator
                                .cli("mirrors", "accept", "m", "--topics", "t1", option)
                                .exitCode())
                        .isZero();
            }
            assertThat(world.world.kept().ranges()).isEmpty();
            assertThat(world.operator
                            .cli("mirrors", "accept", "m", "--topics", "t1", "--yes")
                            .exitCode())
                    .as("nothing was accepted, and the silent node may have something")
                    .isOne();
        });
    }
}
