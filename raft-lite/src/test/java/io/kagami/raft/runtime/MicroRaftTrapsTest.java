package io.kagami.raft.runtime;

import static io.kagami.raft.runtime.SimulatedCluster.address;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.consensus.Promises;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import io.kagami.raft.wire.Envelope;
import io.kagami.raft.wire.EnvelopeCodec;
import io.kagami.raft.wire.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test fails without one of the safeguards in the package {@code consensus}, or with a fault that older versions of MicroRaft had. */
class MicroRaftTrapsTest {
    private final SimulatedCluster cluster = new SimulatedCluster(1);

    private List<Host> others(Host host) {
        return cluster.hosts.stream().filter(other -> !other.equals(host)).toList();
    }

    private void commit(Host host, int entries, int padding) {
        for (int i = 0; i < entries; i++) {
            cluster.await(host.propose(padding));
        }
    }

    /** Commits an entry and returns the follower's last acknowledgement. */
    private Envelope acknowledgement(Host leader, Host follower) {
        List<Envelope> sent = new ArrayList<>();
        cluster.tap = bytes -> sent.add(EnvelopeCodec.decode(bytes));
        commit(leader, 1, 0);
        cluster.run(100);
        return sent.stream()
                .filter(envelope -> envelope.sender().sameAs(follower.node)
                        && envelope.message() instanceof Message.Replication replication
                        && Promises.acknowledgesEntries(replication.message()))
                .reduce((earlier, later) -> later)
                .orElseThrow();
    }

    @Test
    void anAcknowledgementOfAnEarlierTermIsNotCounted() {
        Host leader = cluster.found(3);
        cluster.run(1000);
        Host follower = others(leader).get(0);
        Host lagging = others(leader).get(1);
        lagging.crash();
        Envelope old = acknowledgement(leader, follower);
        cluster.drop = message -> message.target().node().sameAs(follower.node);
        cluster.await("the leader to step down", () -> cluster.leader().isEmpty());
        lagging.start();
        assertThat(cluster.awaitLeader()).isEqualTo(leader);

        leader.replica.receive(EnvelopeCodec.encode(old, 1000));
        cluster.run(200);

        assertThat(leader.quorum().voters())
                .filteredOn(voter -> voter.node().sameAs(follower.node))
                .extracting(Quorum.Peer::matchIndex)
                .containsExactly(-1L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 40})
    void aRestartedFollowerThatWasOnceALearnerStartsAnElection(int entriesSincePromotion) {
        Host first = cluster.found(1);
        for (int id = 2; id <= 3; id++) {
            Host host = cluster.add(node -> RaftConfig.joining(node, List.of(address(1))));
            host.start();
            cluster.run(1000);
            cluster.await(first.call(replica -> replica.addVoter(host.id, new UUID(0, 0))));
        }
        cluster.run(1000);
        // Only node 3 has the whole log afterwards, so no other node can win.
        cluster.host(2).crash();
        commit(first, entriesSincePromotion, 0);
        cluster.hosts.forEach(Host::crash);
        others(first).forEach(Host::start);
        assertThat(cluster.awaitLeader()).isEqualTo(cluster.host(3));
    }

    @Test
    void anExceptionInAMessageHandlerStopsTheNode() {
        Host leader = cluster.found(3);
        cluster.run(1000);
        Envelope real = acknowledgement(leader, others(leader).get(0));
        // With two acknowledgements beyond its log, the leader tries to commit an entry that it lacks.
        List<byte[]> impossible = Stream.of(
                        real, acknowledgement(leader, others(leader).get(1)))
                .map(envelope -> new Envelope(
                        envelope.sender(),
                        envelope.groupId(),
                        envelope.clusterId(),
                        new Message.Replication(
                                Promises.acknowledging(((Message.Replication) envelope.message()).message(), 1000))))
                .map(envelope -> EnvelopeCodec.encode(envelope, 1000))
                .toList();
        assertThatThrownBy(() -> impossible.forEach(leader.replica::receive))
                .isInstanceOfAny(IllegalStateException.class, AssertionError.class);
    }

    @ParameterizedTest
    @CsvSource({"150, 150", "400, 400", "0, 600"})
    void twoVotersWithSlowDisksElectALeaderWithinAFewTerms(int firstFsyncMs, int secondFsyncMs) {
        for (long seed = 1; seed <= 20; seed++) {
            SimulatedCluster slow = new SimulatedCluster(seed);
            Host old = slow.found(3);
            slow.run(1000);
            long term = old.quorum().term();
            slow.host(old.id % 3 + 1).fsyncMs = firstFsyncMs;
            slow.host((old.id + 1) % 3 + 1).fsyncMs = secondFsyncMs;
            old.crash();
            assertThat(slow.awaitLeader().quorum().term()).isLessThanOrEqualTo(term + 15);
        }
    }

