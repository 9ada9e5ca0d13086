package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.client.admin.ClientQuota;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QuotasPortTest {
    @ParameterizedTest
    @CsvSource({
        "user, producer_byte_rate, 1, true",
        "user client-id, producer_byte_rate, 1, true",
        "user ip, producer_byte_rate, 1, false",
        "user, producer_byte_rate, 0, false",
        "user, controller_mutation_rate, 0.5, true",
        "ip, connection_creation_rate, 1, true",
        "ip, producer_byte_rate, 1, false",
        "user, connection_creation_rate, 1, false"
    })
    void aQuotaIsCopiedOnlyIfItMeansTheSameHere(String types, String key, double value, boolean enforced) {
        Map<String, String> entity = Stream.of(types.split(" ")).collect(Collectors.toMap(type -> type, type -> "::1"));

        assertThat(new QuotasPort(null).canEnforce(new ClientQuota(entity, key), value))
                .isEqualTo(enforced);
    }
}
