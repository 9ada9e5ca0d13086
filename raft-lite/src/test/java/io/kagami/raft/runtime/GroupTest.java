package io.kagami.raft.runtime;

import static io.kagami.raft.runtime.SimulatedCluster.address;
import static io.kagami.raft.runtime.SimulatedCluster.voters;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.ProposalFailed.Reason;
import io.kagami.raft.Quorum;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.StoreFault;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Founding, observers, proposals and voter changes as a user sees them, each on a simulated cluster. */
class GroupTest {
    private static final UUID ANY = new UUID(0, 0);

    private final SimulatedCluster cluster = new SimulatedCluster(1);

    private Host joiner() {
        Host host = cluster.add(node -> RaftConfig.joining(node, List.of(address(1))));
        host.start();
        return host;
    }

    private void assertFails(CompletableFuture<?> outcome, Reason reason, String text) {
        ProposalFailed failure = (ProposalFailed) cluster.await(outcome.handle((result, cause) -> cause));
        assertThat(failure).hasMessageContaining(text);
        assertThat(failure.reason()).isEqualTo(reason);
    }

    private static CompletableFuture<Void> add(Host leader, int id) {
        return leader.call(replica -> replica.addVoter(id, ANY));
    }

    private static CompletableFuture<Void> remove(Host leader, int id) {
        return leader.call(replica -> replica.removeVoter(id, ANY));
    }

    private static List<Integer> ids(List<Quorum.Peer> peers) {
        return peers.stream().map(peer -> peer.node().id()).toList();
    }

    @Test
    void foundingWaitsForEveryListedNodeAndWritesNothingUntilThen() {
        for (int id = 1; id <= 3; id++) {
            cluster.add(node -> RaftConfig.founding(node, voters(3)));
        }
        cluster.host(1).start();
        cluster.host(2).start();
        cluster.run(10_000);
        assertThat(cluster.host(1).quorum().problem()).contains("no response from node 3 at node3:9093");
        assertThat(cluster.host(1).disk.list()).isEmpty();
        cluster.host(3).start();
        Quorum quorum = cluster.awaitLeader().quorum();
        assertThat(ids(quorum.voters())).containsExactly(1, 2, 3);
        assertThat(quorum.problem()).isEmpty();
    }

    @Test
    void foundersThatDisagreeSayWhyAndWriteNothing() {
        Map<String, RaftConfig> others = Map.of(
                "same controller.quorum.voters",
                        RaftConfig.founding(new Node(2, ANY, ""), voters(3)).withClusterId("a"),
                "Correct cluster.id",
                        RaftConfig.founding(new Node(2, ANY, ""), voters(2)).withClusterId("b"),
                "sets cluster.id", RaftConfig.founding(new Node(2, ANY, ""), voters(2)));
        others.forEach((text, other) -> {
            SimulatedCluster pair = new SimulatedCluster(1);
            pair.add(node -> RaftConfig.founding(node, voters(2)).withClusterId("a"))
                    .start();
            pair.add(node -> RaftConfig.founding(node, other.founders()).withClusterId(other.clusterId()))
                    .start();
            pair.run(5000);
            assertThat(pair.hosts).allSatisfy(host -> {
                assertThat(host.quorum().problem()).contains(text);
                assertThat(host.disk.list()).isEmpty();
            });
        });
    }

    @Test
    void controllersThatOnlyJoinEachOtherNameTheVotersToSet() {
        List<Host> hosts = Stream.of(1, 2, 3)
                .map(id -> cluster.add(node -> RaftConfig.joining(node, List.of(address(1), address(2), address(3)))))
                .toList();
        hosts.get(0).start();
        hosts.get(1).start();
        cluster.run(1000);
        assertThat(hosts.get(0).quorum().problem())
                .contains("controller.quorum.voters")
                .doesNotContain("voters=");
        hosts.get(2).start();
        cluster.run(1000);
        assertThat(hosts).allSatisfy(host -> {
            assertThat(host.quorum().problem())
                    .contains("controller.quorum.voters=1@node1:9093,2@node2:9093,3@node3:9093");
            assertThat(host.disk.list()).isEmpty();
        });
    }

    @Test
    void aNodeOfAnotherClusterIsRefused() {
        cluster.add(node -> RaftConfig.single(node).withClusterId("a")).start();
        Host wrongId = cluster.add(
                node -> RaftConfig.joining(node, List.of(address(1))).withClusterId("b"));
        wrongId.start();
        SimulatedCluster other = new SimulatedCluster(2);
        other.found(1);
        Host foreign = other.add(node -> RaftConfig.joining(node, List.of(address(1))));
        foreign.start();
        other.run(1000);
        Host moved = cluster.add(foreign.configuration);
        moved.disk = foreign.disk;
        moved.node = foreign.node.withAddress(moved.node.address());
        moved.start();
        cluster.run(3000);
        assertThat(wrongId.quorum().problem()).contains("cluster id of node 1 at node1:9093 is a");
        assertThat(wrongId.disk.list()).isEmpty();
        assertThat(moved.quorum().problem()).contains("founded separately");
        assertThat(cluster.host(1).quorum().observers()).isEmpty();
    }

    @Test
    void aStoreRefusesAnotherNode() {
        Host host = cluster.found(1);
        host.crash();
        host.node = new Node(1, new UUID(7, 7), "");
        assertThatThrownBy(host::start).isInstanceOf(StoreFault.class).hasMessageContaining("belongs to node 1");
    }

