package io.kagami.it.storage;

import static io.kagami.it.support.Fill.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Reading;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Adopts the directories of a Kagami cluster in which node 1 is the only voter. */
@FullTier
class AdoptClusterIT {
    private static final String TOPIC = "orders";

    @AutoClose
    private final KagamiCluster cluster = KagamiCluster.stopped(
            "adopted-cluster", 1, Map.of("offsets.topic.num.partitions", "1", "min.insync.replicas", "1"));

    @AutoClose
    private final KagamiProcess adopter = KagamiProcess.stopped("adopts-cluster", Map.of());

    @BeforeEach
    void start() {
        cluster.join(2, KagamiCluster.BROKER);
        cluster.join(3, KagamiCluster.BROKER);
        cluster.start();
        cluster.awaitBrokers();
        Fill.create(cluster.bootstrap(), List.of(new NewTopic(TOPIC, Map.of(0, List.of(1, 2)))));
        Fill.one(cluster.bootstrap(), TOPIC);
    }

    @Test
    void keepsOffsetsOfATopicThatGetsAHigherMetadataIndex() {
        var offsets = Map.of(new TopicPartition(TOPIC, 0), new OffsetAndMetadata(1));
        get(cluster.admin().alterConsumerGroupOffsets("readers", offsets).all());
        Fill.create(
                cluster.bootstrap(),
                IntStream.range(0, 100)
                        .mapToObj(i -> new NewTopic("later-" + i, Map.of(0, List.of(1))))
                        .toList());
        cluster.awaitInSync();
        stop(3, 2, 1);

        adopt(1).ok();

        adopter.start();
        try (Admin admin = Fill.admin(adopter.bootstrap())) {
            assertThat(get(admin.listConsumerGroupOffsets("readers").partitionsToOffsetAndMetadata()))
                    .isEqualTo(offsets);
        }
    }

    @Test
    void takesOnlyAReplicaThatWasInSync() {
        stop(2);
        Eventually.succeeds(KagamiCluster.SOON, () -> assertThat(
                        KagamiCluster.ids(cluster.partitions(TOPIC).get(0).isr()))
                .containsExactly(1));
        Fill.one(cluster.node(1).bootstrap(), TOPIC);
        List<String> records = Reading.all(cluster.node(1).bootstrap(), TOPIC, "read_uncommitted");
        stop(3, 1);

        adopt(2).ok();
        assertThat(adopter.data().resolve(TOPIC + "-0")).doesNotExist();
        adopt(2, 1).ok();

        adopter.start();
        assertThat(Reading.all(adopter.bootstrap(), TOPIC, "read_uncommitted")).isEqualTo(records);
    }

    private void stop(int... ids) {
        IntStream.of(ids).forEach(id -> cluster.node(id).sigterm());
    }

    private Cli.Result adopt(int... ids) {
        List<String> arguments = new ArrayList<>(List.of("storage", "adopt"));
        IntStream.of(ids).forEach(id -> arguments.add(cluster.node(id).data().toString()));
        arguments.addAll(List.of("--metadata", cluster.metadataDirectory(1).toString()));
        arguments.addAll(List.of("--config", adopter.configFile().toString(), "--yes"));
        return Cli.kagami(arguments.toArray(String[]::new));
    }
}
