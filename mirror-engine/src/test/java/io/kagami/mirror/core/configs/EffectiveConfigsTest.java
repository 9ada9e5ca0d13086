package io.kagami.mirror.core.configs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Configs are written as {@code key=value} pairs separated by spaces; {@code ~} abbreviates {@code message.timestamp.}. */
class EffectiveConfigsTest {
    private static final Map<String, String> DEFAULTS = configs(
            "retention.ms=100 cleanup.policy=delete compression.type=producer ~before.max.ms=MAX ~after.max.ms=3600000");

    private static Map<String, String> configs(String text) {
        return Arrays.stream(text.replace("~", "message.timestamp.")
                        .replace("MAX", Long.toString(Long.MAX_VALUE))
                        .split(" ", -1))
                .filter(pair -> !pair.isEmpty())
                .map(pair -> pair.split("=", 2))
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1]));
    }

    private static DestinationConfigs destination(String overrides, String excluded) {
        return new DestinationConfigs(
                configs(overrides),
                DEFAULTS::get,
                excluded::equals,
                (key, value) -> value.equals("bad") ? "invalid" : null);
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms=100, false, ''",
        "retention.ms=100, true, retention.ms=100",
        "delete.retention.ms=5 max.message.bytes=9, false, delete.retention.ms=5 max.message.bytes=9",
        "segment.bytes=5 compression.type=lz4 vendor.key=1, false, ''",
        "mirror.log.start.held=true, true, ''",
        "~difference.max.ms=MAX, false, ~after.max.ms=MAX",
        "~difference.max.ms=5, true, ~before.max.ms=5 ~after.max.ms=5",
        "~difference.max.ms=5 ~before.max.ms=MAX ~after.max.ms=7, false, ~before.max.ms=5 ~after.max.ms=7",
    })
    void sourceValuesBecomeOverrides(String described, boolean overridden, String expected) {
        Map<String, String> values = configs(described);
        assertThat(EffectiveConfigs.of(values, overridden ? values.keySet() : Set.of())
                        .overridesFor(DEFAULTS::get))
                .isEqualTo(configs(expected));
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms=100 segment.bytes=5, true, ''",
        "compression.type=lz4, true, 'CONFIG_DIFFERS {config=compression.type, destination=producer, source=lz4}'",
        "retention.ms=200, false, 'CONFIG_DIFFERS {config=retention.ms, destination=100, source=200}'",
        "retention.ms=bad, false, 'CONFIG_REFUSED {config=retention.ms, reason=invalid, source=bad}'",
        "retention.ms=5, true, 'CONFIG_NOT_APPLIED {change=retention.ms would change from 100 to 5 and may delete destination records, config=retention.ms}'",
    })
    void differencesAreNamedAndUnappliedRetentionSuspendsCleaning(String inherited, boolean mayClean, String expected) {
        EffectiveConfigs source = EffectiveConfigs.of(configs(inherited), Set.of());
        DestinationConfigs topic = destination("", "");
        assertThat(topic.differences(source, false, StatusCode.CONFIG_NOT_APPLIED::about))
                .map(each -> each.notice().code() + " " + each.notice().values())
                .isEqualTo(expected.isEmpty() ? List.of() : List.of(expected));
        assertThat(RetentionRules.mayClean(topic, source)).isEqualTo(mayClean);
    }

    @ParameterizedTest
    @CsvSource({
        "'', retention.ms, false, 'cleanup.policy,retention.bytes'",
        "retention.ms=5, '', false, 'cleanup.policy,retention.bytes'",
        "retention.ms=5, retention.ms, true, 'cleanup.policy,retention.bytes'",
        "retention.bytes=5, retention.bytes, true, 'cleanup.policy,retention.ms'",
        "cleanup.policy=compact, cleanup.policy, true, 'retention.bytes,retention.ms'",
        "cleanup.policy=delete, cleanup.policy, false, 'retention.bytes,retention.ms'",
    })
    void ownRetentionIsExcludedAndSetAndGetsNoPlaceholder(
            String overrides, String excluded, boolean own, String placeholders) {
        DestinationConfigs topic = destination(overrides, excluded);
        assertThat(RetentionRules.hasOwnRetention(topic)).isEqualTo(own);
        assertThat(RetentionRules.placeholders(topic)).containsEntry(RetentionRules.PLACEHOLDERS, placeholders);
    }

    @ParameterizedTest
    @CsvSource({
        "'', false",
        "mirror.unclean.leader.election.enable=TRUE, true",
        "mirror.support.unclean.leader.election=true, true",
        "mirror.support.unclean.leader.election=true mirror.unclean.leader.election.enable=false, false",
    })
    void kafkasNameTakesPrecedenceOverTheAlias(String overrides, boolean expected) {
        assertThat(ConfigRules.followsUncleanElection(configs(overrides))).isEqualTo(expected);
    }
}
