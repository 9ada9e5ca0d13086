package io.kagami.broker.partition.replication;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.Incident;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.core.DirectoryStamp;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.FileCheck;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 starts with real log directories. Its replica is in the first one. */
class DirectoryAuditTest {
    private static final LogName LOG = new LogName("t", 0);

    private final StampFile file = new StampFile(new FileDisk(), "cluster", 1);
    private TestCluster cluster = TestCluster.of(3).withTopic("t", 2, 1, 2, 3);

    private Set<PartitionId> hadRecords = Set.of();

    @TempDir
    Path root;

    private Path data;
    private Path backup;
    private List<Path> directories;

    /** A directory of an earlier format has logs, but no stamp. */
    @BeforeEach
    void createLog() {
        data = root.resolve("data");
        backup = root.resolve("backup");
        directories = List.of(data);
        try (LogDirectories logs = open()) {
            logs.create(LOG, new UUID(1, 1), LogOptions.DEFAULT);
        }
    }

    private LogDirectories open() {
        return LogDirectories.open(new FileDisk(), directories, name -> LogOptions.DEFAULT, InstantSource.system(), 1);
    }

    private DirectoryAudit auditOf(LogDirectories logs, Consumer<ReplicationChange> commit) {
        return new DirectoryAudit(1, cluster.epoch(1), 1_000, logs, file, cluster::state, commit);
    }

    private void start() {
        start(cluster::apply);
    }

    /** The metadata directory says that the last shutdown was clean. */
    private void start(Consumer<ReplicationChange> commit) {
        cluster.restart(1, true);
        try (LogDirectories logs = open()) {
            DirectoryAudit audit = auditOf(logs, commit);
            audit.run(audit.missingLogs(hadRecords), true);
            if (logs.get(LOG).isEmpty() && logs.incomplete().isEmpty()) {
                logs.create(LOG, new UUID(1, 1), LogOptions.DEFAULT);
            }
        }
    }

    private static void replace(Path target, Path source) throws IOException {
        remove(target);
        try (Stream<Path> files = Files.walk(source)) {
            for (Path each : files.toList()) {
                Files.copy(each, target.resolve(source.relativize(each)));
            }
        }
    }

    private static void remove(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(each);
                }
            }
        }
    }

    @Test
    void theLatestDirectoryIsTrusted() {
        start();
        start();
        assertThat(cluster.partition().lost()).isEmpty();
        assertThat(cluster.state().brokers().node(1).orElseThrow().stamps()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCopyFromBeforeTheLastStartIsLost(boolean stamped) throws IOException {
        if (stamped) {
            start();
        }
        replace(backup, data);
        start();
        replace(data, backup);
        start();
        assertThat(cluster.partition().lost()).containsExactly(1);
    }

    @Test
    void aCopyFromBeforeATruncationIsLost() throws IOException {
        start();
        try (LogDirectories logs = open()) {
            replace(backup, data);
            auditOf(logs, cluster::apply).run(Set.of(), true);
        }
        replace(data, backup);
        start();
        assertThat(cluster.partition().lost()).containsExactly(1);
    }

    /** The start makes two records. Each can end it before or after it is applied. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void aLossSurvivesAnInterruptedStart(int steps) throws IOException {
        start();
        remove(data);
        int[] left = {steps};
        Runnable step = () -> {
            if (--left[0] == 0) {
                throw new CancellationException();
            }
        };
        assertThatThrownBy(() -> start(change -> {
                    step.run();
                    cluster.apply(change);
                    step.run();
                }))
                .isInstanceOf(CancellationException.class);
        start();
        assertThat(cluster.partition().lost()).containsExactly(1);
    }

    @Test
    void aStampThatTheMetadataHasNotRecordedIsCurrent() {
        start();
        start(change -> {});
        start();
        assertThat(cluster.partition().lost()).isEmpty();
    }

    @Test
    void aDirectoryThatWasNotMountedAtOneStartStaysCurrent() throws IOException {
        directories = List.of(data, Files.createDirectory(root.resolve("second")));
        start();
        Files.move(data, backup);
        start();
        Files.move(backup, data);
        start();
        assertThat(cluster.partition().lost()).isEmpty();
    }

    @Test
    void aStampThatCannotBeWrittenLeavesThePreviousOneValid() throws IOException {
        start();
        Path obstacle = data.resolve(StampFile.NAME + ".tmp");
        try (LogDirectories logs = open()) {
            Files.createDirectories(obstacle.resolve("full"));
            assertThat(auditOf(logs, cluster::apply).run(Set.of(), true)).containsExactly(data);
        }
        remove(obstacle);
        start();
        assertThat(cluster.partition().lost()).isEmpty();
    }

    @Test
    void aFlippedStampIsReadFromItsCopy() throws IOException {
        start();
        Path stamp = data.resolve(StampFile.NAME);
        Files.writeString(stamp, Files.readString(stamp).replace("node.id=1", "node.id=3"));
        file.refuseForeign(directories);
        start();
        assertThat(cluster.partition().lost()).isEmpty();
    }

    @Test
    void theScrubRestoresALostStampButNeverRaisesAnOlderOne() throws IOException {
        start();
        DirectoryStamp older = file.read(data).orElseThrow();
        try (LogDirectories logs = open()) {
            DirectoryAudit audit = auditOf(logs, cluster::apply);
            audit.run(Set.of(), true);
            DirectoryStamp current = file.read(data).orElseThrow();
            StampFile.delete(new FileDisk(), data);
            FileCheck check = new FileCheck();
            audit.scrub(check);
            assertThat(check.repaired()).containsExactly(data.resolve(StampFile.NAME));
            assertThat(file.read(data)).contains(current);
            file.write(data, older);
            audit.scrub(check);
            assertThat(file.read(data)).contains(older);
        }
    }

    @Test
    void aCorruptStampIsNoEvidence() throws IOException {
        start();
        Files.delete(Checkpoint.copyOf(data.resolve(StampFile.NAME)));
        Files.writeString(data.resolve(StampFile.NAME), "version=1\n");
        start();
        assertThat(cluster.partition().lost()).containsExactly(1);
    }

    @Test
    void aSingleNodeContinuesAnOlderCopyInANewLeaderEpoch() throws IOException {
        cluster = TestCluster.of(1).withTopic("t", 1, 1);
        start();
        replace(backup, data);
        start();
        assertThat(cluster.partition().leaderEpoch()).isZero();
        replace(data, backup);
        start();
        assertThat(cluster.state().partition(PARTITION).orElseThrow().leaderEpoch())
                .isEqualTo(1);
        assertThat(cluster.partition().leader()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSingleNodeRecordsAMissingLogIfItHadRecords(boolean written) throws IOException {
        cluster = TestCluster.of(1).withTopic("t", 1, 1);
        start();
        hadRecords = written ? Set.of(PARTITION) : Set.of();
        remove(data);
        start();
        start();

        assertThat(cluster.state().incidents().all())
                .extracting(Incident::kind)
                .isEqualTo(written ? List.of(Incident.Kind.LOG_LOST) : List.of());
    }

    @Test
    void theLogsOfAnotherNodeOrClusterAreRefused() throws IOException {
        start();
        file.refuseForeign(directories);
        for (StampFile other :
                List.of(new StampFile(new FileDisk(), "cluster", 2), new StampFile(new FileDisk(), "other", 1))) {
            assertThatThrownBy(() -> other.refuseForeign(directories)).isInstanceOf(IOException.class);
        }
        remove(data.resolve(LOG.toString()));
        new StampFile(new FileDisk(), "cluster", 2).refuseForeign(directories);
    }
}
