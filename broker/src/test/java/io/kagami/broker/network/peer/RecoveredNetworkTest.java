package io.kagami.broker.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.network.peer.NodeProbe.Outcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FetchRequestData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the network between nodes contributes to a recovery. */
class RecoveredNetworkTest {
    private static final String SASL = """
            listener.security.protocol.map=BROKER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
            sasl.enabled.mechanisms=PLAIN
            sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
            username="node" password="%s" user_node="right";""";

    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource({"0, 20, false", "20, 0, false", "20, 120, false", "20, 20, true"})
    void brokersReplicateOnlyIfTheirLastRecoveryIsTheSame(long ofFollower, long ofLeader, boolean served)
            throws IOException {
        try (TestNode follower = new TestNode(dir, 1);
                TestNode leader = new TestNode(dir, 2)) {
            follower.network.recoveredAt(ofFollower);
            leader.network.recoveredAt(ofLeader);
            follower.register(2, leader.brokerPort);

            CompletableFuture<?> fetch =
                    follower.network.peers().request(2, new FetchRequestData()).toCompletableFuture();

            assertThat(fetch.handle((response, failure) -> failure == null).join())
                    .isEqualTo(served);
            assertThat(leader.served).hasSize(served ? 1 : 0);
        }
    }

    private Outcome probe(String address, String password) {
        List<String> settings = List.of(
                "node.id=1",
                "log.dirs=" + dir,
                "listeners=BROKER://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
                "controller.listener.names=CONTROLLER",
                SASL.formatted(password));
        return NodeProbe.run(PeerConfig.of(BrokerConfigReader.parse(settings, "server")), "c", List.of(address))
                .get(0)
                .outcome();
    }

    @Test
    void aProbeLogsInAndTellsMembersFromOtherProcesses() throws IOException {
        String address;
        try (TestNode node = new TestNode(dir, 2, SASL.formatted("right"))) {
            address = node.address();
            assertThat(probe(address, "right")).isEqualTo(Outcome.MEMBER);
            assertThat(probe(address, "wrong")).isEqualTo(Outcome.REJECTED);
            node.clusterId.set("other");
            assertThat(probe(address, "right")).isEqualTo(Outcome.FOREIGN);
            node.clusterId.set(null);
            assertThat(probe(address, "right")).isEqualTo(Outcome.FOREIGN);
        }
        assertThat(probe(address, "right")).isEqualTo(Outcome.SILENT);
    }
}