    @Test
    void oneNodeGrowsToThreeAndCanThenBeRemovedAndAddedAgain() {
        Host first = cluster.found(1);
        joiner();
        joiner();
        cluster.run(1000);
        cluster.await(add(first, 2));
        cluster.await(add(first, 3));
        cluster.await(remove(first, 1));
        assertThat(first.quorum().voter()).isFalse();
        assertThat(first.disk.list()).noneMatch(name -> name.startsWith("log-") || name.startsWith("snapshot-"));
        first.crash();
        first.configuration = node -> RaftConfig.joining(node, List.of(address(2)));
        first.start();
        cluster.await(first.propose());
        assertThat(first.quorum().voter()).isFalse();
        cluster.await(add(cluster.awaitLeader(), 1));
        assertThat(ids(cluster.awaitLeader().quorum().voters())).containsExactly(2, 3, 1);
    }

    @Test
    void aSoleVoterLeadsOnReturnFromItsStartAlsoAfterVoterChanges() {
        Host first = cluster.found(1);
        joiner();
        cluster.run(1000);
        cluster.await(add(first, 2));
        cluster.await(first.propose());
        cluster.await(remove(first, 2));
        first.crash();
        first.start();
        assertThat(first.quorum().leading()).isTrue();
        assertThat(first.machine.seen).hasSize(1);
        assertThat(first.call(Replica::resign)).isCompleted();
    }

    @Test
    void impossibleVoterChangesAreRefusedWithTheirCause() {
        Host leader = cluster.found(1);
        Host observer = joiner();
        cluster.add(node -> RaftConfig.joining(node, List.of(address(1))).withVoterRole(false))
                .start();
        joiner();
        cluster.run(1000);
        assertFails(add(observer, 2), Reason.NOT_LEADER, "not the leader");
        assertFails(add(leader, 9), Reason.REFUSED, "not a live observer");
        assertFails(leader.call(r -> r.addVoter(2, new UUID(5, 5))), Reason.REFUSED, "with the given directory id");
        assertFails(add(leader, 3), Reason.REFUSED, "broker-only");
        assertFails(remove(leader, 2), Reason.REFUSED, "not a voter");
        assertFails(remove(leader, 1), Reason.REFUSED, "last voter");
        CompletableFuture<Void> first = add(leader, 2);
        assertFails(add(leader, 4), Reason.REFUSED, "in progress");
        cluster.await(first);
        cluster.await(add(leader, 4));
        cluster.host(4).crash();
        cluster.run(4000);
        assertFails(remove(leader, 2), Reason.REFUSED, "too few of the remaining voters are live");
    }

    @Test
    void aLeaderWithoutAnAddressCannotGrow() {
        Host host = cluster.add(RaftConfig::single);
        host.node = host.node.withAddress("");
        host.start();
        assertFails(add(host, 2), Reason.REFUSED, "controller.listener.names");
    }

    @Test
    void anAdditionThatDoesNotCatchUpIsUndone() {
        Host leader = cluster.found(1);
        Host observer = joiner();
        cluster.run(1000);
        cluster.block(observer, leader);
        assertFails(add(leader, 2), Reason.REFUSED, "did not catch up");
        cluster.reconnect();
        cluster.run(5000);
        assertThat(ids(leader.quorum().voters())).containsExactly(1);
        assertThat(observer.disk.list()).noneMatch(name -> name.startsWith("snapshot-"));
        cluster.await(add(leader, 2));
    }

    @Test
    void aLeaderChangeIsInvisibleToProposals() {
        Host leader = cluster.found(3);
        Host follower = cluster.host(leader.id % 3 + 1);
        cluster.await(follower.propose());
        leader.crash();
        List<CompletableFuture<Long>> outcomes = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            outcomes.add(follower.propose());
        }
        assertThat(outcomes.stream().map(cluster::await).toList()).isSorted();
    }

    @Test
    void resigningTakesFarLessThanAnElectionTimeout() {
        Host leader = cluster.found(3);
        cluster.run(1000);
        CompletableFuture<Long> proposal = leader.propose();
        CompletableFuture<Void> resigned = leader.call(Replica::resign);
        cluster.run(200);
        assertThat(resigned).isCompleted();
        assertThat(proposal).isCompleted();
        assertThat(cluster.awaitLeader()).isNotEqualTo(leader);
    }

    @Test
    void withoutAQuorumAProposalSaysWhetherItMayHaveHappened() {
        Host leader = cluster.found(3);
        cluster.hosts.stream().filter(host -> !host.equals(leader)).forEach(Host::crash);
        assertFails(leader.propose(), Reason.OUTCOME_UNKNOWN, "may still happen");
        Host missing = cluster.host(leader.id % 3 + 1);
        assertFails(leader.propose(), Reason.NOT_LEADER, "It needs 2 of its voters");
        assertThat(leader.quorum().problem().split("no response from")[1]).contains(missing.node.address());
    }

    @Test
    void theLargestEntriesTravelInMessagesBelowTheLimit() {
        cluster.limits = RaftConfig.Limits.DEFAULT;
        Host leader = cluster.found(2);
        Host observer = joiner();
        cluster.await(observer.propose());
        List<CompletableFuture<Long>> outcomes = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            outcomes.add((i < 3 ? leader : observer).propose(cluster.limits.entryBytesMax() - 8));
        }
        outcomes.forEach(cluster::await);
        assertThat(cluster.largestMessageBytes).isBetween(4 << 20, 6 << 20);
        assertThat(leader.disk.list()).anyMatch(name -> name.startsWith("snapshot-"));
    }
}
