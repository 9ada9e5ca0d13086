package io.kagami.raft.runtime;

import static io.kagami.raft.runtime.SimulatedCluster.address;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.ProposalFailed;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with a new directory has become a learner in place of a silent voter, and has not caught up yet. */
class ReplacementRacesTest {
    private final SimulatedCluster cluster = new SimulatedCluster(1);

    @ParameterizedTest
    @ValueSource(strings = {"voter returns", "learner dies", "learner is rejected"})
    void theVoterKeepsItsSeatIfTheReplacementLosesItsReason(String event) {
        Host leader = cluster.found(3);
        Host replaced = cluster.host(leader.id % 3 + 1);
        cluster.await(leader.propose());
        cluster.run(1500);
        Node voter = replaced.node;
        CrashDisk original = replaced.disk;
        replaced.wipe();
        replaced.start();
        while (leader.quorum().learners().isEmpty()) {
            assertThat(cluster.nowMs).isLessThan(60_000);
            cluster.run(1);
        }

        if (event.equals("learner is rejected")) {
            cluster.accepted = node -> false;
        } else {
            replaced.crash();
        }
        if (event.equals("voter returns")) {
            replaced.node = voter;
            replaced.disk = original;
            replaced.start();
            cluster.run(1500);
        } else {
            cluster.run(10_000);
        }

        assertThat(leader.quorum().learners()).isEmpty();
        assertThat(leader.quorum().voters())
                .hasSize(3)
                .anyMatch(peer -> peer.node().sameAs(voter));
    }

    @Test
    void anAdditionNeedsAnIdThatNoVoterAndOnlyOneObserverHas() {
        Host leader = cluster.found(1);
        for (int id : List.of(1, 2, 2)) {
            Host host = cluster.add(node -> RaftConfig.joining(node, List.of(address(1))));
            host.node = new Node(id, host.node.directoryId(), host.node.address());
            host.start();
        }
        cluster.run(1000);

        for (int id = 1; id <= 2; id++) {
            int added = id;
            assertThat(cluster.await(leader.call(replica -> replica.addVoter(added, new UUID(0, 0)))
                                    .handle((done, failure) -> (ProposalFailed) failure))
                            .reason())
                    .isEqualTo(ProposalFailed.Reason.REFUSED);
        }
        assertThat(leader.quorum().voters()).hasSize(1);
    }
}
