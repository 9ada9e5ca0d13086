package io.kagami.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.Quorum;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Succession;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.QuorumRecovery;
import io.kagami.raft.store.Superseded;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Recovers real replicas in the simulation, whose history checks that no applied entry is lost or replaced. */
class QuorumRecoveryTest {
    /** Enough for two snapshots. */
    private static final int PROPOSALS = 70;

    private SimulatedCluster cluster;

    /** Starts the voters and commits proposals, which all of them apply. */
    private void found(long seed, int voters) {
        cluster = new SimulatedCluster(seed);
        Host leader = cluster.found(voters);
        for (int i = 0; i < PROPOSALS; i++) {
            cluster.await(leader.propose());
        }
        cluster.await("all voters", () -> cluster.hosts.stream().allMatch(this::hasAll));
    }

    private boolean hasAll(Host host) {
        return host.machine.seen.size() == cluster.history.size();
    }

    private void recover(Host host, Host... survivors) {
        try (FileRaftStore store = new FileRaftStore(host.disk)) {
            QuorumRecovery recovery = new QuorumRecovery(store);
            if (!recovery.soleVoter()) {
                Numbers machine = new Numbers();
                recovery.replay(machine);
                List<Node> nodes =
                        List.of(survivors).stream().map(each -> each.node).toList();
                recovery.commit(recovery.founders(nodes, cluster.random.nextLong()), machine.snapshot());
            }
            host.node = new QuorumRecovery(new FileRaftStore(host.disk)).owner();
        }
    }

    private Host loseAllButFirst() {
        cluster.hosts.forEach(Host::crash);
        return cluster.host(1);
    }

    /** Starts an old member, which must end by itself. */
    private Superseded startUntilSuperseded(Host host) {
        host.start();
        Superseded superseded = assertThrows(Superseded.class, () -> cluster.run(10_000));
        host.crash();
        return superseded;
    }

