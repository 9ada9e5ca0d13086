package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord;
import io.kagami.broker.metadata.core.Refusal;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.server.DynamicBrokerConfig;
import io.kagami.protocol.status.FrozenMark;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerConfigsTest {
    private record Context(
            Map<String, String> topicDefaults, Map<String, BrokerSetting> brokerConfigs, DynamicConfigValidator changes)
            implements ConfigContext {}

    /** Of node 1, in a cluster that can only be read. */
    private static BrokerConfigs configs(int nodes) {
        return configs(nodes, Map.of());
    }

    private static BrokerConfigs configs(int nodes, Map<String, String> clusterWide) {
        ClusterState state = ClusterState.EMPTY;
        for (int id = 1; id <= nodes; id++) {
            Registration node =
                    new Registration(id, new Uuid(1, id), true, Map.of(), null, 1, false, Registration.VERSION);
            state = state.apply(id, new BrokerRegistered(node, -1)).state();
        }
        state = state.apply(nodes + 1, new ConfigRecord.BrokerConfigChanged("", clusterWide))
                .state();
        Map<String, Object> getters = Map.of("image", state, "nodeId", 1);
        Cluster cluster = (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (proxy, method, arguments) -> getters.get(method.getName()));
        BrokerConfig file = BrokerConfigReader.parse(List.of("log.dirs=/data"), "f");
        return new BrokerConfigs(cluster, new Context(Map.of(), file.shown(), new DynamicBrokerConfig(file)));
    }

    @ParameterizedTest
    @CsvSource({
        "2, 1, min.insync.replicas, 2, true",
        "2, 1, unclean.leader.election.enable, true, true",
        "2, 1, min.insync.replicas, , false",
        "2, '', min.insync.replicas, 2, false",
        "1, 1, min.insync.replicas, 2, false"
    })
    void electionSettingsCannotDifferBetweenBrokers(
            int nodes, String broker, String key, String value, boolean refused) {
        ConfigEdits.Changes change = (keys, now, changes) -> {
            changes.put(key, value);
            return Optional.empty();
        };
        Refusal refusal = configs(nodes).alter(broker, change, true, false).join();
        assertThat(refusal != null).as("%s", refusal).isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource({
        "true, 2, 5000, NONE",
        "true, 2, soon, INVALID_REQUEST",
        "true, 3, 5000, BROKER_ID_NOT_REGISTERED",
        "true, 02, 5000, BROKER_ID_NOT_REGISTERED",
        "false, 2, 5000, INVALID_REQUEST"
    })
    void onlyAControllerChangesTheConfigsOfAnotherNode(
            boolean asController, String broker, String value, Errors error) {
        ConfigEdits.Changes change = (keys, now, changes) -> {
            changes.put("log.retention.ms", value);
            return Optional.empty();
        };
        Refusal refusal = configs(2).alter(broker, change, true, asController).join();
        assertThat(refusal == null ? Errors.NONE : Errors.forCode(refusal.errorCode()))
                .isEqualTo(error);
    }

    @ParameterizedTest
    @CsvSource({"''", "1"})
    void clientsCannotFreezeACluster(String broker) {
        ConfigEdits.Changes change = (keys, now, changes) -> {
            changes.put(FrozenMark.KEY, "1");
            return Optional.empty();
        };
        assertThat(configs(1).alter(broker, change, true, false).join().errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
    }

    @Test
    void aToolThatReplacesAllConfigsDoesNotSeeTheFreeze() {
        BrokerConfigs frozen = configs(1, Map.of(FrozenMark.KEY, "7"));
        assertThat(frozen.describe("", null, false, false).configs()).isEmpty();
        assertThat(frozen.describe("", Set.of(FrozenMark.KEY), false, false).configs())
                .singleElement()
                .matches(config -> config.value().equals("7"));
        ConfigEdits.Changes replacement = (keys, now, changes) -> {
            assertThat(now).isEmpty();
            return Optional.empty();
        };
        assertThat(frozen.alter("", replacement, true, false).join()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "3, 3"})
    void aSingleNodeReportsOneReplicaOfTheOffsetsTopic(int nodes, String factor) {
        assertThat(configs(nodes)
                        .describe("1", Set.of("offsets.topic.replication.factor"), false, false)
                        .configs())
                .singleElement()
                .matches(config -> config.value().equals(factor));
    }
}
