package io.kagami.it.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.Scraped;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.KeyMaterial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The metrics of a single node with a TLS listener and series per partition. */
class MetricsIT {
    private static final Duration SOON = Duration.ofSeconds(30);

    private static CertificateAuthority ca;
    private static Path listenerStore;
    private static Path mirrorFiles;
    private static KagamiProcess kagami;

    @BeforeAll
    static void start() throws Exception {
        Path dir = TestDirs.fresh("metrics-certificates").toAbsolutePath();
        ca = new CertificateAuthority(dir, "ca", Duration.ofDays(7));
        mirrorFiles = Files.createDirectory(dir.resolve("mirror"));
        listenerStore = Files.writeString(dir.resolve("listener.pem"), pem(ca.issue("first", Duration.ofDays(30))));
        kagami = KagamiProcess.stopped("metrics", Map.of("metrics.per.partition.enable", "true"));
        kagami.configure("listeners", "PLAINTEXT://" + kagami.bootstrap() + ",SSL://127.0.0.1:" + Ports.free());
        kagami.configure("ssl.keystore.type", "PEM");
        kagami.configure("ssl.keystore.location", listenerStore.toString());
        kagami.configure("mirror.allowed.paths", mirrorFiles.toString());
        kagami.start();
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    private static String pem(KeyMaterial material) throws Exception {
        return material.keyPem() + material.certificatePem();
    }

    private static void awaitValue(String series, double value) {
        Eventually.succeeds(
                SOON,
                () -> assertThat(Scraped.of(kagami).value(series)).as(series).contains(value));
    }

    private static void awaitDaysLeft(String series, long days) {
        Eventually.succeeds(SOON, () -> assertThat(Scraped.of(kagami)
                        .value(series)
                        .map(expiry ->
                                Math.round((expiry - (double) Instant.now().getEpochSecond()) / 86_400)))
                .as(series)
                .contains(days));
    }

    @Test
    void requestsGroupsPartitionsAndDisksAreReported() {
        Fill.create(kagami.bootstrap(), "t", 1, Map.of());
        Fill.one(kagami.bootstrap(), "t", "t", "t");
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(admin.alterConsumerGroupOffsets("g", Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1)))
                    .all());
            assertThatThrownBy(
                            () -> Fill.get(admin.deleteTopics(List.of("absent")).all()))
                    .isInstanceOf(UnknownTopicOrPartitionException.class);
        }
        awaitValue("kagami_consumer_group_lag{group=\"g\",topic=\"t\"}", 2);
        awaitValue("kagami_consumer_group_partition_lag{group=\"g\",partition=\"0\",topic=\"t\"}", 2);
        awaitValue("kagami_partition_high_watermark{partition=\"0\",topic=\"t\"}", 3);
        awaitValue("kagami_request_errors_total{api=\"DeleteTopics\",error=\"UNKNOWN_TOPIC_OR_PARTITION\"}", 1);
        awaitValue("kagami_requests_seconds_bucket{api=\"DeleteTopics\",le=\"30.0\"}", 1);
        awaitValue("kagami_log_directory_capacity_bytes{directory=\"" + kagami.data() + "\"}", (double)
                kagami.data().toFile().getTotalSpace());
        Scraped scraped = Scraped.of(kagami);
        assertThat(scraped.families()).contains("kagami_build_info", "jvm_gc_live_data_size_bytes");
        scraped.assertDocumented();
    }

    @Test
    void aListenerReportsTheCertificateInUse() throws Exception {
        String series = "kagami_listener_certificate_expiry_timestamp_seconds{listener=\"SSL\",store=\"keystore\"}";
        awaitDaysLeft(series, 30);
        Files.writeString(listenerStore, pem(ca.issueExpired("expired")));
        Eventually.within(SOON).until(() -> kagami.logText().contains("keeps its previous certificates"));
        awaitDaysLeft(series, 30);
        Files.writeString(listenerStore, pem(ca.issue("second", Duration.ofDays(60))));
        awaitDaysLeft(series, 60);
    }

    @Test
    @FullTier
    void aMirrorReportsTheCertificatesOfItsNextConnection() throws Exception {
        String series = "kagami_mirror_certificate_expiry_timestamp_seconds{mirror=\"m\",store=\"%s\"}";
        Path store = Files.writeString(mirrorFiles.resolve("client.pem"), pem(ca.issue("a", Duration.ofDays(20))));
        Path trust = Files.writeString(mirrorFiles.resolve("ca.pem"), ca.root().certificatePem());
        kagami.createMirror(
                "m",
                "127.0.0.1:" + Ports.free(),
                "security.protocol=SSL",
                "ssl.keystore.location=" + store,
                "ssl.truststore.location=" + trust);
        awaitDaysLeft(series.formatted("keystore"), 20);
        awaitDaysLeft(series.formatted("truststore"), 7);

        Files.writeString(store, "damaged");
        awaitValue(series.formatted("unknown"), Double.NaN);
        KeyMaterial renewed = ca.issue("b", Duration.ofDays(40));
        Files.writeString(store, pem(renewed));
        awaitDaysLeft(series.formatted("keystore"), 40);
        Files.writeString(store, pem(renewed) + ca.root().certificatePem());
        awaitDaysLeft(series.formatted("keystore"), 7);
        Scraped.of(kagami).assertDocumented();
    }
}
