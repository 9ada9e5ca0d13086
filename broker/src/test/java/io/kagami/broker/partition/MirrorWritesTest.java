package io.kagami.broker.partition;

import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.log.LogOptions;
import io.kagami.mirror.ports.LocalPartitions.Result;
import java.nio.file.Path;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MirrorWritesTest {
    @TempDir
    Path directory;

    private HostedReplica replica;

    @AfterEach
    void close() {
        replica.close();
    }

    private Result append(long expectedEndOffset) {
        return replica.partition
                .appendMirrored(expectedEndOffset, batch(6, 1, 0))
                .toCompletableFuture()
                .join()
                .result();
    }

    @ParameterizedTest
    @ValueSource(strings = {"writable", "follower", "closed", "deleted"})
    void onlyTheLeaderOfAMirroredPartitionTakesTheSourcesBatches(String state) {
        replica = new HostedReplica(
                directory,
                HostedReplica.PLAIN,
                state.equals("writable") ? null : "m",
                state.equals("follower") ? new Integer[] {2, 1} : new Integer[] {1});
        if (state.equals("closed")) {
            replica.partition.closeMirror().toCompletableFuture().join();
        } else if (state.equals("deleted")) {
            replica.run(log -> replica.partition.markDeleted());
        }
        assertThat(append(6)).isEqualTo(Result.NOT_MIRRORED);
        replica.assertLog(0, 6);
    }

    @Test
    void anAppendNeedsTheExpectedLogEnd() {
        replica =
                new HostedReplica(directory, HostedReplica.PLAIN.with(new LogOptions.Flush(1, Long.MAX_VALUE)), "m", 1);
        assertThat(append(5)).isEqualTo(Result.STALE);
        assertThat(append(6)).isEqualTo(Result.APPENDED);
        replica.assertLog(0, 7);
    }

    @Test
    void aNewLeaderAppendsNothingBeforeItHasAlignedItsFollowers() {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 2, 1);
        replica.apply(new ReplicationChange.BrokerFenced(2, replica.cluster.epoch(2)));
        assertThat(append(6)).isEqualTo(Result.STALE);
        replica.assertLog(0, 6);
    }

    @Test
    void aRestoreNeedsTheExpectedLogEnd() {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, "m", 1);
        replica.partition.closeMirror().toCompletableFuture().join();
        assertThatThrownBy(
                        replica.partition.appendRestored(5, batch(6, 1, 0), -1).toCompletableFuture()::join)
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(replica.partition
                        .appendRestored(6, batch(6, 1, 0), -1)
                        .toCompletableFuture()
                        .join()
                        .endOffset())
                .isEqualTo(7);
    }
}
