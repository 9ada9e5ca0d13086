package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MovingMember.GROUP;
import static io.kagami.sim.mirror.MovingMember.TOPIC;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A Kafka Streams application does not start from an incomplete changelog unnoticed. */
class ChangelogMoveTest extends GroupMoveFixture {
    private static final String CHANGELOG = GROUP + "-counts-changelog";

    @Test
    void aGroupWaitsUntilItsChangelogIsMirroredAndHasCaughtUp() {
        simulate(1, 1, () -> {
            ok(world.operator.alter("topics.include", TOPIC));
            world.source.create(CHANGELOG, 1);
            leaveSource(7);
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);

            source.active.add(GROUP);
            ok(world.operator.start(CHANGELOG));
            ok(world.operator.pause(CHANGELOG));
            member.run(MOVE_MS);
            world.source.produce(world.source.log(CHANGELOG, 0));
            leaveSource(9);
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);
            ok(world.operator.resume(CHANGELOG));
            member.run(10_000);
            assertWarns(StatusCode.GROUPS_WAITING);
            ok(world.operator.forward(CHANGELOG));
            assertStartsAt(9);
        });
    }

    @Test
    void aGroupWaitsUntilItsRepartitionTopicIsForwarded() {
        simulate(1, 1, () -> {
            String repartition = GROUP + "-by-key-repartition";
            createMirrored(repartition);
            member.subscription = List.of(TOPIC, repartition);
            member.run(MOVE_MS);
            leaveSource(7);
            member.run(10_000);
            assertThat(value(warnings(), StatusCode.GROUPS_WAITING, "groups")).contains(repartition);
            ok(world.operator.forward(repartition));
            assertStartsAt(7);
        });
    }

    @Test
    void theTopicsOfADeletedMirrorAreNotForgotten() {
        simulate(1, 1, () -> {
            createUnmirrored(CHANGELOG);
            Operator earlier = new Operator(world.world, "earlier", world.auditor);
            ok(earlier.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
            ok(earlier.start(CHANGELOG));
            ok(await(() -> earlier.drain(CHANGELOG, 30_000)));
            ok(earlier.delete());
            leaveSource(7);
            assertStartsAt(7);
            assertThat(warnings()).isEmpty();
        });
    }

    @Test
    void aPlainConsumerDoesNotWaitForTheChangelogOfALongerGroupId() {
        simulate(1, 1, () -> {
            createUnmirrored(GROUP + "-v2-counts-changelog");
            source.commit(GROUP + "-v2", "logs", 0, 1, -1);
            source.commit(GROUP, TOPIC, 0, 5, -1);
            member.run(8_000);
            leaveSource(7);
            assertStartsAt(7);
        });
    }

    @Test
    void aWaitingGroupListsTheSourcesTopicsOnce() {
        simulate(1, 1, () -> {
            createUnmirrored(CHANGELOG);
            member.run(MOVE_MS);
            AtomicInteger listings = new AtomicInteger();
            world.source.intercept = (request, response) -> {
                if (request instanceof MetadataRequestData metadata && metadata.topics() == null) {
                    listings.incrementAndGet();
                }
                return response;
            };
            member.run(30_000);
            int ofDiscovery = listings.getAndSet(0);
            leaveSource(7);
            member.run(30_000);
            // The phase of discovery's timer can add one.
            assertThat(listings.get() - ofDiscovery).isBetween(0, 2);
        });
    }

    enum Defect {
        FORGOTTEN,
        PAUSED,
        LAGGING
    }

    private void createChangelog(Defect defect) {
        if (defect == Defect.FORGOTTEN) {
            createUnmirrored(CHANGELOG);
            return;
        }
        createMirrored(CHANGELOG);
        if (defect == Defect.PAUSED) {
            ok(world.operator.pause(CHANGELOG));
        } else {
            world.source.intercept = (request, response) -> {
                if (response instanceof FetchResponseData fetched) {
                    fetched.setThrottleTimeMs(500);
                    fetched.responses()
                            .forEach(topic -> topic.partitions().forEach(part -> part.setRecords(MemoryRecords.EMPTY)));
                }
                return response;
            };
        }
        member.run(MOVE_MS);
        world.source.log(CHANGELOG, 0).appendBatch(1, 10);
        member.run(MOVE_MS);
    }

    private static void assertNamesTheChangelog(MirrorResponse response) {
        assertThat(value(ok(response).notices(), StatusCode.CHANGELOGS_INCOMPLETE, "groups"))
                .contains(CHANGELOG);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aFailoverWithoutTheSourceNamesAnIncompleteChangelog(Defect defect) {
        simulate(1, 1, () -> {
            source.commit(GROUP, TOPIC, 0, 7, -1);
            createChangelog(defect);
            member.run(defect == Defect.FORGOTTEN ? 65_000 : 0);
            world.source.stopAll();
            assertNamesTheChangelog(await(() -> world.operator.stop("all", Permit.DRY_RUN)));
            member.mayStartAt = 7;
            assertNamesTheChangelog(await(() -> world.operator.stop("all")));
            assertThat(world.operator.receipts())
                    .filteredOn(receipt -> receipt.differences().stream().anyMatch(text -> text.contains(CHANGELOG)))
                    .extracting(receipt -> receipt.topic())
                    .containsExactly(TOPIC);
            assertStartsAt(7);
        });
    }

    @Test
    void aFailoverSaysThatItDoesNotKnowTheChangelogs() {
        simulate(1, 1, () -> {
            world.source.stopAll();
            world.crash();
            member.run(MOVE_MS);
            assertThat(value(ok(world.operator.stop(TOPIC)).notices(), StatusCode.CHANGELOGS_UNKNOWN, "groups"))
                    .isEqualTo(GROUP);
        });
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aDrainOfTheInputWaitsForTheChangelog(Defect defect) {
        simulate(1, 1, () -> {
            createChangelog(defect);
            leaveSource(7);
            assertNamesTheChangelog(world.operator.stop(TOPIC, Permit.DRAIN, Permit.DRY_RUN));
            assertThat(isBlocked()).isTrue();
            assertThat(Operator.errorOf(await(() -> world.operator.drain(TOPIC, 15_000))))
                    .isNotZero();
            switch (defect) {
                case FORGOTTEN -> ok(world.operator.start(CHANGELOG));
                case PAUSED -> ok(world.operator.resume(CHANGELOG));
                case LAGGING -> world.source.intercept = (request, response) -> response;
            }
            member.run(10_000);
            assertThat(isBlocked()).as("by a read-only changelog").isTrue();
            assertThat(ok(world.operator.drain(TOPIC + "," + CHANGELOG, 30_000)).notices())
                    .isEmpty();
            assertStartsAt(7);
        });
    }

    @Test
    void aDrainWithoutForwardingNamesAForgottenChangelog() {
        simulate(1, 1, () -> {
            member.leave();
            forward("off");
            createUnmirrored(CHANGELOG);
            leaveSource(7);
            assertNamesTheChangelog(world.operator.drain(TOPIC, 30_000));
        });
    }

    @Test
    void aLongerGroupIdDoesNotHideTheChangelogOfAStreamsApplication() {
        simulate(1, 1, () -> {
            String changelog = GROUP + "-word-count-changelog";
            createUnmirrored(changelog);
            source.commit(GROUP + "-word", "logs", 0, 1, -1);
            leaveSource(7);
            source.committed.get(GROUP).put(PARTITION, GroupPosition.consumer(7, -1, "AgAAAYzZ8m4A"));
            member.run(15_000);
            assertThat(value(warnings(), StatusCode.GROUPS_WAITING, "groups")).contains(changelog);
            ok(world.operator.start(changelog));
            member.run(MOVE_MS);
            ok(world.operator.forward(changelog));
            assertStartsAt(7);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aLongerGroupIdDoesNotHideTheChangelogOfStreamsWithoutMetadata(boolean hasAnotherChangelog) {
        simulate(1, 1, () -> {
            String changelog = GROUP + "-word-count-changelog";
            if (hasAnotherChangelog) {
                createMirrored(CHANGELOG);
            }
            createUnmirrored(changelog);
            source.commit(GROUP + "-word", hasAnotherChangelog ? "logs" : TOPIC, 0, 1, -1);
            source.commit(GROUP, TOPIC, 0, 5, -1);
            member.run(65_000);
            leaveSource(7);
            member.run(15_000);
            assertThat(value(warnings(), StatusCode.GROUPS_WAITING, "groups")).contains(changelog);
        });
    }

    @Test
    @Tag("full")
    void theReceiptOfANewCoordinatorNamesALaggingChangelog() {
        simulate(1, 1, () -> {
            source.commit(GROUP, TOPIC, 0, 7, -1);
            member.run(65_000);
            createChangelog(Defect.LAGGING);
            member.leave();
            world.source.stopAll();
            world.operator.async(() -> world.operator.stop("all"));
            world.world.scheduler().awaitUntil(MOVE_MS, () -> world.topic(TOPIC).stopping());
            world.crash(false);
            world.run(60_000);
            assertThat(world.operator.receipts())
                    .filteredOn(receipt -> receipt.topic().equals(TOPIC))
                    .singleElement()
                    .matches(receipt -> receipt.differences().stream().anyMatch(text -> text.contains(CHANGELOG)));
        });
    }

    private Operator mirrorElsewhere() {
        createUnmirrored(CHANGELOG);
        world.source.log(CHANGELOG, 0).appendBatch(1, 10);
        Operator other = new Operator(world.world, "other", world.auditor);
        ok(other.create(Map.of("bootstrap.servers", world.source.bootstrapServers())));
        ok(other.start(CHANGELOG));
        member.run(MOVE_MS);
        return other;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void aGroupWaitsForAChangelogThatLagsInAnotherMirror(int nodes) {
        simulate(1, nodes, () -> {
            ok(mirrorElsewhere().forward(CHANGELOG));
            world.source.throttleMs = 500;
            world.source.emptied = 1;
            member.run(MOVE_MS);
            world.source.log(CHANGELOG, 0).appendBatch(1, 10);
            leaveSource(7);
            member.run(10_000);
            assertThat(value(warnings(), StatusCode.GROUPS_WAITING, "groups")).contains(CHANGELOG);
            world.source.throttleMs = 0;
            member.mayStartAt = 7;
            member.run(20_000);
            assertStartsAt(7);
        });
    }

    @ParameterizedTest
    @CsvSource({"1, false, false", "3, false, false", "1, true, false", "1, true, true"})
    @Tag("full")
    void aStoppedChangelogHoldsAGroupIfTheSourceHasMore(int nodes, boolean grown, boolean mirrorDeleted) {
        simulate(1, nodes, () -> {
            Operator other = mirrorElsewhere();
            ok(await(() -> other.drain(CHANGELOG, 30_000)));
            if (mirrorDeleted) {
                ok(other.delete());
            }
            leaveSource(7);
            if (grown) {
                world.source.log(CHANGELOG, 0).appendBatch(1, 10);
                member.run(10_000);
                assertThat(isBlocked()).isTrue();
                assertNamesTheChangelog(world.operator.stop(TOPIC));
            }
            assertStartsAt(7);
        });
    }
}
