package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.EpochFence;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Leader epochs of the source that jump, decrease or hide a loss. */
class SourceEpochTest extends PartitionScenarios {
    private void produceInEpoch(int epoch) {
        source.epoch = epoch;
        source.epochStarts.put(epoch, source.end);
        produce(1);
    }

    /** The only replica loses power, and with it its last batch. */
    private void rewriteTailInTheSameEpoch() {
        world.source.nodes.get(source.leader).disconnect();
        source.crash(1);
        produce(2);
    }

    @Test
    void m9_aJumpFailsThePartitionBeforeAnythingIsAppendedAndAnOperatorMayAcceptIt() {
        simulate(() -> {
            mirror(1);
            long end = copy().end();
            produceInEpoch(source.epoch + 1_000_000);
            awaitPermanentFailure();
            Notice jump = state().error();
            assertThat(jump).matches(notice(StatusCode.EPOCH_JUMPED, "epoch", source.epoch));
            assertThat(copy().end()).isEqualTo(end);
            world.crash(true);
            awaitPermanentFailure();
            assertThat(state().error()).as("after a restart").isEqualTo(jump);
            assertThat(copy().end())
                    .as("a power cut may lose unflushed records")
                    .isLessThanOrEqualTo(end);
            ok(world.operator.recover("t0"));
            world.awaitEqual();
            assertThat(leaderEpoch()).isEqualTo(source.epoch + EpochFence.HEADROOM);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {EpochFence.EPOCH_MAX + 1, Integer.MAX_VALUE})
    void m9_anEpochWithoutRoomAboveItIsNeverFollowed(int epoch) {
        simulate(() -> {
            mirror(1);
            long end = copy().end();
            produceInEpoch(epoch);
            awaitPermanentFailure();
            assertThat(state().error()).matches(notice(StatusCode.EPOCH_TOO_HIGH));
            world.operator.recover("t0");
            world.run(3000);
            awaitPermanentFailure();
            assertThat(state().error()).matches(notice(StatusCode.EPOCH_TOO_HIGH));
            assertThat(copy().end()).isEqualTo(end);
        });
    }

    @Test
    void m7_aSourceWhoseEpochsFallIsNotFollowedUntilAnOperatorSaysSo() {
        simulate(() -> {
            world.source.create("t1", 1);
            mirror(1);
            produceInEpoch(source.epoch + 5);
            world.awaitEqual();
            long end = copy().end();
            int before = source.epoch;
            // The source is restored from a backup.
            source.epochStarts.tailMap(before, true).clear();
            produceInEpoch(before - 3);
            world.run(25_000);
            assertThat(state().phase()).as("it may be a broker that lags").isEqualTo(Phase.MIRRORING);
            awaitPermanentFailure();
            assertThat(state().error())
                    .isEqualTo(StatusCode.EPOCH_DECREASED.of("previous", before, "epoch", source.epoch));
            world.operator.recover("t0");
            world.run(10_000);
            assertThat(Stream.ofNullable(state().error()))
                    .as("now the logs are compared")
                    .noneMatch(notice(StatusCode.EPOCH_DECREASED).or(notice(StatusCode.SOURCE_OFFSET_DECREASED)));
            assertThat(copy().end()).isEqualTo(end);
        });
    }

    @Test
    void aTailThatIsRewrittenInTheSameEpochIsFollowedOnlyWithPermission() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(2);
            long common = source.history.lastKey();
            long end = copy().end();
            rewriteTailInTheSameEpoch();
            awaitPermanentFailure();
            assertThat(state().error())
                    .matches(notice(
                            StatusCode.LOGS_DIVERGE, "evidence", "from offset " + common + " ", "same leader epoch"));
            assertThat(copy().end()).isEqualTo(end);
            ok(world.operator.recover("t0", Permit.TRUNCATE_LOCAL));
            world.awaitEqual();
        });
    }

    @Test
    void aTailThatIsRewrittenInTheSameEpochIsFollowedIfTheTopicAllowsIt() {
        simulate(() -> {
            world.source.holes = 0;
            mirror(2);
            world.allowTruncation("t0");
            rewriteTailInTheSameEpoch();
            world.awaitEqual();
        });
    }

    @Test
    void manyElectionsCostFewEpochBumps() {
        simulate(() -> {
            mirror(1);
            Set<Integer> epochs = new TreeSet<>();
            for (int i = 0; i < 30; i++) {
                produceInEpoch(source.epoch + 1);
                world.awaitEqual();
                epochs.add(leaderEpoch());
                assertThat(leaderEpoch()).isGreaterThanOrEqualTo(source.epoch);
            }
            assertThat(epochs).hasSizeBetween(3, 6);
        });
    }

    @Test
    void aSourceThatRespondsWithALargerEpochTruncatesNothing() {
        simulate(() -> {
            mirror(3);
            ok(world.operator.stop("t0"));
            world.applications.produce("t0", 0);
            world.source.intercept = (request, response) -> {
                if (response instanceof OffsetForLeaderEpochResponseData ends) {
                    ends.topics()
                            .forEach(topic -> topic.partitions().forEach(end -> end.setLeaderEpoch(source.epoch + 1)));
                }
                return response;
            };

            assertThat(Operator.errorOf(world.operator.start("t0", Permit.TRUNCATE_LOCAL)))
                    .isNotZero();
            assertThat(world.writable("t0", 0)).isTrue();
            assertThat(copy().truncations()).isZero();
        });
    }
}
