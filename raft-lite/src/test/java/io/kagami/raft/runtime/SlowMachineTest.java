package io.kagami.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.consensus.KeepAlive;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Entries and snapshots that take longer than the heartbeat timeout. */
class SlowMachineTest {
    private final SimulatedCluster cluster = new SimulatedCluster(1);
    private final Host leader = cluster.found(3);
    private final long term = leader.quorum().term();

    @ParameterizedTest
    @CsvSource({"8000, 0", "0, 8000", "6000, 6000"})
    void aSlowEntryCausesNoElection(long leaderMs, long followerMs) {
        cluster.run(3_000);
        cluster.hosts.forEach(
                host -> host.machine.onApply = () -> host.compute(host == leader ? leaderMs : followerMs));

        cluster.await(leader.propose());

        assertLeaderStays(1);
    }

    @Test
    void aSlowSnapshotCausesNoElection() {
        cluster.hosts.forEach(host -> host.machine.onSnapshot = () -> host.compute(6_000));
        long startMs = cluster.nowMs;

        for (int i = 0; i < 40; i++) {
            cluster.await(leader.propose());
        }

        assertThat(cluster.nowMs - startMs).isGreaterThan(6_000);
        assertLeaderStays(40);
    }

    @Test
    void aLeaderThatStaysBusyIsReplaced() {
        leader.machine.onApply = () -> leader.compute(10 * KeepAlive.BUSY_MS_MAX);
        leader.propose();

        cluster.run(KeepAlive.BUSY_MS_MAX + 8_000);

        assertThat(cluster.leader().orElseThrow()).isNotSameAs(leader);
    }

    @Test
    void aLongReplayIsNotReportedAsALostQuorum() {
        cluster.await(leader.propose());
        Host follower = cluster.hosts.stream()
                .filter(host -> host != leader)
                .findFirst()
                .orElseThrow();
        cluster.run(1_000);
        follower.crash();
        follower.start();
        List<String> problems = new ArrayList<>();
        follower.machine.onApply = () -> {
            follower.compute(6_000);
            problems.add(follower.quorum().problem());
        };
        assertLeaderStays(1);
        assertThat(problems).containsExactly(Replica.REPLAYING);
        assertThat(follower.quorum().problem()).isEmpty();
    }

    private void assertLeaderStays(int entries) {
        cluster.run(30_000);
        assertThat(cluster.hosts).allSatisfy(host -> {
            assertThat(host.quorum().term()).isEqualTo(term);
            assertThat(host.machine.seen).hasSize(entries);
        });
    }
}
