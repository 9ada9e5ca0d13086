package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopRequestTest {
    @ParameterizedTest
    @CsvSource({"pay*, true", "pay-??, true", "pay.*, false", "absent*, false", "pay-eu, false"})
    void anExcludeThatOnlyWorksAsAGlobIsRefused(String exclude, boolean refused) {
        StopRequest request = new StopRequest(List.of("all"), List.of(exclude), Set.of(), 0);
        assertThat(request.globError(List.of("orders", "pay-eu", "pay.eu")).isPresent())
                .isEqualTo(refused);
    }
}
