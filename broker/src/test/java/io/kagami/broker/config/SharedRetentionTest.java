package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SharedRetentionTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "RECORD_AGE|1000|2000|2000",
                "RECORD_AGE|1000|-1|-1",
                "LOG_SIZE|-1|9223372036854775806|-1",
                "TOMBSTONES|0|1|1",
                "CLEANUP_POLICY|compact,delete|compact|compact",
                "CLEANUP_POLICY|delete|compact|''",
                "CLEANUP_POLICY|''|delete|''"
            })
    void theSaferValueDeletesOnlyWhatBothDo(SharedRetention setting, String first, String second, String safer) {
        assertThat(setting.safer(first, second)).isEqualTo(safer);
        assertThat(setting.safer(second, first)).isEqualTo(safer);
    }
}
