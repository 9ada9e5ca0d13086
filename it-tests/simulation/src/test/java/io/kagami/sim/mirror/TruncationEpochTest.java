package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A consumer validates its position only when the leader epoch changes, so the epoch must rise between a truncation and the next append. */
class TruncationEpochTest extends PartitionScenarios {
    /** In this order, because the permission for unclean elections stays. */
    enum Cause {
        TRUNCATE_LOCAL,
        RECOPY,
        UNCLEAN_ELECTION
    }

    enum Interruption {
        NONE,
        CRASH,
        PAUSE,
        FAILING_DISK
    }

    @ParameterizedTest
    @EnumSource(Interruption.class)
    @Tag("full")
    void theEpochRisesBeforeTruncatedOffsetsAreRewritten(Interruption interruption) {
        simulate(() -> {
            world.source.holes = 0;
            mirror(2);
            Node node = world.world.node(1);
            for (Cause cause : Cause.values()) {
                // A slow metadata log delays the new epoch, so that the interruption comes before it.
                node.metadata().slow(200);
                int epoch = truncate(cause);
                long end = copy().end();
                CompletableFuture<Integer> rewrittenIn = new CompletableFuture<>();
                world.auditor.always(() -> {
                    if (copy().end() > end) {
                        rewrittenIn.complete(leaderEpoch());
                    }
                });
                interrupt(interruption, node);
                world.awaitEqual();
                assertThat(rewrittenIn.join())
                        .as("leader epoch after %s", cause)
                        .isGreaterThan(epoch);
            }
        });
    }

    @Test
    @Tag("full")
    void aFollowerDoesNotFetchWhatItsLeaderIsStillTruncating() {
        simulate(1, 3, () -> {
            world.source.holes = 0;
            mirror(4);
            world.allowTruncation("t0");
            world.leader("t0", 0).data().slow(2_000);

            world.source.nodes.get(source.leader).disconnect();
            source.crash(2);
            produce(4);

            world.awaitEqual();
            assertThat(world.world.nodes()).allSatisfy(node -> assertThat(
                            world.auditor.log(node.id(), world.topic("t0"), 0).truncations())
                    .isEqualTo(1));
        });
    }

    @Test
    void aTruncationWaitsUntilTheRewindOfTheGroupsIsFlushed() {
        simulate(() -> {
            world.source.holes = 0;
            world.configs.put("groups.sync.interval.ms", "1000");
            mirror(4);
            world.allowTruncation("t0");
            world.source.groups.commit("g", "t0", 0, source.end, source.epoch);
            world.await("the offset", () -> world.committed("g", "t0", 0) == source.end);
            Drive disk = world.world.node(1).data();
            disk.under("__consumer_offsets").fail(call -> call == DiskCall.FORCE);

            source.crash(2);
            world.source.elect(source);
            world.run(5_000);

            assertThat(copy().truncations()).isZero();
            disk.repair();
            world.awaitEqual();
        });
    }

    /** Returns immediately after the truncation, with the leader epoch of that moment. */
    private int truncate(Cause cause) {
        if (cause == Cause.UNCLEAN_ELECTION) {
            world.allowTruncation("t0");
        }
        int truncations = copy().truncations();
        if (cause != Cause.RECOPY) {
            world.source.nodes.get(source.leader).disconnect();
            source.crash(1);
            source.lead(source.leader, 1);
            produce(1);
        }
        if (cause == Cause.TRUNCATE_LOCAL) {
            awaitPermanentFailure();
        }
        if (cause != Cause.UNCLEAN_ELECTION) {
            world.operator.async(() -> world.operator.recover("t0", Permit.valueOf(cause.name())));
        }
        world.await("the truncation by " + cause, () -> copy().truncations() > truncations);
        return leaderEpoch();
    }

    private void interrupt(Interruption interruption, Node node) {
        switch (interruption) {
            case NONE -> {}
            case CRASH -> world.crash(false);
            case PAUSE -> {
                world.operator.pause("t0");
                world.run(2000);
                ok(world.operator.resume("t0"));
            }
            case FAILING_DISK -> {
                node.data().fail(DiskCall::changes);
                world.run(2000);
                node.data().repair();
            }
        }
    }
}
