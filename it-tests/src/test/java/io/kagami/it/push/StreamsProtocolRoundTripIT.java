package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import io.kagami.protocol.PrivateApi;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** An exactly-once application with group.protocol=streams moves to Kagami and back. Only its address changes, and it keeps no local state. */
@FullTier
class StreamsProtocolRoundTripIT {
    private static final String GROUP = "totals";
    private static final int SALES = 50;
    private static final String STANDBYS = "streams.num.standby.replicas";
    private static final ConfigResource GROUP_CONFIGS = new ConfigResource(ConfigResource.Type.GROUP, GROUP);
    private static final List<String> COMPARED = List.of("sales", "totals", "totals-total-changelog");
    private static final List<String> TOPICS = Stream.concat(COMPARED.stream(), Stream.of("totals-by-shop-repartition"))
            .toList();

    private final Map<String, Long> sums = new HashMap<>();
    private int runs;

    @Test
    void failoverAndHandoverKeepItsStateAndOffsets() {
        try (SourceKafka kafka = SourceKafka.start("streams-protocol", SourceKafka.Spec.of(Sources.NEWEST));
                KagamiProcess kagami = KagamiProcess.start("streams-protocol", Pushes.KAGAMI_CONFIG);
                Pushes home = new Pushes("home", kagami.bootstrap(), kafka.bootstrap(), TOPICS);
                Admin source = Fill.admin(kafka.bootstrap());
                Admin destination = Fill.admin(kagami.bootstrap())) {
            Fill.create(kafka.bootstrap(), "sales", 2, Map.of());
            Fill.create(kafka.bootstrap(), "totals", 2, Map.of());
            Fill.get(source.incrementalAlterConfigs(Map.of(
                            GROUP_CONFIGS,
                            List.of(new AlterConfigOp(new ConfigEntry(STANDBYS, "1"), AlterConfigOp.OpType.SET))))
                    .all());
            run(kafka.bootstrap(), source);

            home.mirror();
            Eventually.succeeds(Pushes.PATIENCE, () -> {
                assertThat(offsets(destination)).isNotEmpty().isEqualTo(offsets(source));
                assertThat(Fill.get(destination
                                        .describeConfigs(List.of(GROUP_CONFIGS))
                                        .all())
                                .get(GROUP_CONFIGS)
                                .get(STANDBYS)
                                .value())
                        .isEqualTo("1");
            });
            kafka.kill(1);
            home.run(PrivateApi.STOP_MIRROR_TOPICS);
            run(kagami.bootstrap(), destination);

            kafka.resume(1);
            Eventually.succeeds(Pushes.PATIENCE, () -> Eventually.ends(kafka.bootstrap(), TOPICS));
            home.push();
            home.awaitPushed();
            home.handOver(COMPARED);
            run(kafka.bootstrap(), source);

            // The second failover meets the streams group of the first.
            home.assertStandby(COMPARED);
            home.drain();
            run(kagami.bootstrap(), destination);
            assertThat(kagami.alarms()).isEmpty();
        }
    }

    /** Leaves an empty streams group, and exactly one total for each sale so far. */
    private void run(String bootstrap, Admin admin) {
        try (StreamsApp app = StreamsApp.start(bootstrap, "streams-protocol-" + ++runs, "streams");
                var producer = Fill.producer(bootstrap, Map.of())) {
            StreamsApp.sell(producer, SALES, sums);
            app.awaitTotals(sums);
        }
        assertThat(StreamsApp.totals(bootstrap)).hasSize(runs * SALES).doesNotHaveDuplicates();
        Eventually.succeeds(Pushes.PATIENCE, () -> assertThat(
                        Fill.get(admin.describeStreamsGroups(List.of(GROUP)).all())
                                .get(GROUP)
                                .groupState())
                .isEqualTo(GroupState.EMPTY));
    }

    private static Map<TopicPartition, Long> offsets(Admin admin) {
        return Fill.get(admin.listConsumerGroupOffsets(GROUP).partitionsToOffsetAndMetadata()).entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().offset()));
    }
}
