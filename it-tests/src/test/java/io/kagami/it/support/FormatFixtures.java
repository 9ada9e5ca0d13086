package io.kagami.it.support;

import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;

/** Starts brokers on the data directories that earlier releases wrote. */
public final class FormatFixtures {
    /** The fixtures age, and their records and committed offsets must not expire. */
    public static final Map<String, String> NO_EXPIRY =
            Map.of("offsets.retention.minutes", "2147483647", "log.retention.ms", "-1");

    private static final Duration SOON = Duration.ofSeconds(60);

    private FormatFixtures() {}

    public static KagamiProcess open(String fixture) throws IOException {
        return open(1, fixture);
    }

    public static KagamiProcess open(int version, String fixture) throws IOException {
        KagamiProcess kagami = emptyNode("format-" + version + "-" + fixture);
        unzip(version, fixture, kagami);
        kagami.start();
        return kagami;
    }

    public static KagamiProcess emptyNode(String name) {
        return KagamiProcess.stopped(name, NO_EXPIRY);
    }

    public static void unzip(int version, String fixture, KagamiProcess kagami) throws IOException {
        unzip(version, fixture, kagami.data());
    }

    public static void unzip(int version, String fixture, Path directory) throws IOException {
        try (ZipInputStream zip = new ZipInputStream(
                FormatFixtures.class.getResourceAsStream("/format-" + version + "/" + fixture + ".zip"))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (!entry.isDirectory()) {
                    Path file = directory.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
    }

    /** Gives the node the bucket that has its offloaded records, at the URL that its metadata names. */
    public static void attachBucket(int version, KagamiProcess kagami) throws IOException {
        unzip(version, "bucket", kagami.dir().resolve("bucket"));
        configureBucket(kagami);
    }

    /** Gives all nodes one such bucket. */
    public static void attachBucket(int version, KagamiCluster cluster) throws IOException {
        KagamiProcess first = cluster.node(cluster.ids().getFirst());
        attachBucket(version, first);
        for (int id : cluster.ids().subList(1, cluster.ids().size())) {
            Files.createSymbolicLink(
                    cluster.node(id).dir().resolve("bucket"),
                    first.dir().resolve("bucket").toAbsolutePath());
            configureBucket(cluster.node(id));
        }
    }

    private static void configureBucket(KagamiProcess kagami) {
        kagami.configure("bucket.url", "file:/proc/self/cwd/bucket");
        kagami.configure("remote.log.storage.system.enable", "true");
    }

    /** Recovers the bucket's last point into the empty node, and starts it. */
    public static void recover(int version, KagamiProcess kagami) throws IOException {
        Path bucket = kagami.dir().resolve("bucket");
        unzip(version, "bucket", bucket);
        kagami.configure("bucket.url", "file:" + bucket);
        Cli.kagami("bucket", "recover", "--config=" + kagami.configFile()).ok();
        kagami.start();
    }

    /** The group's offset in partition 0. */
    public static long committed(KagamiProcess kagami, String group, String topic) {
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            return Fill.get(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata())
                    .get(new TopicPartition(topic, 0))
                    .offset();
        }
    }

    /** The causes of the mirror's kept records, by topic. */
    public static Map<String, String> keptCauses(KagamiProcess kagami, String mirror) {
        Map<?, ?> kept = (Map<?, ?>)
                JsonText.read(kagami.mirrors("kept", mirror, "--json").ok().out());
        return column(kept.get("items"), "topic", "cause");
    }

    /** One text of each object in a JSON array, by another. */
    public static Map<String, String> column(Object rows, String key, String value) {
        return ((List<?>) rows)
                .stream().map(row -> (Map<?, ?>) row).collect(Collectors.toMap(row -> (String) row.get(key), row ->
                        (String) row.get(value)));
    }

    /** Points the mirror at the source's present port and expects a new record to arrive. */
    public static void assertContinues(KagamiProcess source, KagamiProcess kagami, String mirror, String topic) {
        pointAt(source, kagami, mirror);
        Fill.one(source.bootstrap(), topic);
        Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of(topic));
        RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), topic);
    }

    public static void pointAt(KagamiProcess source, KagamiProcess kagami, String mirror) {
        Cli.kagami(
                        "configs",
                        "--bootstrap-server",
                        kagami.bootstrap(),
                        "--alter",
                        "--entity-type",
                        "cluster-mirrors",
                        "--entity-name",
                        mirror,
                        "--add-config",
                        "bootstrap.servers=" + source.bootstrap())
                .ok();
    }
}
