package io.kagami.broker.mirror.verify;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.get;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.log.AbortedTxn;
import io.kagami.mirror.inspect.core.VisibilityCheck.Outcomes;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A finding is withdrawn when the fingerprint of its replica changes. The replica has one batch, with the offsets 4 and 5. */
class FingerprintsTest {
    private static OptionalInt at(long offset, String difference) {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .baseOffset(4)
                .leaderEpoch(difference.equals("epoch") ? 1 : 0)
                .producer(7, (short) 0, 0)
                .append(1, new byte[1], new byte[1])
                .append(1, new byte[difference.equals("key") ? 2 : 1], new byte[] {
                    (byte) (difference.equals("value") ? 1 : 0)
                })
                .build();
        if (difference.equals("corrupt")) {
            batch.put(batch.limit() - 2, (byte) 9);
        }
        ReplicaLogs.Batches read =
                new ReplicaLogs.Batches(4, 6, batch, difference.equals("unreadable") ? "fault" : null);
        Outcomes outcomes =
                new Outcomes(6, difference.equals("aborted") ? List.of(new AbortedTxn(7, 4, 6)) : List.of());
        NodeCalls calls = new NodeCalls(fake(Cluster.class, Map.of("nodeId", 1)), null);
        calls.serve(
                ReplicaLogs.class,
                key -> fake(
                        ReplicaLogs.class,
                        Map.of("read", completedFuture(read), "outcomes", completedFuture(outcomes))));
        return get(new Fingerprints(calls)
                .read(1, TestCluster.of(1).withTopic("t", 1, 1).state().topics().get("t"), 0, offset));
    }

    @ParameterizedTest
    @CsvSource({"4, epoch, true", "4, value, false", "5, value, true", "5, key, true", "5, aborted, true"})
    void itCoversOneRecordWithItsOutcome(long offset, String difference, boolean changes) {
        assertThat(at(offset, difference).orElseThrow() != at(offset, "").orElseThrow())
                .isEqualTo(changes);
    }

    @ParameterizedTest
    @CsvSource({"3, ''", "6, ''", "5, corrupt", "5, unreadable"})
    void aReplicaWithoutTheIntactRecordHasNone(long offset, String difference) {
        assertThat(at(offset, difference)).isEmpty();
    }
}
