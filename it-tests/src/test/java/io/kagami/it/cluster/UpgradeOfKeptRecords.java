package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.ListedRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Three nodes of an earlier release have the last copies of records in salvage and handover files, which the upgrade turns into kept ranges. Like
 * {@link RollingUpgrade}, it belongs to no tier: run it with {@code it-tests/upgrade}.
 */
class UpgradeOfKeptRecords {
    private static final long CLI_TIMEOUT_SECONDS = 300;

    /** The replicas take turns to import the files of a handover. */
    private static final Duration IMPORT = Duration.ofMinutes(4);

    private static final String MIRROR = "dr";
    private static final String PURGED = "purged";
    private static final String UNDONE = "undone";
    private static final String SALVAGE = "salvage";
    private static final String HANDOVER = "handover";
    private static final int PURGED_RECORDS = 62;

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));
    private final Path current = Checkout.distribution();

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private Admin admin;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    void theFilesAreImportedDespiteCrashesAndAnUndoReturnsEveryRecord() throws IOException {
        assertThat(previous.resolve("bin/kagami"))
                .as("the earlier release; run it-tests/upgrade DISTRIBUTION")
                .isExecutable();
        kafka = SourceKafka.start("upgrade-kept", SourceKafka.Spec.of(Sources.NEWEST));
        admin = Fill.admin(kafka.bootstrap());
        List<String> purged = fill(PURGED, 20);
        List<String> undone = fill(UNDONE, 1_200);
        cluster = new MirroringCluster("upgrade-kept", Map.of(), previous);
        cluster.mirror(MIRROR, kafka, List.of(PURGED, UNDONE));
        cluster.assertIdenticalTo(kafka, List.of(PURGED, UNDONE));

        int owner = purgeUnreadRecords();
        deleteDuringCopyBack(undone.size());
        upgradeDespiteCrashes(owner);
        cluster.nodes().wipe(owner);
        cluster.heal();

        Eventually.succeeds(SOON, () -> {
            assertThat(ranges(PURGED))
                    .singleElement()
                    .returns((long) PURGED_RECORDS, ListedRange::records)
                    .matches(ListedRange::exact);
            assertThat(ranges(UNDONE)).singleElement().matches(range -> range.toOffset() >= undone.size());
        });
        undo(current, PURGED + "," + UNDONE);
        assertThat(read(kafka.bootstrap(), PURGED)).isEqualTo(purged);
        assertThat(read(kafka.bootstrap(), UNDONE)).isEqualTo(undone);
    }

    private List<String> fill(String topic, int batches) {
        Fill.create(kafka.bootstrap(), topic, 1, Map.of());
        Fill.batches(kafka.bootstrap(), topic, 1, batches);
        return read(kafka.bootstrap(), topic);
    }

    /** Omits the line with the end offset, which the control record of an undo raises. */
    private static List<String> read(String bootstrap, String topic) {
        return Reading.all(bootstrap, topic, "read_committed").stream().skip(1).toList();
    }

    /** The purge ends inside a batch. Returns the only node that has the records afterwards. */
    private int purgeUnreadRecords() throws IOException {
        TopicPartition partition = new TopicPartition(PURGED, 0);
        MoveRun.commit(kafka.bootstrap(), "billing", PURGED, 10);
        Fill.get(admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(PURGED_RECORDS)))
                .all());
        Eventually.succeeds(
                SOON, () -> assertThat(read(cluster.bootstrap(), PURGED)).isEqualTo(read(kafka.bootstrap(), PURGED)));
        int owner = cluster.leader(1, partition);
        assertThat(files(owner, SALVAGE)).isNotEmpty();
        return owner;
    }

    /** The throttle stands for a large topic. */
    private void deleteDuringCopyBack(int records) throws IOException {
        Fill.get(admin.deleteTopics(List.of(UNDONE)).all());
        configureMirror(previous, "--add-config", "throttle.rate=400000");
        undo(previous, UNDONE);
        Fill.get(admin.deleteTopics(List.of(UNDONE)).all());
        cluster.awaitState(1, MIRROR, UNDONE, "FAILED");
        configureMirror(previous, "--delete-config", "throttle.rate");

        assertThat(read(cluster.bootstrap(), UNDONE)).hasSizeLessThan(records);
        for (int id : cluster.nodes().ids()) {
            assertThat(files(id, HANDOVER)).isNotEmpty();
        }
    }

    /** One node is killed when the import begins. Another halts between a range's commit and the deletion of its file. */
    private void upgradeDespiteCrashes(int halting) throws IOException {
        cluster.node(halting).failpoint("kept:imported");
        List<Integer> others = cluster.others(halting);
        for (int id : List.of(halting, others.getFirst(), others.getLast())) {
            cluster.heal();
            cluster.node(id).sigterm();
            cluster.node(id).distribution(current);
            cluster.node(id).start();
        }
        cluster.node(others.getFirst()).kill9();
        cluster.node(others.getFirst()).start();
        cluster.node(halting).awaitFailpoint();
        assertThat(files(halting, SALVAGE)).isNotEmpty();
        cluster.node(halting).failpoint(null);
        cluster.heal();

        Eventually.succeeds(IMPORT, () -> {
            for (int id : cluster.nodes().ids()) {
                assertThat(files(id, SALVAGE)).isEmpty();
                assertThat(files(id, HANDOVER)).isEmpty();
            }
        });
        cluster.heal();
    }

    private List<Path> files(int id, String directory) throws IOException {
        Path root = cluster.node(id).data().resolve(directory);
        if (!Files.isDirectory(root)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    private List<ListedRange> ranges(String topic) {
        return cluster
                .ask(
                        1,
                        operator -> operator.ask(
                                PrivateApi.DESCRIBE_KEPT_RANGES,
                                new DescribeKeptRangesRequest(List.of()),
                                DescribeKeptRangesResponse.class))
                .ranges()
                .stream()
                .filter(range -> range.topic().equals(topic))
                .toList();
    }

    private void undo(Path cli, String topics) {
        run(cli, "mirrors", "undo", MIRROR, "--topics", topics, "--yes");
    }

    private void configureMirror(Path cli, String option, String value) {
        run(cli, "configs", "alter", "--entity-type", "cluster-mirrors", "--entity-name", MIRROR, option, value);
    }

    private void run(Path cli, String... arguments) {
        List<String> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--bootstrap-server", cluster.bootstrap()));
        Cli.run(launcher(cli), all, Map.of(), CLI_TIMEOUT_SECONDS).ok();
    }

    private static String launcher(Path distribution) {
        return distribution.resolve("bin/kagami").toString();
    }
}