    @Test
    void halfOfFourVotersDoNotCommitWhatAnUncommittedMembershipCouldOverwrite() {
        Host old = cluster.found(4);
        cluster.run(1000);
        List<Host> rest = others(old);
        cluster.separate(List.of(old));
        // The old leader alone holds a membership of three, in which it and any one of two others are a majority.
        Host removed = rest.get(0);
        old.call(replica -> replica.removeVoter(removed.id, new UUID(0, 0)));
        // The next leader's entries reach only the removed voter, or one other if that is the leader itself.
        Host[] bystander = new Host[1];
        cluster.onSend = (host, message) -> {
            if (bystander[0] == null && Promises.appendsEntries(message) && !host.equals(old)) {
                bystander[0] = rest.get(host.equals(rest.get(1)) ? 2 : 1);
                cluster.separate(List.of(bystander[0]));
            }
        };
        cluster.await("a new leader", () -> bystander[0] != null);
        rest.stream().filter(host -> !host.equals(bystander[0])).forEach(Host::propose);
        cluster.run(1000);
        cluster.reconnect();
        cluster.separate(List.of(old, bystander[0]));
        cluster.await(old.propose());
        cluster.reconnect();
        cluster.await("one history", () -> cluster.hosts.stream()
                .allMatch(host -> host.machine.seen.size() == cluster.history.size()));
    }

    @Test
    void aLeaderWithTwoCloseSnapshotsServesAFollowerThatIsBehindBoth() {
        cluster.limits = new RaftConfig.Limits(1000, 64, 2000, 1000, 900, 200);
        try (SwallowedFailures swallowed = new SwallowedFailures()) {
            Host leader = cluster.found(3);
            commit(leader, 3, 0);
            cluster.run(100);
            commit(leader, 1, 900);
            Host behind = others(leader).get(0);
            behind.crash();
            commit(leader, 3, 900);
            cluster.hosts.forEach(Host::crash);
            others(behind).forEach(Host::start);
            commit(cluster.awaitLeader(), 1, 900);
            behind.start();
            cluster.run(5000);
            swallowed.check();
            assertThat(behind.machine.seen).hasSize(8);
        }
    }

    @Test
    void aSmallStateIsSnapshottedLongBeforeTheLimits() {
        cluster.limits = RaftConfig.Limits.DEFAULT;
        Host leader = cluster.found(3);
        List<Integer> snapshots = new ArrayList<>();
        cluster.hosts.forEach(host -> host.machine.onSnapshot = () -> snapshots.add(host.id));
        commit(leader, 10, 100_000);
        cluster.run(100);
        assertThat(snapshots).isEmpty();
        commit(leader, 2, 100_000);
        cluster.run(100);
        assertThat(snapshots).hasSize(3).doesNotHaveDuplicates();
    }

    @Test
    void aLargerStateKeepsItsSnapshotThresholdAfterARestart() {
        cluster.limits = RaftConfig.Limits.DEFAULT;
        Host host = cluster.found(1);
        // The snapshot at this index has 160 kB, so the next one is due after 1.28 MB.
        while (host.machine.lastIndex < cluster.limits.snapshotEntries()) {
            Stream.generate(host::propose).limit(1_000).toList().forEach(cluster::await);
        }
        host.crash();
        host.start();
        cluster.awaitLeader();
        List<Integer> snapshots = new ArrayList<>();
        host.machine.onSnapshot = () -> snapshots.add(host.id);
        commit(host, 12, 100_000);
        cluster.run(100);
        assertThat(snapshots).isEmpty();
        commit(host, 1, 100_000);
        cluster.run(100);
        assertThat(snapshots).hasSize(1);
    }

    @Test
    void aVoterWithTheLongerLogAndOneWithTheHigherTermElectALeader() {
        Host old = cluster.found(3);
        cluster.run(1000);
        cluster.separate(List.of(old));
        old.propose();
        // The others raise their terms, but every vote is lost.
        cluster.drop = Promises::grantsVote;
        Host other = others(old).get(0);
        cluster.await("higher terms", () -> other.quorum().term() > old.quorum().term() + 3);
        cluster.hosts.forEach(Host::crash);
        cluster.run(100);
        cluster.drop = message -> false;
        cluster.reconnect();
        old.start();
        other.start();
        assertThat(cluster.awaitLeader()).isEqualTo(old);
    }

    @Test
    void aLearnerThatIsAheadOfTheLeadersSnapshotIsPromoted() {
        // With large chunks, the observer is served entries and passes the snapshot in one response.
        cluster.limits = new RaftConfig.Limits(1000, 64, 2000, 30, 100_000, 4000);
        Host leader = cluster.found(1);
        Host observer = cluster.add(node -> RaftConfig.joining(node, List.of(address(1))));
        observer.start();
        cluster.run(1000);
        observer.crash();
        CompletableFuture<Void> added = leader.call(replica -> replica.addVoter(2, new UUID(0, 0)));
        commit(leader, cluster.limits.snapshotEntries() + 5, 0);
        observer.start();
        cluster.await(added);
    }

    @Test
    void aNewLeaderFindsTheEndOfAFollowersLogWithoutOneRoundTripPerEntry() {
        cluster.limits = RaftConfig.Limits.DEFAULT;
        Host leader = cluster.found(3);
        commit(leader, 1, 0);
        Host behind = others(leader).get(0);
        behind.crash();
        for (int i = 0; i < 3000; i++) {
            leader.propose(0);
        }
        commit(leader, 1, 0);
        leader.crash();
        behind.start();
        cluster.run(5000);
        assertThat(behind.machine.seen).hasSize(3002);
    }
}
