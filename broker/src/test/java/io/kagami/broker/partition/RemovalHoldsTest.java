package io.kagami.broker.partition;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.log.core.Removal.Reason;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which removals each situation keeps from the whole log. */
class RemovalHoldsTest {
    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private Set<Reason> held() {
        return Stream.of(Reason.values())
                .filter(reason -> replica.partition.remover().bound(reason) < 6)
                .collect(Collectors.toCollection(() -> EnumSet.noneOf(Reason.class)));
    }

    private Set<Reason> heldBy(Runnable change) {
        Set<Reason> before = held();
        change.run();
        Set<Reason> added = held();
        added.removeAll(before);
        return added;
    }

    private void push() {
        replica.apply(new MirrorRecord.MirrorCreated("target", Map.of()));
        replica.apply(new PushRecord.Started(
                PARTITION.topicId(),
                -1,
                new Push(
                        "target",
                        0,
                        0,
                        Push.Stage.PREPARING,
                        false,
                        Push.unstarted("target").target(),
                        List.of(PushProgress.NEW))));
    }

    private void mirrorWithoutCut() {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        assertThat(held()).as("while the cut is unknown").contains(Reason.SOURCE_DELETION, Reason.ACCEPTED);
        replica.table.cleaning().hold("m", Map.of());
    }

    @Test
    void uncommittedRecords() {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        replica.fetch(0, 3);

        assertThat(held())
                .containsOnly(
                        Reason.RETENTION,
                        Reason.COMPACTION,
                        Reason.SOURCE_COMPACTION,
                        Reason.DELETE_RECORDS,
                        Reason.RELAYED,
                        Reason.EVICTION);
        replica.run(log -> replica.partition.remover().evictBelow(6));
        assertThat(replica.partition.view().localStartOffset()).isEqualTo(2);
    }

    @Test
    void aPush() {
        replica = new HostedReplica(directory, PLAIN, null, 1);

        assertThat(heldBy(this::push)).containsOnly(Reason.COMPACTION, Reason.SOURCE_COMPACTION);
    }

    @Test
    void aRelayUntilADiskIsFull() {
        mirrorWithoutCut();

        assertThat(heldBy(this::push)).containsOnly(Reason.SOURCE_DELETION, Reason.ACCEPTED, Reason.SOURCE_COMPACTION);
        replica.fillDiskOfNode2();
        assertThat(held()).doesNotContain(Reason.SOURCE_DELETION, Reason.ACCEPTED);
    }

    @Test
    void aBackupRound() {
        mirrorWithoutCut();

        assertThat(heldBy(() -> replica.partition.backup().hold(0, 600_000)))
                .containsOnly(Reason.SOURCE_DELETION, Reason.ACCEPTED);
    }
}
