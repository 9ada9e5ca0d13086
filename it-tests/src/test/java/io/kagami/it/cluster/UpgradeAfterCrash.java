package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TransactionalLoad;
import io.kagami.protocol.PrivateApi;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * All three nodes of an earlier release are killed under load, and this build starts on their files. Like {@link RollingUpgrade}, it belongs to no
 * tier: run it with {@code it-tests/upgrade}.
 */
class UpgradeAfterCrash {
    private static final int PARTITIONS = 3;
    private static final int SEND_INTERVAL_MS = 100;
    private static final String MIRROR = "dr";
    private static final String GROUP = "readers";
    private static final String LOCAL = "local";
    private static final String ARCHIVE = "archive";
    private static final String PAYMENTS = "payments";
    private static final String STOPPED = "stopped";
    private static final List<String> MIRRORED = List.of(ARCHIVE, PAYMENTS);

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));

    @AutoClose
    private SourceKafka source;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    @SuppressWarnings("try") // The transactional load only has to run.
    void nothingIsLostOrRepeated() {
        assertThat(previous.resolve("bin/kagami"))
                .as("the earlier release; run it-tests/upgrade DISTRIBUTION")
                .isExecutable();
        startThePreviousRelease();
        List<String> stopped = content(STOPPED);

        try (SteadyLoad local = new SteadyLoad(cluster.nodes().client(), LOCAL, PARTITIONS, SEND_INTERVAL_MS);
                TransactionalLoad payments = new TransactionalLoad(source.bootstrap(), PAYMENTS, PARTITIONS)) {
            local.awaitProgress();
            Eventually.within(SOON).until(() -> content(PAYMENTS).size() > 10 * PARTITIONS);
            crashAndStartThisBuild(local);
            // Now the files of both builds are mixed.
            crashAndStartThisBuild(local);
            local.stopAndVerify();
        }

        cluster.assertIdenticalTo(source, MIRRORED);
        Eventually.succeeds(
                SOON,
                () -> assertThat(content(PAYMENTS))
                        .isEqualTo(Reading.all(source.bootstrap(), PAYMENTS, "read_committed")));
        assertThat(content(STOPPED)).isEqualTo(stopped);
        assertOffsetIsSynced();
    }

    private void startThePreviousRelease() {
        source = SourceKafka.start("upgrade-crash", SourceKafka.Spec.of(Sources.NEWEST));
        for (String topic : List.of(ARCHIVE, PAYMENTS, STOPPED)) {
            Fill.create(source.bootstrap(), topic, PARTITIONS, Map.of("segment.bytes", "1048576"));
        }
        Fill.everyKindOfBatch(source.bootstrap(), ARCHIVE, PARTITIONS, new Random(1));
        Fill.batches(source.bootstrap(), STOPPED, PARTITIONS, 10);
        MoveRun.commit(source.bootstrap(), GROUP, ARCHIVE, 10);
        cluster = new MirroringCluster("upgrade-crash", Map.of(), previous);
        cluster.nodes().createTopic(LOCAL, PARTITIONS, 3);
        cluster.configure(LOCAL, "segment.ms", "1000");
        cluster.mirror(MIRROR, source, List.of(ARCHIVE, PAYMENTS, STOPPED), "groups.sync.interval.ms=1000");
        cluster.assertIdenticalTo(source, List.of(ARCHIVE, STOPPED));
        assertOffsetIsSynced();
        cluster.command(1, PrivateApi.STOP_MIRROR_TOPICS, MIRROR, STOPPED);
        cluster.awaitState(1, MIRROR, STOPPED, "STOPPED");
        Fill.batches(cluster.bootstrap(), STOPPED, PARTITIONS, 2);
    }

    private void crashAndStartThisBuild(SteadyLoad local) {
        cluster.nodes().ids().forEach(id -> cluster.node(id).kill9());
        cluster.nodes().ids().forEach(id -> cluster.node(id).distribution(Checkout.distribution()));
        cluster.heal();
        local.awaitProgress();
    }

    private List<String> content(String topic) {
        return Reading.all(cluster.bootstrap(), topic, "read_committed");
    }

    private void assertOffsetIsSynced() {
        Eventually.succeeds(
                SOON,
                () -> assertThat(Fill.get(cluster.nodes()
                                .admin()
                                .listConsumerGroupOffsets(GROUP)
                                .partitionsToOffsetAndMetadata()))
                        .extractingByKey(new TopicPartition(ARCHIVE, 0))
                        .isNotNull()
                        .returns(10L, OffsetAndMetadata::offset));
    }
}
