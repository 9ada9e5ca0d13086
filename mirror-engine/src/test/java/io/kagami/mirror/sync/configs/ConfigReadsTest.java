package io.kagami.mirror.sync.configs;

import static io.kagami.mirror.Ports.port;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.ports.LocalConfigs;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which topics a node that is not the coordinator compares with the source's, and so may clean. */
class ConfigReadsTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> compared = new ArrayList<>();
    private ConfigSync sync;

    @BeforeEach
    void recordComparisons() {
        LocalConfigs usual = fixture.mirror.cluster().configs();
        Map<String, Function<Object[], Object>> methods = new HashMap<>();
        methods.put("overrides", arguments -> usual.overrides((String) arguments[0]));
        methods.put("defaultValue", arguments -> usual.defaultValue((String) arguments[0]));
        methods.put("problem", any -> null);
        methods.put("allowCleaning", arguments -> compared.add((String) arguments[0]));
        fixture.cluster.put("configs", any -> port(LocalConfigs.class, methods));
        sync = new ConfigSync(fixture.mirror, fixture.source, fixture.leaders);
    }

    private void rounds(int count) {
        for (int i = 0; i < count; i++) {
            fixture.result(sync.timer().now());
        }
    }

    @Test
    void aTopicWithAReplicaOnTheNodeIsReadInEveryRound() {
        rounds(20);
        assertThat(compared).hasSize(20);
    }

    @Test
    void anotherTopicIsReadInEveryTenthRound() {
        fixture.hostsReplicas = false;
        rounds(20);
        assertThat(compared).hasSize(2);
        rounds(1);
        assertThat(compared).hasSize(3);
    }

    @Test
    void itIsReadAtOnceWhenItsCopyChangesOrAReplicaArrives() {
        fixture.hostsReplicas = false;
        rounds(2);
        fixture.overrides.put("max.message.bytes", "5000");
        rounds(2);
        assertThat(compared).hasSize(2);
        fixture.hostsReplicas = true;
        rounds(2);
        assertThat(compared).hasSize(4);
    }

    @Test
    void anEarlyRoundCountsAsAComparisonOnlyForTheTopicsThatItReads() {
        for (int i = 0; i < 30; i++) {
            fixture.addTopic("t" + i, 1);
        }
        rounds(1);
        compared.clear();
        fixture.addTopic("new", 1);
        sync.soon();
        fixture.loop.run(6_000);
        assertThat(compared).containsExactly("new");
    }
}
