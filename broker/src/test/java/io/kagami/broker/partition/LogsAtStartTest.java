package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a starting node 1 does with the log t-0, which has one record. */
class LogsAtStartTest {
    private static final LogName NAME = new LogName("t", 0);

    @TempDir
    Path root;

    private LogDirectories open(Path... directories) {
        return LogDirectories.open(
                new FileDisk(), List.of(directories), name -> LogOptions.DEFAULT, InstantSource.system(), 1);
    }

    private void write(Path directory, Uuid topicId) {
        try (LogDirectories logs = open(directory)) {
            logs.create(NAME, Uuids.toJava(topicId), LogOptions.DEFAULT).append(HostedReplica.batch(0, 1, 0), 0);
        }
    }

    /** Returns the log end offset, "offline" or "none". */
    private String start(TestCluster cluster, Path... directories) {
        try (LogDirectories logs = open(directories);
                PartitionLoops loops =
                        new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> {})) {
            PartitionTable table = new PartitionTable(
                    logs,
                    loops,
                    (topic, overrides) -> LogOptions.DEFAULT,
                    Map::of,
                    new LocalNode(1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
            table.follow(table.image(), cluster.state());
            table.close();
            return table.replica("t", 0)
                    .map(replica -> replica.mode() == Partition.Mode.OFFLINE
                            ? "offline"
                            : Long.toString(replica.view().endOffset()))
                    .orElse("none");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "2, hosted, 1, false",
        "2, reassigned, none, false",
        "2, deleted, none, false",
        "1, deleted, none, true",
        "2, unknown, none, true",
        "2, other ID, 0, true",
        "1, other ID, 0, true"
    })
    void aLogIsDeletedOnlyIfAClusterKnowsThatItIsObsolete(int nodes, String topic, String served, boolean stray)
            throws IOException {
        write(root, topic.equals("other ID") ? new Uuid(7, 7) : PARTITION.topicId());
        TestCluster cluster = TestCluster.of(nodes);
        if (!topic.equals("unknown")) {
            cluster.withTopic("t", 1, topic.equals("reassigned") ? 2 : 1);
        }
        if (topic.equals("deleted")) {
            cluster.apply(new TopicRecord.TopicDeleted(PARTITION.topicId()));
        }

        assertThat(start(cluster, root)).isEqualTo(served);
        assertThat(Files.exists(root.resolve("t-0"))).isEqualTo(!served.equals("none"));
        try (Stream<Path> entries = Files.list(root)) {
            assertThat(entries.anyMatch(entry -> entry.toString().endsWith("-stray")))
                    .isEqualTo(stray);
        }
    }

    @Test
    void aLogThatMayBeInAnOfflineDirectoryIsNotCreatedElsewhere() throws IOException {
        Path online = root.resolve("online");
        Path offline = Files.createFile(root.resolve("offline"));

        assertThat(start(TestCluster.of(1).withTopic("t", 1, 1), online, offline))
                .isEqualTo("offline");
        assertThat(online.resolve("t-0")).doesNotExist();
    }
}
