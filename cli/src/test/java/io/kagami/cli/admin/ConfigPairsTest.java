package io.kagami.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigPairsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "[a,b] | a,b",
                "[a-c].*[0-9] | [a-c].*[0-9]",
                "[s[0-9],t] | s[0-9],t",
                "s[0-9]{1,3} | s[0-9]{1,3}",
                "M required password=\"a,[\\\"b\"; | M required password=\"a,[\\\"b\";"
            })
    void aValueStaysWhole(String typed, String value) {
        assertThat(ConfigPairs.parse("k=" + typed + ",next=1")).isEqualTo(Map.of("k", value, "next", "1"));
    }

    @Test
    void anErrorDoesNotQuoteTheRestOfAPassword() {
        assertThatThrownBy(() -> ConfigPairs.parse("ssl.key.password=one,hunter2"))
                .hasMessageContaining("entry 2")
                .hasMessageNotContaining("hunter2");
    }
}
