package io.kagami.mirror.core.configs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.status.StatusCode;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigDifferenceTest {
    @ParameterizedTest
    @CsvSource({
        "max.message.bytes, false, false, false", "max.message.bytes, true, false, false",
        "compression.type, false, false, false", "compression.type, false, true, true",
        "remote.storage.enable, true, false, true", "vendor.feature, true, false, true"
    })
    void onlyAnExclusionOrAMissingFeatureExplainsADifference(
            String key, boolean refused, boolean excluded, boolean expected) {
        DestinationConfigs topic = new DestinationConfigs(
                Map.of(), any -> null, any -> excluded, (name, value) -> refused ? "invalid" : null);
        EffectiveConfigs source = EffectiveConfigs.of(Map.of(key, "1"), refused ? Set.of(key) : Set.of());
        assertThat(topic.differences(source, false, StatusCode.CONFIG_NOT_APPLIED::about))
                .map(each -> each.isExpected(Set.of("max.message.bytes", "compression.type", Offloading.ENABLE)))
                .containsExactly(expected);
    }
}
