package io.kagami.mirror.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MirrorConfigTest {
    private static MirrorConfig with(String... pairs) {
        Map<String, String> configs = new HashMap<>();
        configs.put("bootstrap.servers", "a:1,b:65535");
        for (int i = 0; i < pairs.length; i += 2) {
            configs.put(pairs[i], pairs[i + 1]);
        }
        return MirrorConfig.parse(configs);
    }

    @Test
    void theDefaultsAreTheDocumentedOnes() {
        MirrorConfig config = with();
        assertThat(config.bootstrapServers()).containsExactly("a:1", "b:65535");
        assertThat(config.fetch()).isEqualTo(new FetchPlan.Limits(1000, 1, 10_485_760, 1_048_576));
        assertThat(config.fetchBackoffMs()).isEqualTo(1000);
        assertThat(config.requestTimeoutMs()).isEqualTo(30_000);
        assertThat(config.receiveBufferBytes()).isEqualTo(-1);
        assertThat(config.discovery()).isNull();
        assertThat(config.exclude().excludedBy("__consumer_offsets")).isNotNull();
        assertThat(config.exclude().excludedBy("__connect-offsets")).isNull();
        assertThat(config.haltOnRetentionGap()).isFalse();
        assertThat(config.propertiesExclude().includes("min.insync.replicas")).isTrue();
        assertThat(config.propertiesExclude().includes("retention.ms")).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "no.such.key, 1",
        "fetch.max.bytes, many",
        "fetch.max.bytes, 0",
        "fetch.wait.max.ms, -1",
        "request.timeout.ms, 1000",
        "retention.gap.policy, maybe",
        "bad.batch.policy, maybe",
        "priority.topics, a(",
        "salvage, sure",
        "throttle.rate, 0",
        "throttle.rate, fast",
        "topics.include, a(",
        "security.protocol, TLS",
        "bootstrap.servers, a:1 b:2",
        "bootstrap.servers, ::1:9092",
        "bootstrap.servers, []:9092",
        "bootstrap.servers, nowhere",
        "bootstrap.servers, host:0",
        "bootstrap.servers, host:x",
        "bootstrap.servers, ''",
    })
    void aBadKeyOrValueIsRefusedByName(String key, String value) {
        assertThatThrownBy(() -> with(key, value))
                .isInstanceOfSatisfying(
                        Refused.class,
                        refused -> assertThat(refused.errorCode()).isEqualTo(Errors.INVALID_CONFIG.code()))
                .hasMessageContaining(key);
    }

    @Test
    void excludingTheAliasExcludesKafkasNameToo() {
        assertThat(with("topic.properties.exclude", "mirror.support.unclean.leader.election")
                        .propertiesExclude()
                        .includes("mirror.unclean.leader.election.enable"))
                .isTrue();
    }

    @Test
    void anInvalidStoredConfigurationIsReadWithAllItsProblems() {
        MirrorConfig config =
                MirrorConfig.read(Map.of("bootstrap.servers", "a:1 b:2", "salvage", "sure", "topics.exclude", "("));
        assertThat(config.problems()).hasSize(3).anyMatch(problem -> problem.contains("separate with commas"));
        assertThat(config.exclude().excludedBy("__mine"))
                .as("no topic is paused by a substitute")
                .isNull();
    }

    @Test
    void patternsKeepTheirCommasAndMatchEveryGroupName() {
        assertThat(List.of("shard12", "x"))
                .allMatch(with("topics.include", "shard[0-9]{1,3}, [x,y]").discovery()::matches);
        assertThat(with("topic.properties.exclude", "retention.*")
                        .propertiesExclude()
                        .includes("retention.ms"))
                .isTrue();
        assertThat(with().syncs().groups().matches("two\nlines")).isTrue();
    }

    @Test
    void aKeyThatWouldHaveNoEffectIsRefusedAndNotKept() {
        assertThatThrownBy(() -> with("acls.includes", "*")).hasMessageContaining("did you mean acls.include");
    }

    @Test
    void anEmptyValueIsNoneWhereThereIsNoDefault() {
        for (MirrorKey each : MirrorKey.values()) {
            if (each.fallback().isEmpty() && each != MirrorKey.BOOTSTRAP_SERVERS && each != MirrorKey.TOPICS_STARTED) {
                assertThat(with(each.key(), " "))
                        .as(each.key())
                        .usingRecursiveComparison()
                        .isEqualTo(with());
            }
        }
        assertThat(with("throttle.rate", "").bytesPerSecond()).isEqualTo(ByteRate.UNLIMITED);
    }

    @Test
    void whatIsSyncedIsReadAndCheckedWhenTheMirrorIsMade() {
        MirrorConfig.Syncs usual = with().syncs();
        assertThat(usual.groups().matches("any group: at all")).isTrue();
        assertThat(usual.groupsEveryMs()).isZero();
        assertThat(usual.destructiveConfigs()).isFalse();
        MirrorConfig.Syncs own = with(
                        "groups.include", "g.*,h",
                        "groups.exclude", "g-not",
                        "groups.sync.interval.ms", "1000",
                        "config.sync.destructive", "apply")
                .syncs();
        assertThat(List.of("g1", "h").stream().allMatch(own.groups()::matches)).isTrue();
        assertThat(List.of("g-not", "hh", "x").stream().anyMatch(own.groups()::matches))
                .isFalse();
        assertThat(own.groupsEveryMs()).isEqualTo(1000);
        assertThat(own.destructiveConfigs()).isTrue();
        assertThatThrownBy(() -> with("groups.include", "(")).hasMessageContaining("groups.include");
        assertThatThrownBy(() -> with("groups.sync.interval.ms", "10"))
                .hasMessageContaining("between 1000 and 86400000");
        assertThatThrownBy(() -> with("config.sync.destructive", "yes")).hasMessageContaining("hold or apply");
    }

    @Test
    void aBudgetGrantsWhatIsFreeAndWakesWhoWaits() {
        FlightBudget budget = new FlightBudget(100, ByteRate.UNLIMITED);
        budget.join();
        int[] woken = new int[1];
        assertThat(budget.take(10, 60, () -> {})).isEqualTo(50);
        assertThat(budget.take(10, 20, () -> {})).isEqualTo(20);
        budget.settle(0, 500);
        assertThat(budget.take(10, 60, () -> woken[0]++)).isZero();
        budget.give(500);
        assertThat(woken[0]).isEqualTo(1);
        assertThat(budget.take(10, 60, () -> {})).as("what is left").isEqualTo(30);
        budget.give(100);
        assertThat(budget.used()).isZero();
    }

    @Test
    void eachConnectionHasItsShareOfTheBudgetHoweverManyThereAre() {
        FlightBudget budget = new FlightBudget(1000, ByteRate.UNLIMITED);
        for (int i = 0; i < 50; i++) {
            budget.join();
        }
        for (int i = 0; i < 2 * 50; i++) {
            assertThat(budget.take(100, 1000, () -> {})).isEqualTo(10);
        }
        budget.give(1000);
        for (int i = 0; i < 49; i++) {
            budget.leave();
        }
        assertThat(budget.take(100, 1000, () -> {})).isEqualTo(500);
    }
}
