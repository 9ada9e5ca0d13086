package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.LeaderNode;
import io.kagami.broker.partition.Replica;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReplicaChangesTest {
    private final List<Integer> changed = new ArrayList<>();
    private final List<Replica> removed = new ArrayList<>();
    private LeaderNode node;
    private ReplicaChanges changes;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new LeaderNode(directory);
        changes = new ReplicaChanges(node.partitions(), replica -> changed.add(replica.partition()), removed::add);
        assertThat(poll()).hasSize(LeaderNode.PARTITIONS);
    }

    @AfterEach
    void close() {
        node.close();
    }

    private List<Integer> poll() {
        changes.poll(node.cluster.state());
        List<Integer> reported = List.copyOf(changed);
        changed.clear();
        return reported;
    }

    @Test
    void onlyChangedReplicasAreVisited() {
        node.lookups.set(0);
        node.append(5);
        node.append(5);
        assertThat(poll()).containsExactly(5);
        assertThat(poll()).isEmpty();
        assertThat(node.lookups).hasValue(1);

        node.replica(6).role().startReplicated(0, 1_000);
        assertThat(poll()).containsExactly(6);

        node.cluster.changeIsr(1);
        node.publish();
        assertThat(poll()).containsOnly(0);
        assertThat(removed).isEmpty();
    }

    @Test
    void theSweepSpreadsAllReplicasOverItsPeriod() {
        changes.sweep(0, 1_000);
        changes.sweep(500, 1_000);
        assertThat(changed).hasSize(LeaderNode.PARTITIONS / 2);

        changes.sweep(1_000, 1_000);
        assertThat(changed).hasSize(LeaderNode.PARTITIONS).doesNotHaveDuplicates();
    }
}
