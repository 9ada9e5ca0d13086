package io.kagami.broker.partition.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Recovery;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.partition.core.DirectoryStamp;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.disk.FileDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StampFileTest {
    private static final Uuid STAMPED = new Uuid(4, 4);

    @TempDir
    Path directory;

    @BeforeEach
    void createLog() {
        try (LogDirectory logs = FileLogDirectory.open(directory, name -> LogOptions.DEFAULT, InstantSource.system())) {
            logs.create(new LogName("t", 0), new UUID(1, 1), LogOptions.DEFAULT);
        }
    }

    /** The quorum was recovered at index 100 with the nodes 1 and 2, and only node 2 had stamped a directory. */
    @ParameterizedTest
    @CsvSource({
        "3, true,  99,  true",
        "3, true,  100, false",
        "3, true,  ,    true",
        "2, true,  99,  false",
        "2, false, 99,  true",
        "2, false, 100, false",
        "2, false, ,    false",
        "1, false, 99,  false"
    })
    void logsFromBeforeARecoveryAreRefusedUnlessTheyAreASurvivors(
            int node, boolean knownDirectory, Long stamp, boolean refused) throws IOException {
        TestCluster cluster = TestCluster.of(3);
        cluster.apply(new ReplicationChange.DirectoriesStamped(2, cluster.epoch(2), Map.of(STAMPED, 5L), 0));
        ClusterImage recovered = new Recovery(cluster.state(), 1, Set.of(1, 2), id -> Recovery.Copy.COMPLETE)
                .result(100, new Uuid(5, 5), 0);
        StampFile file = new StampFile(new FileDisk(), "cluster", node);
        if (stamp != null) {
            file.write(directory, new DirectoryStamp(knownDirectory ? STAMPED : new Uuid(6, 6), stamp));
        }

        file.refuseRemovedByRecovery(List.of(directory), cluster.state());
        assertThat(
                        catchThrowable(() -> file.refuseRemovedByRecovery(List.of(directory), recovered))
                                instanceof IOException)
                .isEqualTo(refused);
    }

    @Test
    void aDirectoryIsForeignOnlyWithAnotherNodesStampAndLogs(@TempDir Path empty) throws IOException {
        StampFile owner = new StampFile(new FileDisk(), "cluster", 1);
        StampFile other = new StampFile(new FileDisk(), "cluster", 2);
        owner.write(directory, new DirectoryStamp(STAMPED, 1));
        owner.write(empty, new DirectoryStamp(STAMPED, 1));

        assertThat(List.of(other.isForeign(directory), owner.isForeign(directory), other.isForeign(empty)))
                .containsExactly(true, false, false);
    }
}
