package io.kagami.broker.partition;

import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogOptions;
import io.kagami.log.LogView.EpochEnd;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeaderResponseTest {
    @TempDir
    Path directory;

    private HostedReplica replica;

    @AfterEach
    void close() {
        replica.close();
    }

    private void follow(LogOptions options) {
        replica = new HostedReplica(directory, options, null, 2, 1);
    }

    private void apply(boolean uncached, EpochEnd diverging, ByteBuffer... batches) {
        ByteBuffer records = ByteBuffer.allocate(1024);
        Stream.of(batches).forEach(records::put);
        LeaderResponse response = new LeaderResponse(
                0,
                replica.partition.view().endOffset(),
                false,
                diverging,
                Optional.empty(),
                records.flip(),
                4,
                0,
                -1,
                -1);
        replica.run(log -> response.applyTo(log, replica.partition, uncached));
    }

    private void assertCorrupt(boolean uncached, ByteBuffer... batches) {
        assertThatThrownBy(() -> apply(uncached, null, batches)).hasCauseInstanceOf(CorruptRecordException.class);
        replica.assertLog(0, 6);
    }

    @ParameterizedTest
    @CsvSource({"false, 2, 2", "true, 2, 0", "true, 4, 4"})
    void onlyACompactedLogIsDiscardedWhenItLosesCommittedRecords(boolean compacted, long leaderEnd, long expectedEnd) {
        follow(compacted ? HostedReplica.COMPACTED : HostedReplica.PLAIN);
        apply(false, null);
        apply(false, new EpochEnd(0, leaderEnd));
        replica.assertLog(0, expectedEnd);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyTheBatchesBeforeACorruptOneAreAppendedAndNoneThatOverlaps(boolean uncached) {
        follow(HostedReplica.PLAIN);
        assertCorrupt(uncached, batch(6, 1, 0).put(65, (byte) 9));
        assertCorrupt(uncached, batch(7, 1, 0), batch(7, 1, 0));
        assertCorrupt(uncached, batch(6, 1, 1));
        apply(uncached, null, batch(6, 1, 0), batch(7, 1, 0).put(65, (byte) 9));
        replica.assertLog(0, 7);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 8", "2, 0, 8", "0, 4, 0"})
    void aBatchThatBeginsBelowTheFetchOffsetReplacesTheTailUnlessThatIsEvicted(
            long startOffset, long evictedEnd, long expectedEnd) {
        follow(HostedReplica.PLAIN);
        replica.run(log -> {
            log.deleteBelow(startOffset);
            log.evictBelow(evictedEnd);
        });
        apply(false, null, batch(2, 6, 0));
        replica.assertLog(startOffset, expectedEnd);
    }

    @ParameterizedTest
    @CsvSource({"1, false", "2, true", "6, true", "7, false"})
    void theLeadersStartDigestIsKeptOnlyForAnOffsetOfThisLog(long leaderStart, boolean kept) {
        follow(HostedReplica.PLAIN);
        LeaderResponse response =
                new LeaderResponse(0, 6, false, null, Optional.empty(), ByteBuffer.allocate(0), 6, leaderStart, -1, 8);
        replica.run(log -> {
            log.deleteBelow(2);
            response.applyTo(log, replica.partition, false);
        });
        assertThat(replica.partition.view().startDigest().isPresent()).isEqualTo(kept);
    }
}
