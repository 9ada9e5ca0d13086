package io.kagami.mirror.core.configs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.configs.ConfigRules.Action;
import io.kagami.mirror.core.configs.ConfigRules.Change;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigRulesTest {
    private static final Map<String, String> DEFAULTS =
            Map.of("retention.ms", "1000", "retention.bytes", "-1", "cleanup.policy", "delete", "segment.bytes", "99");

    private static List<Change> compare(Map<String, String> source, Map<String, String> here, boolean accepted) {
        return ConfigRules.compare(
                source,
                here,
                Set.of("min.insync.replicas")::contains,
                accepted,
                DEFAULTS::get,
                (key, value) -> DEFAULTS.containsKey(key) ? null : "there is no such key");
    }

    @Test
    void whatWasSetChangedOrRemovedThereIsSetChangedOrRemovedHereKeyByKey() {
        List<Change> changes = compare(
                Map.of("segment.bytes", "5", "min.insync.replicas", "2", "foreign.key", "x", "retention.bytes", "-1"),
                Map.of("segment.bytes", "7", "retention.ms", "10", "min.insync.replicas", "1", "retention.bytes", "-1"),
                false);
        assertThat(changes)
                .containsExactly(
                        new Change("foreign.key", "x", Action.REFUSED, "there is no such key"),
                        new Change("retention.ms", null, Action.APPLY, null),
                        new Change("segment.bytes", "5", Action.APPLY, null));
    }

    /** {@code -}: no override. */
    @ParameterizedTest
    @CsvSource(
            nullValues = "-",
            value = {
                "retention.ms,    -,       500,            HELD",
                "retention.ms,    -,       1000,           APPLY",
                "retention.ms,    -,       -1,             APPLY",
                "retention.ms,    5000,    -,              HELD",
                "retention.ms,    500,     -,              APPLY",
                "retention.ms,    -1,      5000,           HELD",
                "retention.bytes, -,       1,              HELD",
                "retention.bytes, 10,      9,              HELD",
                "retention.bytes, 10,      -,              APPLY",
                "cleanup.policy,  compact, delete,         HELD",
                "cleanup.policy,  compact, 'compact,delete', HELD",
                "cleanup.policy,  compact, -,              HELD",
                "cleanup.policy,  -,       compact,        HELD",
                "cleanup.policy,  -,       'compact, delete', HELD",
                "cleanup.policy,  'compact,delete', delete, APPLY",
                "segment.bytes,   100,     1,              APPLY",
            })
    void whatMayRemoveRecordsIsHeldUntilItIsAccepted(String key, String here, String there, Action expected) {
        Map<String, String> before = here == null ? Map.of() : Map.of(key, here);
        Map<String, String> after = there == null ? Map.of() : Map.of(key, there);
        List<Change> changes = compare(after, before, false);
        assertThat(changes).hasSize(1);
        assertThat(changes.get(0).action()).isEqualTo(expected);
        assertThat(compare(after, before, true)).containsExactly(new Change(key, there, Action.APPLY, null));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "cleanup.policy=compact | retention.ms=1 retention.bytes=1 | ''",
                "cleanup.policy=compact | cleanup.policy=delete retention.ms=-1 | ''",
                "cleanup.policy=compact | cleanup.policy=delete retention.ms=-1 retention.bytes=1 | cleanup.policy retention.bytes",
                "cleanup.policy=compact,delete | cleanup.policy=compact retention.ms=1 | ''",
                "cleanup.policy=delete | cleanup.policy=compact retention.ms=1 | cleanup.policy retention.ms",
                "min.compaction.lag.ms=9 delete.retention.ms=9 | min.compaction.lag.ms=1 delete.retention.ms=1 | ''",
                "cleanup.policy=compact delete.retention.ms=9 | delete.retention.ms=1 | delete.retention.ms",
                "cleanup.policy=compact min.compaction.lag.ms=9 | min.compaction.lag.ms=10 max.compaction.lag.ms=10 | ''",
                "cleanup.policy=compact min.compaction.lag.ms=9 | min.compaction.lag.ms=1 max.compaction.lag.ms=9 | min.compaction.lag.ms",
                "cleanup.policy=compact min.compaction.lag.ms=9 | min.compaction.lag.ms=1 max.compaction.lag.ms=2 | max.compaction.lag.ms min.compaction.lag.ms",
                "cleanup.policy=compact | min.cleanable.dirty.ratio=0 segment.ms=1 | ''",
            })
    void aKeyIsHeldOnlyIfAPolicyUsesIt(String before, String changes, String held) {
        assertThat(ConfigRules.compare(
                                parse(before + " " + changes),
                                parse(before),
                                key -> false,
                                false,
                                DEFAULTS::get,
                                (key, value) -> null)
                        .stream()
                        .filter(change -> change.action() == Action.HELD)
                        .map(Change::key)
                        .collect(Collectors.joining(" ")))
                .isEqualTo(held);
    }

    private static Map<String, String> parse(String configs) {
        return Stream.of(configs.split(" "))
                .map(entry -> entry.split("=", 2))
                .collect(Collectors.toMap(entry -> entry[0], entry -> entry[1], (first, last) -> last));
    }
}