    private void addVoter(Host leader, Host host) {
        cluster.await("an observer", () -> hasAll(host) && host.quorum().leaderId() == leader.id);
        cluster.await(leader.call(replica -> replica.addVoter(host.id, new UUID(0, 0))));
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void theSurvivorKeepsEveryEntryAndGrowsToThreeWithTheOldSettings(long seed) {
        found(seed, 3);
        Host survivor = loseAllButFirst();
        recover(survivor);
        survivor.start();
        assertThat(survivor.quorum().leading()).isTrue();
        assertThat(survivor.machine.seen).hasSize(PROPOSALS);
        cluster.await(survivor.propose());

        for (Host host : List.of(cluster.host(2), cluster.host(3))) {
            host.wipe();
            host.start();
            addVoter(survivor, host);
        }
        for (int i = 0; i < PROPOSALS; i++) {
            cluster.await(survivor.propose());
        }
        survivor.crash();
        cluster.await(cluster.awaitLeader().propose());
        survivor.start();
        cluster.await("the recovered node", () -> hasAll(survivor));
        assertThat(survivor.machine.seen).hasSize(2 * PROPOSALS + 2);
    }

    @Test
    void entriesThatWereNotCommittedAreKept() {
        found(1, 3);
        Host leader = cluster.awaitLeader();
        cluster.hosts.stream().filter(host -> !host.equals(leader)).forEach(Host::crash);
        leader.propose();
        cluster.run(100);
        assertThat(leader.machine.seen).hasSize(PROPOSALS);
        leader.crash();

        Numbers machine = new Numbers();
        new QuorumRecovery(new FileRaftStore(leader.disk)).replay(machine);
        assertThat(machine.seen).hasSize(PROPOSALS + 1);
    }

    @Test
    void anOldMemberEndsAndKeepsItsLog() {
        found(1, 3);
        Host survivor = loseAllButFirst();
        recover(survivor);
        survivor.start();
        long term = survivor.quorum().term();

        assertThat(startUntilSuperseded(cluster.host(2)).survivor()).isFalse();

        Numbers kept = new Numbers();
        new QuorumRecovery(new FileRaftStore(cluster.host(2).disk)).replay(kept);
        assertThat(kept.seen).hasSize(PROPOSALS);
        assertThat(survivor.quorum().term()).isEqualTo(term);
        assertThat(survivor.quorum().observers()).isEmpty();
    }

    @Test
    void anOldMajorityWithALeaderEndsWhenItReachesTheRecoveredNode() {
        found(1, 3);
        Host survivor = cluster.host(1);
        survivor.crash();
        recover(survivor);
        for (int i = 0; i < 3; i++) {
            cluster.await(cluster.awaitLeader().call(Replica::resign));
        }
        Host oldLeader = cluster.awaitLeader();
        // The history describes one group, so the recovered node runs outside it.
        List<byte[]> replies = new ArrayList<>();
        Replica recovered = new Replica(
                survivor.configuration.apply(survivor.node),
                new FileRaftStore(survivor.disk),
                (address, message) -> replies.add(message),
                new Numbers(),
                () -> 0,
                cluster.random);
        recovered.start();
        Quorum before = recovered.quorum();

        cluster.tap = message -> {
            recovered.receive(message);
            recovered.work();
        };
        cluster.run(3000);

        assertThat(oldLeader.quorum().term()).isGreaterThan(before.term());
        assertThat(recovered.quorum()).isEqualTo(before);
        Replica old = oldLeader.replica;
        assertThatThrownBy(() -> old.receive(replies.get(0))).isInstanceOf(Superseded.class);
    }

    @Test
    void aNamedSurvivorRejoinsUnderItsIdentityAndCanVoteAgain() {
        found(1, 5);
        Host first = loseAllButFirst();
        Host second = cluster.host(2);
        recover(first, second);
        first.start();

        assertThat(startUntilSuperseded(cluster.host(3)).survivor()).isFalse();
        Superseded superseded = startUntilSuperseded(second);
        assertThat(superseded.survivor()).isTrue();
        new QuorumRecovery(new FileRaftStore(second.disk)).rejoin(superseded);
        second.start();
        cluster.await("the survivor", () -> hasAll(second));
        assertThat(second.quorum().voter()).isFalse();

        addVoter(first, second);
        cluster.await(second.propose());
        assertThat(second.quorum().voter()).isTrue();
    }

    @Test
    void onlyALaterRecoveryOfTheSameLineageSupersedesAGroup() {
        Node one = new Node(1, new UUID(-5, 1), "");
        Node two = new Node(2, new UUID(7, 2), "");
        Membership original = Membership.founders(List.of(one, two));
        Membership first = Succession.founders(original, 100, one, 11, List.of());
        Membership sibling = Succession.founders(original, 130, two, 12, List.of());
        Membership second = Succession.founders(first, first.index() + 5, two, 13, List.of());

        assertThat(Succession.supersedes(first, original)).isTrue();
        assertThat(Succession.supersedes(second, original)).isTrue();
        assertThat(Succession.supersedes(second, first)).isTrue();
        assertThat(Succession.supersedes(first, second)).isFalse();
        assertThat(Succession.supersedes(sibling, first)).isFalse();
        assertThat(Succession.supersedes(first, Membership.founders(List.of(two))))
                .isFalse();
        assertThat(List.of(original, first, sibling, second))
                .extracting(Membership::groupId)
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void aPowerLossAtAnyWriteLeavesAStoreThatARepeatedRecoveryFinishes(long seed) {
        int refusedStarts = 0;
        boolean returned = false;
        for (int operation = 1; !returned; operation++) {
            found(100 * seed + operation, 3);
            Host survivor = loseAllButFirst();
            Node old = survivor.node;
            survivor.disk.losePowerAt(operation);
            try {
                recover(survivor);
                returned = true;
            } catch (CrashDisk.PowerLoss e) {
                returned = false;
            }
            survivor.disk.restart();

            QuorumRecovery found = new QuorumRecovery(new FileRaftStore(survivor.disk));
            if (found.unfinished()) {
                survivor.node = found.owner();
                assertThatThrownBy(survivor::start).isExactlyInstanceOf(StoreFault.class);
                survivor.crash();
                refusedStarts++;
            } else if (!found.soleVoter()) {
                assertThat(found.owner()).isEqualTo(old);
                assertThat(found.membership().voters()).hasSize(3);
            }

            recover(survivor);
            survivor.start();
            cluster.await(survivor.propose());
            survivor.crash();
            survivor.start();
            assertThat(survivor.machine.seen).hasSize(PROPOSALS + 1);
        }
        assertThat(refusedStarts).isPositive();
    }
}
