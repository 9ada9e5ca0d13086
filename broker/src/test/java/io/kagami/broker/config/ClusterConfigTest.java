package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.ReplicationPolicy;
import io.kagami.raft.RaftConfig;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterConfigTest {
    private static final String NODE =
            "controller.listener.names=CONTROLLER; listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093";
    private static final String AUTHORIZER =
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private static final String THREE = "controller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.2:9093,3@[::1]:9094";

    /** Each argument holds lines separated by semicolons; a later line overrides an earlier one. */
    private static BrokerConfig parse(String... settings) {
        return BrokerConfigReader.parse(
                List.of("log.dir=/data", String.join("\n", settings).replace("; ", "\n")), "f");
    }

    @Test
    void oneNodeNeedsNoSetting() {
        BrokerConfig config = parse();
        assertThat(config.cluster())
                .isEqualTo(ClusterConfig.singleNode(config.listeners()))
                .isEqualTo(new ClusterConfig(
                        true,
                        true,
                        Map.of(),
                        List.of(),
                        null,
                        "",
                        "PLAINTEXT",
                        null,
                        1000,
                        6000,
                        30_000,
                        500,
                        4 << 20,
                        10 << 20,
                        1,
                        true,
                        300_000,
                        3,
                        3,
                        3,
                        ReplicationPolicy.UNSET,
                        false,
                        RaftConfig.Timeouts.DEFAULT));
        assertThat(config.warnings()).isEmpty();
    }

    @Test
    void theTimeoutsOfTheQuorumHaveKafkasKeys() {
        BrokerConfig config = parse(
                "controller.quorum.election.timeout.ms=1000; controller.quorum.election.backoff.max.ms=8000",
                "controller.quorum.fetch.timeout.ms=5000");
        assertThat(config.cluster().quorumTimeouts()).isEqualTo(new RaftConfig.Timeouts(1000, 8000, 5000));
    }

    @Test
    void votersFoundAClusterAndClientsDoNotSeeTheControllerListener() {
        BrokerConfig config = parse(NODE, THREE, "broker.rack=a; auto.leader.rebalance.enable=false");
        assertThat(config.listeners()).hasToString("[PLAINTEXT://127.0.0.1:9092]");
        ClusterConfig cluster = config.cluster();
        assertThat(cluster.voters()).isEqualTo(Map.of(1, "127.0.0.1:9093", 2, "127.0.0.2:9093", 3, "[::1]:9094"));
        assertThat(cluster.bootstrapServers()).isEmpty();
        assertThat(cluster.controllerAddress()).isEqualTo("127.0.0.1:9093");
        assertThat(cluster.rack()).isEqualTo("a");
        assertThat(cluster.leaderRebalanceIntervalMs()).isZero();
        assertThat(cluster.standalone()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "controller.quorum.voters=1@localhost:9093 | []",
                "controller.quorum.bootstrap.servers=localhost:9093 | []",
                "controller.quorum.bootstrap.servers=localhost:9093,127.0.0.2:9093 | [127.0.0.2:9093]",
                "controller.quorum.voters=2@a:1,3@b:1 | [a:1, b:1]",
                "controller.quorum.voters=2@a:1; process.roles=broker | [a:1]",
                "controller.quorum.voters=2@a:1; controller.quorum.bootstrap.servers=c:1 | [c:1]"
            })
    void aNodeJoinsThroughTheAddressesOfOthers(String settings, String bootstrapServers) {
        ClusterConfig cluster = parse(NODE, settings).cluster();
        assertThat(cluster.voters()).isEmpty();
        assertThat(cluster.bootstrapServers()).hasToString(bootstrapServers);
    }

    @Test
    void kafkasStockFileIsOneNodeWithAControllerListenerOnLoopback() {
        ClusterConfig cluster = parse(
                        NODE,
                        "controller.quorum.bootstrap.servers=localhost:9093; listeners=PLAINTEXT://:9092,CONTROLLER://:9093",
                        "advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093")
                .cluster();
        assertThat(cluster.standalone()).isTrue();
        assertThat(cluster.controllerListener()).hasToString("CONTROLLER://127.0.0.1:9093");
        assertThat(cluster.controllerAddress()).isEqualTo("localhost:9093");
    }

    @Test
    void aDedicatedControllerHasNoClientListener() {
        BrokerConfig config = parse(NODE, THREE, "process.roles=controller; listeners=CONTROLLER://127.0.0.1:9093");
        assertThat(config.listeners()).isEmpty();
        assertThat(config.cluster().broker()).isFalse();
        assertThat(config.cluster().interBrokerListener()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://:2; advertised.listeners=CONTROLLER://n1:2 | allow.plaintext=true",
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://192.0.2.1:2; listener.security.protocol.map=CONTROLLER:SSL | requires no client certificate",
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://192.0.2.1:2; listener.security.protocol.map=CONTROLLER:SSL; "
                        + AUTHORIZER + " | listener.name.controller.ssl.client.auth=required",
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://192.0.2.1:2; listener.security.protocol.map=CONTROLLER:SSL; "
                        + AUTHORIZER + "; ssl.client.auth=requested | allow.plaintext=true",
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:1 | two listeners use",
                "listeners=SSL://127.0.0.1:1,CONTROLLER://127.0.0.1:2 | no known security protocol",
                "listener.security.protocol.map=CONTROLLER:SASL_SSL; sasl.enabled.mechanisms=SCRAM-SHA-256 | cannot use SCRAM",
                "listener.security.protocol.map=CONTROLLER:SASL_SSL; sasl.mechanism.controller.protocol=PLAIN | must be among"
            })
    void anUnusableControllerListenerStopsOnlyANodeThatNeedsIt(String settings, String reason) {
        BrokerConfig alone = parse(NODE, settings);
        assertThat(alone.cluster().controllerListener()).isNull();
        assertThat(alone.cluster().controllerAddress()).isEmpty();
        assertThat(alone.warnings()).anyMatch(warning -> warning.contains(reason) && warning.contains("not opened"));
        assertThatThrownBy(() -> parse(NODE, settings, "controller.quorum.bootstrap.servers=other:7"))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "controller.quorum.voters=a:1 | is not id@host:port",
                "controller.quorum.voters=1@a:0 | is not id@host:port",
                "controller.quorum.voters=1@a:1,1@b:1 | node 1 twice",
                "controller.quorum.voters=1@a:1,2@a:1 | address a:1 twice",
                "controller.quorum.bootstrap.servers=a | is not host:port",
                "controller.quorum.voters=1@a:1; controller.quorum.bootstrap.servers=b:1 | Remove one of the two",
                "node.id=2 | controller listener of this node",
                "process.roles=broker | lacks controller",
                "process.roles=broker; controller.quorum.voters= | must join a cluster",
                "process.roles=controller | serves no clients",
                "listeners=CONTROLLER://127.0.0.1:9093 | not a controller listener",
                "listeners=PLAINTEXT://127.0.0.1:9092 | needs a controller listener",
                "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0 | fixed port",
                "inter.broker.listener.name=CONTROLLER | must name one of the broker's listeners",
                "security.inter.broker.protocol=SSL | must name one of the broker's listeners",
                "security.inter.broker.protocol=PLAINTEXT; inter.broker.listener.name=PLAINTEXT | together with",
                "broker.heartbeat.interval.ms=6000 | must be below",
                "replica.lag.time.max.ms=499 | must not exceed"
            })
    void contradictionsAreRefused(String settings, String reason) {
        assertThatThrownBy(() -> parse(NODE, THREE, settings))
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource({"allow.plaintext=true", "ssl.client.auth=required", "listener.name.controller.ssl.client.auth=required"
    })
    void anSslControllerListenerOpensWithClientCertificatesOrConsent(String remedy) {
        BrokerConfig config = parse(
                NODE,
                "listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://192.0.2.1:2; listener.security.protocol.map=CONTROLLER:SSL",
                AUTHORIZER,
                remedy);
        assertThat(config.cluster().controllerAddress()).isEqualTo("192.0.2.1:2");
    }

    @Test
    void dynamicConfigsKeepTheMembership() {
        BrokerConfig file = parse(NODE, THREE, "advertised.listeners=CONTROLLER://127.0.0.1:9093");
        ClusterConfig changed = BrokerConfigReader.withDynamic(
                        file, Map.of("num.replica.fetchers", "2", "min.insync.replicas", "2"))
                .cluster();
        assertThat(changed.voters()).isEqualTo(file.cluster().voters());
        assertThat(changed.fetchers()).isEqualTo(2);
        assertThat(changed.minIsr()).isEqualTo(2);
    }
}
