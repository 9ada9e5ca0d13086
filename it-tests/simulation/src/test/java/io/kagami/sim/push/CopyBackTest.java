package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.push.PushWorld.simulate;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.push.EarlyOutage.Kind;
import io.kagami.sim.world.Node;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The time between a handover and the end of its copy-back. */
class CopyBackTest {
    /** The pushed records are in several segments. */
    private static EarlyOutage pushed(PushWorld world) {
        world.configs.put("segment.ms", "200");
        world.pushDrainedTopic();
        world.writer.writeInBackground(20, 200).join();
        return new EarlyOutage(world);
    }

    private static EarlyOutage handedOver(PushWorld world) {
        EarlyOutage outage = pushed(world);
        outage.handOver();
        world.mirror.run(3_000);
        return outage;
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    @Tag("full")
    void aFailoverHasEveryRecordAndCanPushItAgain(Kind kind) {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            outage.strike(kind);
            outage.failOver();
            outage.end();
            world.writer.write(4);
            boolean rewritten = kind == Kind.REWRITE || kind == Kind.REWRITE_IN_EPOCH;
            ok(rewritten ? world.operator.push(TOPIC, Permit.RECREATE) : world.operator.push(TOPIC));
            world.commitOffsets();
            world.handOver();
            outage.awaitNothingRetained();
        });
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, true",
        "false, true, true",
        "true, false, true",
        "true, true, true",
        "true, false, false",
        "true, true, false"
    })
    @Tag("full")
    void aPurgeIsAGapOnlyAboveTheHandedOverRecords(boolean beforeAlignment, boolean beyond, boolean onceMirrored) {
        simulate(world -> {
            if (!onceMirrored) {
                world.createLocalTopic(0);
                world.writer.write(10);
                ok(world.operator.push(TOPIC));
            }
            EarlyOutage outage = onceMirrored ? pushed(world) : new EarlyOutage(world);
            AtomicLong end = new AtomicLong();
            Runnable purge = () -> {
                end.set(world.log(0).end);
                if (beyond) {
                    world.source.produce(world.log(0));
                }
                world.log(0).hidden = 0;
                world.source
                        .groups
                        .committed
                        .keySet()
                        .forEach(group -> world.source.groups.commit(group, TOPIC, 0, world.log(0).end, -1));
                world.log(0).trim(world.log(0).end);
            };
            world.simulated.onImage(image -> {
                if (beforeAlignment
                        && end.get() == 0
                        && image.topics().get(TOPIC).mirrored()) {
                    purge.run();
                }
            });
            if (beforeAlignment) {
                ok(world.operator.handOver(TOPIC, 60_000));
            } else {
                outage.handOver();
                world.mirror.run(3_000);
                purge.run();
                outage.end();
            }
            world.source.produce(world.log(0));
            world.mirror.awaitEqual();
            assertThat(world.mirror.ledger().stream()
                            .map(entry -> entry.firstOffset())
                            .toList())
                    .isEqualTo(beyond ? List.of(end.get()) : List.of());
            outage.awaitNothingRetained();
        });
    }

    @Test
    void aRoundThatOutlastsTheFirstFailoverSetsNoGroupBackInTheSecond() {
        simulate(world -> {
            world.mirrorTopic();
            world.mirror.run(3_000);
            world.source.links().forEach(link -> link.delay(300, 0));
            world.commitOnTarget(PushWorld.GROUP, 2);
            world.mirror.await("the sync", () -> world.mirror.committed(PushWorld.GROUP, TOPIC, 0) == 2);
            world.source.links().forEach(link -> link.cut());
            ok(world.operator.stop(TOPIC));
            world.source.links().forEach(link -> {
                link.delay(1, 0);
                link.restore();
            });
            world.mirror.run(40_000);
            loseTargetAfterHandover(world).failOver();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void aNewCoordinatorSetsNoGroupBackBehindTheHandover(int nodes) {
        simulate(nodes, world -> {
            world.mirror.configs.put("groups.sync.interval.ms", "600000");
            world.mirrorTopic();
            world.mirror.run(5_000);
            world.drain();
            EarlyOutage outage = loseTargetAfterHandover(world);
            world.mirror.crash(nodes == 1);
            outage.failOver();
        });
    }

    private static EarlyOutage loseTargetAfterHandover(PushWorld world) {
        world.writer.write(10);
        ok(world.operator.push(TOPIC));
        world.simulated.onImage(image -> {
            if (image.topics().get(TOPIC).mirrored()) {
                world.source.groups.loading.add(PushWorld.GROUP);
            }
        });
        EarlyOutage outage = new EarlyOutage(world);
        outage.handOver();
        outage.strike(Kind.TARGET_DOWN);
        return outage;
    }

    @Test
    void aDeletionThatPassesAGroupLeavesTheRecordsForAFailover() {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            world.source.groups.commit("late", TOPIC, 0, 1, -1);
            world.log(0).hidden = 0;
            world.log(0).trim(world.log(0).end);
            outage.end();

            assertThat(world.poll(() -> world.operator.status(TOPIC, 0).error() != null))
                    .isTrue();
            assertThat(world.operator.status(TOPIC, 0).error().code()).isEqualTo(StatusCode.RETENTION_GAP_KEPT.name());
            ok(world.operator.stop(TOPIC, Permit.FORCE));
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
            assertThat(world.mirror.stoppedAt(TOPIC, 0)).isEqualTo(world.log(0).end);
        });
    }

    @Test
    void aLossOfCopiedRecordsIsNotFollowed() {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            world.mirror.allowTruncation(TOPIC);
            long end = world.log(0).history.higherKey(0L);
            world.log(0).hidden = 0;
            world.target.elect(world.log(0), end);
            outage.requireLost(end);
            outage.failOver();
        });
    }

    @Test
    void aVerificationDoesNotCompareRestoredRecordsWithThePushedBatches() {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            outage.strike(Kind.UNCLEAN_ELECTION);
            outage.failOver();
            outage.end();

            var verification = world.operator.verify(TOPIC);

            assertThat(verification.findings())
                    .anyMatch(finding -> finding.notice().is(StatusCode.RESTORED_NOT_COMPARED));
            assertThat(verification.ranges())
                    .isNotEmpty()
                    .allSatisfy(range -> assertThat(range.endOffset())
                            .isEqualTo(world.mirror
                                    .topic(TOPIC)
                                    .partition(range.partition())
                                    .mirroring()
                                    .copyBack()
                                    .original()
                                    .keptOffset()));
        });
    }

    @Test
    @Tag("full")
    void aRestoreAcceptsTheLossAndSalvagesTheRecords() {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            long end = world.log(0).end;
            outage.strike(Kind.UNCLEAN_ELECTION);
            outage.failOver();
            List<Receipt> receipts = world.operator.receipts();
            assertThat(receipts.get(receipts.size() - 1).partitions().get(0).remark())
                    .contains(StatusCode.HANDOVER_RESTORED
                            .of("lastOffset", end - 1)
                            .text())
                    .endsWith(StatusCode.HANDOVER_LOST
                            .of("firstOffset", world.log(0).end, "lastOffset", end - 1)
                            .cause());

            outage.end();
            ok(world.operator.restore(TOPIC));
            world.mirror.awaitEqual();
            assertThat(world.mirror.ledger())
                    .anyMatch(entry -> entry.partition() == 0
                            && entry.salvaged() != null
                            && entry.firstOffset() <= world.log(0).end
                            && entry.lastOffset() >= end - 1);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 120_000})
    @Tag("full")
    void aTopicThatWasNeverMirroredIsRestoredWhole(int startOffset) {
        simulate(world -> {
            world.createLocalTopic(startOffset);
            world.writer.write(10);
            ok(world.operator.push(TOPIC));
            world.simulated.onImage(image -> {
                if (image.topics().get(TOPIC).mirrored()) {
                    world.simulated.scheduler().after(0, world.source::stopAll);
                }
            });
            EarlyOutage outage = new EarlyOutage(world);
            outage.handOver();
            outage.failOver();
            assertThat(world.mirror.log(TOPIC, 0).start()).isEqualTo(startOffset);
        });
    }

    @Test
    void anEmptiedLogWithItsOwnRetentionDoesNotFollowAPurge() {
        simulate(world -> {
            world.mirror.configs.put("topic.properties.exclude", "retention.*");
            world.configs.put("retention.ms", "500000000");
            world.createLocalTopic(0);
            world.writer.write(10);
            int written = world.applications.countCommitted(new TopicPartition(TOPIC, 0));
            ok(world.operator.push(TOPIC));
            world.simulated.onImage(image -> {
                if (image.topics().get(TOPIC).mirrored()) {
                    world.log(0).trim(world.log(0).end);
                }
            });
            ok(world.operator.handOver(TOPIC, PushWorld.HANDOVER_MS));

            world.mirror.await(
                    "the retained records", () -> world.mirror.log(TOPIC, 0).end() == world.log(0).end);
            world.mirror.run(10_000);

            assertThat(world.operator.status(TOPIC, 0).error()).isNull();
            assertThat(world.mirror.log(TOPIC, 0).start()).isZero();
            assertThat(world.applications.countCommitted(new TopicPartition(TOPIC, 0)))
                    .isEqualTo(written);
        });
    }

    @Test
    void aDeletedKeyDoesNotReturn() {
        simulate(world -> {
            world.configs.putAll(Map.of(
                    "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01", "delete.retention.ms", "100"));
            EarlyOutage outage = pushed(world);
            byte[] key = {42, 42};
            world.writer.produce(0, Compression.NONE, new SimpleRecord(world.source.env.wallMs(), key, key));
            world.awaitPushed();
            long afterValue = world.log(0).end;
            world.writer.produce(0, Compression.NONE, new SimpleRecord(world.source.env.wallMs(), key, null));
            BooleanSupplier hasKey =
                    () -> PushAudit.visible(world.mirror.log(TOPIC, 0).reread().batches().values().stream()
                                    .map(ReplicaLog.Stored::header)
                                    .toList())
                            .values()
                            .stream()
                            .anyMatch(record -> ByteBuffer.wrap(key).equals(record.key()));
            assertThat(world.poll(() -> {
                        world.writer.produce(0);
                        return !hasKey.getAsBoolean();
                    }))
                    .isTrue();
            outage.handOver(log -> log == world.log(0) ? afterValue : log.history.lastKey());
            world.mirror.await("the target's value", hasKey);
            ok(world.operator.stop(TOPIC, Permit.FORCE));
            assertThat(hasKey.getAsBoolean()).isFalse();
            assertThat(world.mirror.stoppedAt(TOPIC, 0)).isEqualTo(world.log(0).end);
        });
    }

    @Test
    void rangesEndAsTheCopyAdvancesAndTheTopicIsNotReadyBefore() {
        simulate(world -> {
            EarlyOutage outage = pushed(world);
            outage.handOver(log -> log.history.lastKey());
            world.mirror.run(10_000);
            assertThat(outage.retained()).hasSize(PushWorld.PARTITIONS);
            assertThat(PushWorld.refusal(world.operator.stop(TOPIC))).containsExactly(StatusCode.STOP_OF_COPY_BACK);
            outage.end();
            outage.awaitNothingRetained();
            world.mirror.await(
                    "the end of the copy-back",
                    () -> world.mirror.topic(TOPIC).partition(0).mirroring().copyBack() == null);
        });
    }

    @Test
    @Tag("full")
    void aLeaderThatMissedTheHandoverRestoresItsRecords() {
        simulate(3, world -> {
            EarlyOutage outage = pushed(world);
            Node absent = world.mirror.leader(TOPIC, 0);
            absent.stop().join();
            outage.handOver();
            world.mirror.restartAll();
            while (world.mirror.leader(TOPIC, 0) != absent) {
                world.mirror.await(
                        "the ISR",
                        () -> world.mirror.topic(TOPIC).partition(0).isr().size() == 3);
                world.mirror.leader(TOPIC, 0).stop().join();
                world.mirror.restartAll();
            }

            outage.strike(Kind.TARGET_DOWN);
            outage.failOver();
        });
    }

    @Test
    void anUnreadableRangeIsReportedAndDoesNotBlockTheFailover() {
        simulate(world -> {
            EarlyOutage outage = handedOver(world);
            outage.strike(Kind.TARGET_DOWN);
            Node node = world.simulated.node(1);
            node.data().under("__mirror_kept").fail(call -> !call.changes());
            world.insist(() -> world.operator.stop(TOPIC, Permit.FORCE));
            List<Receipt> receipts = world.operator.receipts();
            Receipt.PartitionReceipt receipt =
                    receipts.get(receipts.size() - 1).partitions().get(0);
            assertThat(receipt.recordsBehind()).isEqualTo(world.log(0).hidden);
            outage.awaitNothingRetained();
            assertThat(world.simulated.kept().ranges()).isNotEmpty().allMatch(range -> range.cause() == Cause.HANDOVER);
        });
    }
}
