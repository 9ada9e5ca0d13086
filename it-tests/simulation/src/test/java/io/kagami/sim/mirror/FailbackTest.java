package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.startRefusal;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirroredCut;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerEntry.Kind;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Mirroring starts again after a stop, when applications have written to both clusters. */
class FailbackTest {
    private static final String OTHER_CLUSTER = "other-cluster";

    /**
     * @param common the end of the mirrored records
     * @param end the end of the destination's log
     */
    private record Diverged(MirrorWorld world, SourceLog source, long common, long end) {
        static Diverged in(MirrorWorld world) {
            SourceLog source = world.source.create("t0", 1).partitions.get(0);
            world.source.produce(source, 3);
            source.appendBatch(3, 10);
            world.startMirror();
            world.awaitEqual();
            ok(world.operator.stop("t0"));
            long common = source.end;
            world.applications.produce("t0", 0);
            long end = world.applications.produce("t0", 0) + 1;
            world.source.produce(source);
            return new Diverged(world, source, common, end);
        }

        long lastCommonBatch() {
            return source.history.lowerKey(common);
        }

        /** The source reports where its own mirror of the destination stopped, and its truncations since the destination's stop. */
        void sourceRemembers(long position, long... truncations) {
            skewedSourceRemembers(0, position, truncations);
        }

        void skewedSourceRemembers(long sourceClockMs, long position, long... truncations) {
            Uuid id = world.topic("t0").id();
            long nowMs = world.source.env.wallMs() + sourceClockMs;
            world.source.mirrors = request -> {
                boolean wanted = request.topicIds().contains(id)
                        && world.auditor.image().clusterId().equals(request.sourceClusterId());
                return new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        world.source.clusterId,
                        List.of(),
                        wanted ? List.of(new MirroredPosition(id, 0, "back", source.epoch, position, 3, 0)) : List.of(),
                        LongStream.of(truncations)
                                .mapToObj(offset -> new MirroredCut(id, 0, offset, nowMs))
                                .toList());
            };
            world.source.disconnectAll();
            world.run(3000);
        }

        /** The destination has no position for this source. */
        void mirrorAnotherCluster() {
            ok(world.operator.delete());
            world.source.clusterId = OTHER_CLUSTER;
            world.configs.remove("topics.include");
            world.startMirror();
        }

        void assertRefused(long from) {
            assertThat(startRefusal(world.operator.start("t0")))
                    .contains((end - from) + " destination offsets", "[" + from + ", " + end + ")");
            assertThat(world.log("t0", 0).end()).isEqualTo(end);
        }

        void failBack(Permit permit) {
            ok(world.operator.start("t0", permit));
            world.awaitEqual();
        }

        List<LedgerEntry> entries(Kind kind) {
            return world.ledger().stream().filter(entry -> entry.kind() == kind).toList();
        }

