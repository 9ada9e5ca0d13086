package io.kagami.raft.runtime;

import static io.kagami.raft.runtime.SimulatedCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.consensus.Promises;
import io.kagami.raft.runtime.SimulatedCluster.Backup;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A voter whose store is empty or an older copy is replaced without an operator, each case on a simulated cluster. */
class VoterRepairTest {
    private SimulatedCluster cluster = new SimulatedCluster(1);
    private Host leader;
    private Host damaged;
    private Host third;

    private void found() {
        leader = cluster.found(3);
        damaged = cluster.host(leader.id % 3 + 1);
        third = cluster.host(damaged.id % 3 + 1);
        commit(leader);
    }

    /** Also waits until the members have exchanged their progress. */
    private void commit(Host host) {
        cluster.await(host.propose());
        cluster.run(1500);
    }

    private static List<UUID> directories(List<Quorum.Peer> peers) {
        return peers.stream().map(peer -> peer.node().directoryId()).toList();
    }

    private void wipe() {
        damaged.wipe();
        damaged.start();
    }

    /** Every node is a voter under its current identity, and has the whole history. */
    private void awaitRepair() {
        cluster.await(
                "three intact voters",
                () -> cluster.hosts.stream()
                        .allMatch(host -> host.up()
                                && host.quorum().voter()
                                && host.quorum().leaderId() >= 0
                                && host.quorum().learners().isEmpty()
                                && host.machine.seen.size() == cluster.history.size()
                                && directories(host.quorum().voters())
                                        .containsAll(cluster.hosts.stream()
                                                .map(each -> each.node.directoryId())
                                                .toList())));
        assertThat(cluster.awaitLeader().quorum().voters()).hasSize(3);
    }

    private void awaitOnLeader(Predicate<Quorum> condition) {
        long deadlineMs = cluster.nowMs + 30_000;
        while (!condition.test(leader.quorum())) {
            assertThat(cluster.nowMs).isLessThan(deadlineMs);
            cluster.run(1);
        }
    }

    /** Cuts the replacement off after its predecessor's removal is appended, and before that is committed. */
    private void leaveSeatVacant() {
        cluster.drop = message -> Promises.acknowledgesEntries(message)
                && leader.quorum().voters().size() == 2;
        awaitOnLeader(quorum -> quorum.voters().size() == 2);
        cluster.separate(List.of(damaged));
        cluster.run(5000);
        cluster.drop = message -> false;
        cluster.run(5000);
        leader = cluster.awaitLeader();
        assertThat(leader.quorum().voters()).hasSize(2);
        assertThat(leader.quorum().learners()).hasSize(1);
    }

