package io.kagami.broker.transaction.api;

import static io.kagami.broker.Fakes.fake;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.network.rpc.InMemoryNodes;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.core.LastTransaction;
import io.kagami.log.core.ProducerTable;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.SourceCommit;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 is the coordinator, and node 2 leads. The producer repeats its commit in epoch 5. */
class MirroredCommitsTest {
    private static final long NOW_MS = 2 * ProducerTable.ENDED_EXPIRY_MS;

    private final TestCluster cluster = new TestCluster();
    private final InMemoryNodes nodes = new InMemoryNodes(cluster);
    private final Map<String, Optional<LastTransaction>> last = new HashMap<>();
    private final List<String> askedSources = new ArrayList<>();
    private SourceCommit onSource = SourceCommit.COMMITTED;

    private void accept(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
    }

    private void register(int version) {
        for (int id = 1; id <= 2; id++) {
            accept(new ReplicationChange.BrokerRegistered(
                    new Registration(id, new Uuid(9, id), true, Map.of(), null, 1, false, version), -1));
            cluster.unfence(id);
        }
    }

    /** The topic, its mirror and its source have the same name. */
    private void mirror(String name, String end, long releasedAtMs, LastTransaction transaction) {
        PartitionId id = new PartitionId(new Uuid(1, name.hashCode()), 0);
        accept(new MirrorRecord.MirrorCreated(name, Map.of()));
        accept(new MirrorRecord.SourcePinned(name, name));
        accept(new TopicRecord.TopicCreated(
                name, id.topicId(), List.of(0), Map.of(), name, id.topicId(), List.of(List.of(2))));
        if (!end.equals("none")) {
            accept(new MirrorRecord.DesiredSet(
                    name, List.of(name), Desired.STOPPED, end.equals("drain") ? Set.of(Permit.DRAIN) : Set.of()));
            accept(new ReplicationChange.MirrorsReleased(
                    List.of(new ReplicationChange.Release(id, 0, cluster.state().index(), releasedAtMs))));
        }
        last.put(name, Optional.ofNullable(transaction));
    }

    private Partition partition(String topic) {
        boolean readOnly =
                cluster.state().topics().get(topic).partition(0).mirroring().readOnly();
        return fake(
                Partition.class,
                Map.of(
                        "topic",
                        topic,
                        "mode",
                        readOnly ? Partition.Mode.MIRRORED : Partition.Mode.WRITABLE,
                        "mirroredTransaction",
                        last.get(topic)));
    }

    private MirroredCommits commits(int node) {
        Partitions partitions = (Partitions) Proxy.newProxyInstance(
                Partitions.class.getClassLoader(),
                new Class<?>[] {Partitions.class},
                (self, method, arguments) -> method.getName().equals("image")
                        ? cluster.state()
                        : Optional.of(partition((String) arguments[0])));
        MirroredCommits commits = new MirroredCommits(
                node, partitions, nodes.calls(node), InstantSource.fixed(Instant.ofEpochMilli(NOW_MS)));
        commits.askSourcesWith((mirror, id, producerId, epoch) -> {
            askedSources.add(mirror);
            return completedFuture(onSource);
        });
        return commits;
    }

    /** Both nodes must decide alike. */
    private Errors confirm() {
        List<Errors> decisions = Stream.of(commits(2), commits(1))
                .map(node ->
                        node.confirm("id", 7, (short) 5).toCompletableFuture().join())
                .distinct()
                .toList();
        assertThat(decisions).hasSize(1);
        return decisions.get(0);
    }

    private static LastTransaction committed(boolean bumped) {
        return new LastTransaction(
                (short) 5, bumped ? LastTransaction.Result.COMMITTED_WITH_BUMP : LastTransaction.Result.COMMITTED);
    }

    @ParameterizedTest
    @CsvSource({
        "8, drain, 5, COMMITTED_WITH_BUMP, NONE",
        "8, drain, 5, NOT_COMMITTED, INVALID_PRODUCER_ID_MAPPING",
        "8, drain, 4, COMMITTED_WITH_BUMP, INVALID_PRODUCER_ID_MAPPING",
        "8, drain, 6, NOT_COMMITTED, PRODUCER_FENCED",
        "8, drain, -1, NOT_COMMITTED, INVALID_PRODUCER_ID_MAPPING",
        "8, failover, 5, COMMITTED_WITH_BUMP, NONE",
        "8, failover, 5, COMMITTED, INVALID_PRODUCER_ID_MAPPING",
        "8, none, 5, COMMITTED_WITH_BUMP, INVALID_PRODUCER_ID_MAPPING"
    })
    void onlyTheMarkerOfAStoppedPartitionProvesACommit(
            int version, String end, short epoch, LastTransaction.Result result, Errors expected) {
        register(version);
        mirror("a", end, NOW_MS, new LastTransaction(epoch, result));
        assertThat(confirm()).isEqualTo(expected);
        assertThat(askedSources).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "COMMITTED, NONE",
        "FENCED, PRODUCER_FENCED",
        "UNKNOWN, INVALID_PRODUCER_ID_MAPPING",
        "NOT_COMMITTED, INVALID_PRODUCER_ID_MAPPING"
    })
    void theSourceDecidesADrainedCommitWithoutAnEpochBump(SourceCommit found, Errors expected) {
        register(Registration.VERSION);
        mirror("a", "drain", NOW_MS, committed(false));
        onSource = found;
        assertThat(confirm()).isEqualTo(expected);
        accept(new MirrorRecord.MirrorDeleted("a"));
        assertThat(confirm()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(askedSources).containsExactly("a", "a");
    }

    @ParameterizedTest
    @CsvSource({
        "drain, drain, 0, NONE",
        "drain, failover, 1, INVALID_PRODUCER_ID_MAPPING",
        "failover, failover, 1, INVALID_PRODUCER_ID_MAPPING",
        "failover, failover, 0, NONE"
    })
    void aRecentFailoverFromAnotherSourceMayHaveLostTheTransaction(
            String end, String otherEnd, long remainingMs, Errors expected) {
        register(Registration.VERSION);
        mirror("a", end, NOW_MS, committed(true));
        mirror("b", otherEnd, NOW_MS - ProducerTable.ENDED_EXPIRY_MS + remainingMs, LastTransaction.NONE);
        assertThat(confirm()).isEqualTo(expected);
    }

    @Test
    void anEvictionOrAnOfflineLogElsewhereOutweighsACommit() {
        register(Registration.VERSION);
        mirror("a", "drain", NOW_MS, committed(true));
        mirror("b", "drain", NOW_MS, LastTransaction.EVICTED);
        assertThat(confirm()).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        last.put("b", Optional.empty());
        assertThat(confirm()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }

    @Test
    void theProducerRetriesWhileAPartitionHasNoLeader() {
        register(Registration.VERSION);
        mirror("a", "drain", NOW_MS, committed(true));
        cluster.fence(2);
        assertThat(confirm()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    }
}