        /** The auditor requires a salvage file for each truncation. */
        void assertTruncatedOnce(long from) {
            assertThat(entries(Kind.FAILBACK_CUT))
                    .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(from, end - 1));
            assertThat(entries(Kind.CUT_CALLED_OFF)).isEmpty();
        }

        void assertRewound(long from, long to) {
            assertThat(entries(Kind.GROUP_REWOUND))
                    .extracting(LedgerEntry::firstOffset, LedgerEntry::lastOffset)
                    .containsExactly(tuple(to, from - 1));
            assertThat(world.committed("g", "t0", 0)).isEqualTo(to);
        }

        long position() {
            return world.auditor.stores().position(world.topic("t0").id(), 0).endOffset();
        }
    }

    @Test
    void m43_whatWasWrittenHereIsCutOnlyWithTheFlagAndAfterLedgerAndSalvage() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            world.applications.commit("g", "t0", 0, logs.common + 2);
            logs.assertRefused(logs.common);
            logs.failBack(Permit.TRUNCATE_LOCAL);
            logs.assertTruncatedOnce(logs.common);
            logs.assertRewound(logs.common + 2, logs.common);
        });
    }

    @Test
    void m28_whatWasWrittenHereIsCutOnceWheneverTheBrokerEnds() {
        CrashPoint.sweep((world, crash) -> {
            Diverged logs = Diverged.in(world);
            crash.during(
                    () -> ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL)),
                    () -> world.phase("t0") == Phase.MIRRORING);
            if (world.topic("t0").desired() == Desired.STOPPED) {
                ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            }
            world.awaitEqual();
            logs.assertTruncatedOnce(logs.common);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "PAUSED, alignment",
        "PAUSED, entry",
        "PAUSED, truncation",
        "STOPPED, alignment",
        "STOPPED, entry",
        "STOPPED, truncation"
    })
    void theLedgerReportsAnInterruptedTruncationExactlyIfItHappened(Desired desired, String after) {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            Stops.slowDown(world);
            ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            world.await("the " + after, () -> switch (after) {
                case "alignment" -> world.phase("t0") == Phase.LOG_ALIGNMENT;
                case "entry" -> !world.ledger().isEmpty();
                default -> world.log("t0", 0).truncations() > 0;
            });
            ok(
                    desired == Desired.PAUSED
                            ? world.operator.pause("t0")
                            : world.operator.stop("t0", Permit.FORCE, Permit.NO_OFFSET_GAP));
            world.run(3000);
            assertThat(logs.entries(Kind.FAILBACK_CUT).size())
                    .isEqualTo(world.log("t0", 0).truncations())
                    .isEqualTo(after.equals("truncation") ? 1 : 0);
            if (after.equals("entry")) {
                assertThat(logs.entries(Kind.CUT_CALLED_OFF)).hasSize(1);
            }
        });
    }

    @Test
    void theSourcesPositionBoundsTheTruncationAndLowersThePositionsForOtherClusters() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            logs.mirrorAnotherCluster();
            logs.sourceRemembers(logs.lastCommonBatch());
            logs.failBack(Permit.TRUNCATE_LOCAL);
            logs.assertTruncatedOnce(logs.lastCommonBatch());
            assertThat(logs.position()).isEqualTo(logs.lastCommonBatch());
        });
    }

    @Test
    void afterTwoChangesOfDirectionTheOlderPositionIsNoBound() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            logs.sourceRemembers(logs.lastCommonBatch());
            logs.assertRefused(logs.common);
            logs.failBack(Permit.TRUNCATE_LOCAL);
            logs.assertTruncatedOnce(logs.common);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aTruncationOnTheSourceLowersTheCommonEndToTheStartOfItsBatch(int intoBatch) {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            long base = logs.lastCommonBatch();
            logs.sourceRemembers(0, base + intoBatch);
            world.applications.commit("g", "t0", 0, base + 1);
            logs.assertRefused(base);
            logs.failBack(Permit.TRUNCATE_LOCAL);
            logs.assertTruncatedOnce(base);
            logs.assertRewound(base + 1, base);
        });
    }

    /** The truncation seems older than the stop and does not lower the position, and the leader epochs are equal. */
    @Test
    void aTruncationOnASourceWhoseClockIsBehindIsFoundByComparingBatches() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            long base = logs.lastCommonBatch();
            logs.source.crash(logs.source.history.tailMap(base).size());
            logs.source.appendBatch(6, 20);
            logs.skewedSourceRemembers(-3_600_000, 0, base);
            logs.assertRefused(base);
            logs.failBack(Permit.TRUNCATE_LOCAL);
            logs.assertTruncatedOnce(base);
        });
    }

    @Test
    void aStopBeforeTheFirstAlignmentKeepsThePreviousPosition() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            Stops.slowDown(world);
            ok(world.operator.start("t0", Permit.TRUNCATE_LOCAL));
            world.source.stopAll();
            world.awaitPhase("t0", Phase.LOG_ALIGNMENT);
            ok(world.operator.stop("t0", Permit.FORCE));
            assertThat(world.phase("t0")).isEqualTo(Phase.STOPPED);
            var stored = world.operator.send(
                    PrivateApi.DESCRIBE_CLUSTER_MIRRORS,
                    new MirrorMessages.DescribeClusterMirrorsRequest(
                            List.of(),
                            false,
                            Source.CLUSTER_ID,
                            List.of(world.topic("t0").id())),
                    MirrorMessages.DescribeClusterMirrorsResponse.class);
            assertThat(stored.positions())
                    .extracting(MirroredPosition::endOffset)
                    .containsExactly(logs.common);
        });
    }

    @Test
    void withoutAPositionOnlyFromScratchTruncates() {
        simulate(world -> {
            Diverged logs = Diverged.in(world);
            logs.mirrorAnotherCluster();
            assertThat(startRefusal(world.operator.start("t0", Permit.TRUNCATE_LOCAL)))
                    .contains("no alignment position");
            assertThat(world.writable("t0", 0)).isTrue();
            logs.failBack(Permit.FROM_SCRATCH);
            logs.assertTruncatedOnce(0);
        });
    }
}
