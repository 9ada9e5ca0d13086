package io.kagami.it.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Starts brokers on the data directories that earlier releases wrote. */
public final class FormatFixtures {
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
        // The fixtures age, and their records and committed offsets must not expire.
        return KagamiProcess.stopped(name, Map.of("offsets.retention.minutes", "2147483647", "log.retention.ms", "-1"));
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
        kagami.configure("bucket.url", "file:/proc/self/cwd/bucket");
        kagami.configure("remote.log.storage.system.enable", "true");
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
