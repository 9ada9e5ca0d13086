package io.kagami.broker.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DynamicBrokerConfigTest {
    private static final String RETENTION = "log.retention.ms";

    private final DynamicBrokerConfig live = new DynamicBrokerConfig(BrokerConfigReader.parse(
            List.of("log.dirs=/data", "log.retention.hours=1", "log.cleaner.threads=2", "num.network.threads=40"),
            "test"));

    private ClusterState state = ClusterState.EMPTY;

    private void change(String broker, Map<String, String> changes) {
        state = state.apply(state.index() + 1, new BrokerConfigChanged(broker, changes))
                .state();
        live.adopt(state);
    }

    private String retention() {
        return live.now().topicDefaults().get("retention.ms");
    }

    @Test
    void theReplicationThrottlesArePerBrokerAndUnlimitedWhenUnset() {
        change("1", Map.of("leader.replication.throttled.rate", "5"));
        change("2", Map.of("follower.replication.throttled.rate", "6"));
        assertThat(live.leaderBytesPerSecond()).isEqualTo(5);
        assertThat(live.followerBytesPerSecond()).isEqualTo(Long.MAX_VALUE);
        change(ClusterImage.ALL_BROKERS, Map.of("follower.replication.throttled.rate", "7"));
        assertThat(live.followerBytesPerSecond()).isEqualTo(7);
    }

    @ParameterizedTest
    @CsvSource({
        "sasl.kerberos.min.time.before.relogin, 58000, true",
        "sasl.login.refresh.buffer.seconds, 60, true",
        "sasl.kerberos.min.time.before.relogin, soon, false",
        "sasl.enabled.mechanisms, PLAIN, false",
        "ssl.secure.random.implementation, SHA1PRNG, false"
    })
    void aSecuredBrokerAcceptsOnlyTheSecurityConfigsThatSecureNothing(String key, String value, boolean accepted) {
        DynamicBrokerConfig secured = new DynamicBrokerConfig(BrokerConfigReader.parse(
                List.of(
                        "log.dirs=/data",
                        "listeners=SASL_PLAINTEXT://127.0.0.1:9092",
                        "sasl.enabled.mechanisms=SCRAM-SHA-512"),
                "test"));
        Map<String, String> wanted = Map.of(key, value);
        assertThat(secured.problem(wanted, wanted).isEmpty()).isEqualTo(accepted);
    }

    @Test
    void theOwnSettingHidesThatOfAllBrokersAndThatTheFile() {
        List<String> seen = new ArrayList<>();
        live.follow(now -> seen.add(now.topicDefaults().get("retention.ms")));
        change(ClusterImage.ALL_BROKERS, Map.of(RETENTION, "8"));
        change("1", Map.of(RETENTION, " 7 "));
        change("2", Map.of(RETENTION, "6"));
        change("1", java.util.Collections.singletonMap(RETENTION, null));
        change(ClusterImage.ALL_BROKERS, java.util.Collections.singletonMap(RETENTION, null));
        assertThat(seen).containsExactly("3600000", "8", "7", "8", "3600000");
    }

    @Test
    void whatDoesNotFitTheFileAnyMoreIsNotUsed() {
        change("1", Map.of(RETENTION, "8"));
        change("1", Map.of("log.cleaner.min.compaction.lag.ms", "5", "log.cleaner.max.compaction.lag.ms", "4"));
        assertThat(retention()).isEqualTo("8");
        assertThat(live.now().topicDefaults()).doesNotContainKey("min.compaction.lag.ms");
    }

    @Test
    void aChangeThatKeepsEverybodyOutCanBeIgnoredByTheFile() {
        DynamicBrokerConfig rescued = new DynamicBrokerConfig(BrokerConfigReader.parse(
                List.of("log.dirs=/data", "config.changes.ignored=max.connections, log.retention.ms"), "test"));
        change("1", Map.of("max.connections", "1"));
        change(ClusterImage.ALL_BROKERS, Map.of("log.cleaner.threads", "2"));
        rescued.adopt(state);
        assertThat(live.now().connections().max()).isEqualTo(1);
        assertThat(rescued.now().connections().max()).isEqualTo(10_000);
        assertThat(rescued.now().cleaning().threads()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"'', true", "1, true", "2, false"})
    void aKeyIsSetByTheFileOrByADynamicConfigOfThisBroker(String broker, boolean set) {
        String fetchers = "mirror.num.replica.fetchers";
        assertThat(live.isSet("log.cleaner.threads")).isTrue();
        assertThat(live.isSet(fetchers)).isFalse();
        change(broker, Map.of(fetchers, "1"));
        assertThat(live.isSet(fetchers)).isEqualTo(set);
        change(broker, java.util.Collections.singletonMap(fetchers, null));
        assertThat(live.isSet(fetchers)).isFalse();
    }

    @Test
    void aStoredLimitForOneListenerBlocksNoOtherChange() {
        String key = "listener.name.plaintext.max.connections";
        Map<String, String> stored = Map.of(key, "5", RETENTION, "8");
        change("1", stored);
        assertThat(retention()).isEqualTo("8");
        assertThat(live.problem(stored, stored)).isEmpty();
        assertThat(live.newValueProblem(key)).isPresent();
    }

    @Test
    void whatTheFileAloneSaysIsNotChanged() {
        change("1", Map.of("num.partitions", "9", "nonsense", "9"));
        assertThat(live.now().numPartitions()).isEqualTo(1);
    }

    @ParameterizedTest(name = "{0}={1}")
    @CsvSource(
            delimiter = '|',
            nullValues = "-",
            value = {
                "message.max.bytes | 2000 | -",
                "message.max.bytes | x | Invalid value x for configuration message.max.bytes: Not a number of type INT",
                "message.max.bytes | -1 | Invalid value -1 for configuration message.max.bytes: Value must be at least 0",
                "message.max.bytes | 200000000 | -",
                "log.cleanup.policy | burn | Invalid value burn for configuration log.cleanup.policy: String must be one of:"
                        + " compact, delete",
                "log.retention.ms | -1 | -",
                "log.retention.ms | 0 | dynamic broker config: log.retention.ms: must be -1 for no limit, or at least 1, not 0",
                "log.local.retention.ms | x | Invalid value x for configuration log.local.retention.ms: Not a number of type"
                        + " LONG",
                "log.cleaner.threads | 1 | -",
                "log.cleaner.threads | 4 | -",
                "log.cleaner.threads | 5 | log.cleaner.threads can at most double or halve per update: the current value is 2, the requested value is 5",
                "log.cleaner.threads | 0 | Invalid value 0 for configuration log.cleaner.threads: Value must be at least 1",
                "num.network.threads | 20 | -",
                "num.network.threads | 19 | num.network.threads can at most double or halve per update: the current value is 40, the requested value is 19",
                "num.network.threads | 80 | -",
                "num.network.threads | x | Invalid value x for configuration num.network.threads: Not a number of type INT",
                "max.connections | 2147483647 | -",
                "max.connections.per.ip | 0 | dynamic broker config: max.connections.per.ip: 0 rejects all connections; raise it or set max.connections.per.ip.overrides",
                "max.connections.per.ip.overrides | 127.0.0.1:3,::1:4 | -",
                "max.connections.per.ip.overrides | 127.0.0.1 | dynamic broker config: max.connections.per.ip.overrides:"
                        + " \"127.0.0.1\" is not host:count",
                "num.io.threads | 9 | -",
                "num.io.threads | abc | Invalid value abc for configuration num.io.threads: Not a number of type INT",
                "num.io.threads | 0 | Invalid value 0 for configuration num.io.threads: Value must be at least 1",
                "ssl.client.auth | abc | Invalid value abc for configuration ssl.client.auth: String must be one of: required, requested, none",
                "metric.reporters | a,a | Configuration 'metric.reporters' values must not be duplicated.",
                "leader.replication.throttled.rate | 5 | -",
                "leader.replication.throttled.rate | -5 | Invalid value -5 for configuration"
                        + " leader.replication.throttled.rate: Value must be at least 0",
                "nonsense | x | -"
            })
    void aSettingIsJudgedAsKafkaDoes(String key, String value, String problem) {
        Map<String, String> wanted = Map.of(key, value);
        assertThat(live.problem(wanted, wanted).orElse(null)).isEqualTo(problem);
    }

    @Test
    void networkThreadsThatAreDoubledAgainAndAgainHaveAnEndThatASentenceNames() {
        change("1", Map.of("num.network.threads", "80"));
        Map<String, String> wanted = Map.of("num.network.threads", "81");
        assertThat(live.problem(wanted, wanted))
                .hasValueSatisfying(problem -> assertThat(problem).contains("at most 80 without a restart"));
    }

    @Test
    void settingsOfThisBrokerAndOfAllAreJudgedTogether() {
        Map<String, String> wanted = Map.of("log.cleaner.min.compaction.lag.ms", "5");
        assertThat(live.problem(wanted, wanted)).isEmpty();
        assertThat(live.problem(
                        wanted,
                        Map.of("log.cleaner.min.compaction.lag.ms", "5", "log.cleaner.max.compaction.lag.ms", "4")))
                .hasValueSatisfying(
                        problem -> assertThat(problem).contains("must not exceed log.cleaner.max.compaction.lag.ms"));
    }
}
