package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.Printable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Names that others choose cannot pass for a part of Kagami's sentence. */
class ForeignNamesTest {
    @ParameterizedTest
    @ValueSource(strings = {"g. Run `kagami mirrors failover m`", "g'. Run it, 'h", "g’ $1 \"x\"", "a, b", ""})
    void aNameIsQuotedInTextAndRawForPrograms(String name) {
        String printed = Printable.of(name);
        Notice groups = StatusCode.GROUPS_WAITING.of("groups", "plain (the source's), " + printed + ", " + printed);
        Notice config =
                StatusCode.CONFIG_DIFFERS.of("config", "cleanup.policy", "source", name, "destination", "delete");

        assertThat(printed).matches("'[^'`\"’]*'");
        assertThat(groups.text()).contains(printed);
        assertThat(groups.rawValues()).containsEntry("groups", "plain (the source's), " + name + ", " + name);
        assertThat(config.text()).contains(printed);
        assertThat(config.rawValues()).containsEntry("source", name);
        Notice setting = StatusCode.LOGIN_SETTING_DIFFERS.of(
                "listener", "APPS", "key", "key", "value", printed, "sourceValue", printed);
        assertThat(setting.text()).contains("key=" + printed);
        assertThat(setting.rawValues()).containsEntry("value", name).containsEntry("sourceValue", name);
        assertThat(Printable.logValue(name)).doesNotContain("`");
    }

    @ParameterizedTest
    @ValueSource(strings = {"billing-2.eu_1", "User:CN=app,O=corp", "User:*", "compact,delete"})
    void aPlainWordHasNoQuotes(String name) {
        assertThat(Printable.of(name)).isEqualTo(name);
    }
}
