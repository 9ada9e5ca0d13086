package io.kagami.broker.server;

import static io.kagami.broker.Fakes.fake;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.ApiTable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ApisTest {
    @Test
    void everyApiOfTheTableNeedsExactlyOneHandler() {
        Handler handler = fake(Handler.class, Map.of());
        Map<Short, Handler> all = new HashMap<>();
        ApiTable.SUPPORTED.forEach(api -> all.put(api.key(), handler));
        Map<Short, Handler> one = Map.of(ApiKeys.PRODUCE.id, handler);

        assertThat(Apis.of(List.of(all))).isNotNull();
        assertThat(List.of(List.of(one), List.of(all, one), List.of(all, Map.of(Short.MAX_VALUE, handler))))
                .allSatisfy(families ->
                        assertThatThrownBy(() -> Apis.of(families)).isInstanceOf(IllegalStateException.class));
    }
}