    @Test
    void everyVoterCanLoseItsDiskInTurn() {
        found();
        for (Host host : cluster.hosts) {
            damaged = host;
            wipe();
            awaitRepair();
            commit(host);
        }
        assertThat(cluster.history.size()).isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(strings = {"follower", "leader", "new term", "all nodes restart"})
    void aRolledBackVoterReturnsUnderANewIdentity(String variant) {
        found();
        Host host = variant.equals("leader") ? leader : damaged;
        Backup backup = host.backUp();
        commit(leader);
        host.crash();
        if (variant.equals("new term")) {
            leader.crash();
            leader.start();
            commit(cluster.awaitLeader());
        } else if (variant.equals("all nodes restart")) {
            cluster.run(6000);
            cluster.hosts.forEach(Host::crash);
        }
        host.rollBack(backup);
        cluster.hosts.forEach(Host::start);
        awaitRepair();
        assertThat(host.node.directoryId()).isNotEqualTo(backup.node().directoryId());
    }

    @Test
    void aCopyFromBeforeAnEarlierReplacementRejoins() {
        found();
        Backup backup = damaged.backUp();
        wipe();
        awaitRepair();
        damaged.rollBack(backup);
        damaged.start();
        awaitRepair();
    }

    @Test
    void aCopyOfAnObserverThatHasBecomeAVoterSinceRejoins() {
        found();
        cluster.accepted = node -> false;
        wipe();
        commit(damaged);
        Backup backup = damaged.backUp();
        cluster.accepted = node -> true;
        awaitRepair();
        commit(leader);
        damaged.rollBack(backup);
        damaged.start();
        awaitRepair();
        assertThat(damaged.node.directoryId()).isNotEqualTo(backup.node().directoryId());
    }

    @Test
    void aCopyWhoseLogIsNewerThanItsTermRejoins() {
        found();
        Backup early = damaged.backUp();
        cluster.await(leader.call(Replica::resign));
        commit(cluster.awaitLeader());
        Backup mixed = damaged.backUp();
        mixed.disk().copyFile(early.disk(), "group.raft");
        damaged.rollBack(mixed);
        damaged.start();
        awaitRepair();
        assertThat(damaged.node.directoryId()).isNotEqualTo(early.node().directoryId());
    }

    @Test
    void aRolledBackVoterDoesNotElectALaggingOne() {
        found();
        Backup backup = damaged.backUp();
        commit(leader);
        cluster.run(6000);
        third.crash();
        commit(leader);
        leader.crash();
        damaged.rollBack(backup);
        damaged.start();
        third.start();
        cluster.run(20_000);
        assertThat(cluster.leader()).isEmpty();
        leader.start();
        awaitRepair();
        assertThat(third.machine.seen).hasSize(3);
    }

    @Test
    void aRestartedVoterWaitsForTheOnlyWitnessOfItsLaterState() {
        found();
        third.crash();
        Backup backup = damaged.backUp();
        commit(leader);
        cluster.run(6000);
        leader.crash();
        damaged.rollBack(backup);
        damaged.start();
        third.start();
        cluster.run(1500);
        leader.start();
        awaitRepair();
        assertThat(third.machine.seen).hasSize(2);
    }

    @Test
    void twoIntactVotersStartWithoutTheThird() {
        found();
        cluster.hosts.forEach(Host::crash);
        damaged.start();
        third.start();
        commit(cluster.awaitLeader());
        assertThat(cluster.counts).doesNotContainKey("rollbacks detected");
    }

    @Test
    void oneOfTwoVotersCatchesUpUnderItsOldIdentity() {
        leader = cluster.found(2);
        Host other = cluster.host(leader.id % 2 + 1);
        commit(leader);
        Backup backup = other.backUp();
        commit(leader);
        other.rollBack(backup);
        other.start();
        commit(other);
        assertThat(other.node).isEqualTo(backup.node());
        assertThat(other.machine.seen).hasSize(3);
    }

    @Test
    void aRunningVoterIsNotDisplacedByADuplicate() {
        found();
        Host duplicate = cluster.add(node -> RaftConfig.joining(node, List.of(address(leader.id))));
        duplicate.node = new Node(damaged.id, duplicate.node.directoryId(), duplicate.node.address());
        duplicate.start();
        cluster.run(20_000);
        assertThat(directories(leader.quorum().observers())).containsExactly(duplicate.node.directoryId());
        cluster.accepted = node -> !node.sameAs(duplicate.node);
        damaged.crash();
        cluster.run(20_000);
        assertThat(directories(leader.quorum().voters())).contains(damaged.node.directoryId());
        assertThat(leader.quorum().learners()).isEmpty();
    }

    @Test
    void aBrokerOnlyNodeReplacesNoVoter() {
        found();
        damaged.configuration =
                node -> RaftConfig.joining(node, List.of(address(leader.id))).withVoterRole(false);
        wipe();
        cluster.run(20_000);
        assertThat(damaged.quorum().leaderId()).isEqualTo(leader.id);
        assertThat(damaged.quorum().voter()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"before", "while it catches up", "while the seat is vacant"})
    void anOperatorsRemovalIsNotUndone(String when) {
        found();
        damaged.wipe();
        if (when.equals("while it catches up")) {
            damaged.start();
            awaitOnLeader(quorum -> !quorum.learners().isEmpty());
            cluster.separate(List.of(damaged));
        } else if (when.equals("while the seat is vacant")) {
            damaged.start();
            leaveSeatVacant();
        }
        cluster.await("the removal", () -> {
            var removal = leader.call(replica -> replica.removeVoter(damaged.id, new UUID(0, 0)));
            return cluster.await(removal.handle((result, failure) -> failure == null));
        });
        cluster.reconnect();
        damaged.start();
        cluster.run(20_000);
        assertThat(leader.quorum().voters()).hasSize(2);
        assertThat(leader.quorum().learners()).isEmpty();
        assertThat(directories(leader.quorum().observers())).containsExactly(damaged.node.directoryId());
    }

    @Test
    void theNextDirectoryTakesASeatThatWasLeftVacant() {
        found();
        wipe();
        leaveSeatVacant();
        damaged.wipe();
        cluster.reconnect();
        damaged.start();
        awaitRepair();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPowerLossAtAnyStepOfTheRepairIsSafe(boolean onLeader) {
        for (int operation = 1; operation <= 60; operation++) {
            cluster = new SimulatedCluster(operation);
            found();
            Backup backup = damaged.backUp();
            commit(leader);
            cluster.run(6000);
            damaged.rollBack(backup);
            cluster.onCrash = host -> cluster.at(cluster.nowMs + 50, host::start);
            (onLeader ? leader : damaged).disk.losePowerAt(operation);
            damaged.start();
            awaitRepair();
            assertThat(damaged.node.directoryId()).isNotEqualTo(backup.node().directoryId());
        }
    }

    @Test
    void aRestartedVoterFollowsNoLeaderThatHasNotVouchedForItsStore() {
        found();
        damaged.crash();
        cluster.block(damaged, leader);
        damaged.start();
        cluster.run(3000);
        commit(leader);

        assertThat(damaged.machine.seen).hasSizeLessThan(2);
        cluster.reconnect();
        awaitRepair();
    }
}
