package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.raft.Node;
import io.kagami.raft.Quorum;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Node 1 has just started. Every node is a voter. */
class ReachabilityTest {
    private final Map<Integer, CompletableFuture<Boolean>> calls = new HashMap<>();
    private final Set<Integer> silentVoters = new HashSet<>();
    private TestCluster cluster = TestCluster.of(3);
    private long nowMs = 5_000_000;

    private final Reachability reachability = new Reachability(
            1,
            peer -> {
                calls.put(peer, new CompletableFuture<>());
                return calls.get(peer).thenApply(result -> result);
            },
            () -> nowMs);

    private boolean waits() {
        List<Quorum.Peer> voters = cluster.state().brokers().nodes().stream()
                .map(node -> new Quorum.Peer(
                        new Node(node.id(), Uuids.toJava(node.registration().directoryId()), ""),
                        -1,
                        silentVoters.contains(node.id()) ? -1 : 0))
                .toList();
        boolean waits = reachability.poll(
                cluster.state().brokers(), new Quorum(2, "", 1, false, true, 1, voters, List.of(), ""));
        assertThat(reachability.missing()).hasSize(waits ? 1 : 0);
        return waits;
    }

    private void respond(Integer... brokers) {
        List.of(brokers).forEach(broker -> calls.get(broker).complete(true));
    }

    @Test
    void everyOtherBrokerMustRespond() {
        assertThat(waits()).isTrue();
        assertThat(calls).containsOnlyKeys(2, 3);
        respond(2);
        assertThat(waits()).isTrue();
        respond(3);
        assertThat(waits()).isFalse();
    }

    @Test
    void aVoterMustAlsoReachTheControllerListener() {
        silentVoters.add(3);
        waits();
        respond(2, 3);
        assertThat(waits()).isTrue();
        silentVoters.clear();
        assertThat(waits()).isFalse();
    }

    @Test
    void aControllerThatIsNoBrokerIsAwaitedButNotCalled() {
        cluster.apply(new BrokerRegistered(
                new Registration(4, Uuid.randomUuid(), false, Map.of(), null, 2, false, Registration.VERSION), -1));
        cluster.unfence(4);
        silentVoters.add(4);
        waits();
        respond(2, 3);
        assertThat(waits()).isTrue();
        silentVoters.clear();
        assertThat(waits()).isFalse();
        assertThat(calls).containsOnlyKeys(2, 3);
    }

    @ParameterizedTest
    @EnumSource(names = {"BROKER_NOT_AVAILABLE", "COORDINATOR_NOT_AVAILABLE"})
    void aFailedCallIsRepeatedAndAPendingOneIsNot(Errors error) {
        waits();
        respond(2);
        CompletableFuture<Boolean> first = calls.get(3);
        waits();
        assertThat(calls.get(3)).isSameAs(first);
        first.completeExceptionally(new Refused(error.code(), ""));
        assertThat(waits()).isTrue();
        respond(3);
        assertThat(waits()).isFalse();
    }

    @Test
    void aDeadNodeIsAwaitedOnlyUntilItIsFenced() {
        silentVoters.add(3);
        waits();
        respond(2);
        assertThat(waits()).isTrue();
        cluster.fence(3);
        assertThat(waits()).isFalse();
    }

    @Test
    void aNodeThatNeverConnectsIsGivenUp() {
        waits();
        nowMs += Reachability.WAIT_MS_MAX - 1;
        assertThat(waits()).isTrue();
        nowMs++;
        assertThat(waits()).isFalse();
    }

    @Test
    void theFirstNodeOfANewClusterDoesNotWait() {
        cluster.fence(2, 3);
        assertThat(waits()).isFalse();
        assertThat(calls).isEmpty();
    }

    @Test
    void aSingleNodeDoesNotWait() {
        cluster = TestCluster.of(1);
        assertThat(waits()).isFalse();
    }
}
