package io.kagami.raft.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.RaftConfig;
import io.kagami.raft.core.Decoder;
import io.kagami.raft.runtime.SimulatedCluster.Host;
import io.kagami.raft.store.StoreInternals;
import io.kagami.raft.wire.EnvelopeCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MalformedMessageTest {
    private final SimulatedCluster cluster = new SimulatedCluster(1);

    /** The messages of a group that elects, replicates, sends snapshots and changes its voters. */
    private List<byte[]> traffic() {
        List<byte[]> messages = new ArrayList<>();
        cluster.tap = messages::add;
        Host leader = cluster.found(3);
        Host behind = cluster.host(leader.id % 3 + 1);
        behind.crash();
        for (int i = 0; i < 40; i++) {
            cluster.await(leader.propose());
        }
        behind.start();
        Host observer = cluster.add(node -> RaftConfig.joining(node, List.of(leader.node.address())));
        observer.start();
        cluster.run(3000);
        cluster.await(observer.propose());
        cluster.await(leader.call(replica -> replica.removeVoter(leader.id, new UUID(0, 0))));
        return List.copyOf(messages);
    }

    @Test
    void aNodeDropsDamagedAndTruncatedMessages() {
        List<byte[]> messages = traffic();
        Host leader = cluster.awaitLeader();
        long term = leader.quorum().term();
        for (byte[] message : messages) {
            byte[] damaged = message.clone();
            damaged[cluster.random.nextInt(damaged.length)] ^= 16;
            leader.replica.receive(damaged);
            leader.replica.receive(Arrays.copyOf(message, cluster.random.nextInt(message.length)));
        }
        leader.replica.receive(new byte[0]);
        cluster.await(leader.propose());
        assertThat(leader.quorum().term()).isEqualTo(term);
    }

    @Test
    void behindAValidChecksumTheDecoderFailsOnlyAsMalformed() {
        int malformed = 0;
        for (byte[] message : traffic()) {
            for (int round = 0; round < 30; round++) {
                byte[] changed = message.clone();
                int end = changed.length - 4;
                changed[cluster.random.nextInt(end)] = (byte) cluster.random.nextInt();
                ByteBuffer.wrap(changed).putInt(end, StoreInternals.crc(changed, 0, end));
                try {
                    EnvelopeCodec.decode(changed);
                } catch (Decoder.Malformed e) {
                    malformed++;
                }
            }
        }
        assertThat(malformed).isPositive();
    }
}
