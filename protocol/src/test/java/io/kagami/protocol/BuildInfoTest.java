package io.kagami.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildInfoTest {
    @ParameterizedTest
    @CsvSource({
        "$Format:%H$, 0123456789abcdef, 01234567",
        "$Format:%H$, 0123456, 0123456",
        "fedcba9876543210, ${git.commit.id}, fedcba98",
        "fedcba9876543210, 0123456789abcdef, fedcba98",
        "$Format:%H$, ${git.commit.id}, unknown",
        "$Format:%H$, '', unknown"
    })
    void theCommitIsThatOfTheArchiveOrElseOfTheCheckout(String archive, String checkout, String expected) {
        Properties properties = new Properties();
        properties.setProperty("version", "1.2.3");
        properties.setProperty("archive.commit", archive);
        properties.setProperty("checkout.commit", checkout);

        assertThat(BuildInfo.of(properties).commit()).isEqualTo(expected);
    }
}
