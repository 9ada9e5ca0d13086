package io.kagami.broker.mirror.kept;

import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.mirror.StorageNode;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords.Range;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.KeptId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a range, a journal and a handover's copy refuse to confirm. */
class NodeKeptRangesTest {
    private StorageNode node;
    private NodeKeptRanges kept;

    @BeforeEach
    void start(@TempDir Path directory) {
        node = new StorageNode(directory);
        kept = new NodeKeptRanges(node.context, node.logs, Optional.empty());
    }

    @AfterEach
    void stop() {
        kept.close();
        node.close();
    }

    @Test
    void aRangeThatHasLostItsLastRecordDoesNotSeemToEndThere() {
        node.createRange("t", 3, 2);

        assertThat(errorOf(kept.reads().read(StorageNode.RANGE, 1))).isEqualTo(Errors.NONE);
        assertThat(errorOf(kept.reads().read(StorageNode.RANGE, 2))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    }

    @ParameterizedTest
    @CsvSource({
        "0, t/a, 7, 1, NONE",
        "1, t/b, 0, 2, NONE",
        "2, t/a, 7, 1, PRODUCER_FENCED",
        "0, t/b, 7, 1, PRODUCER_FENCED",
        "0, t/a, 8, 1, PRODUCER_FENCED",
        "0, t/a, 7, 2, PRODUCER_FENCED"
    })
    void aJournalTakesOnlyTheNextPieceOrTheSameOneAgain(
            long offset, String journal, long position, int bytes, Errors expected) {
        MirrorPartition origin = node.createRange("t", 1, 1).origin();
        kept.journals().append(origin, 0, "t/a", 7, ByteBuffer.allocate(1)).join();

        assertThat(errorOf(kept.journals().append(origin, offset, journal, position, ByteBuffer.allocate(bytes))))
                .isEqualTo(expected);
    }

    @Test
    void aHandoverKeepsItsRecordsOnlyWhenAllAreCommitted() {
        Uuid id = new Uuid(1, 1);
        node.createTopic("t", id, null);
        node.append("t", 2);
        RetainCalls leader = node.context.calls().on(1, RetainCalls.class, "", 0);
        MirrorPartition partition = new MirrorPartition("m", "t", id, 0);

        assertThat(errorOf(leader.retain(partition, new Range(9, 0, 3, false))))
                .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(kept.store().all()).isEmpty();
        assertThat(errorOf(leader.retain(partition, new Range(9, 0, 2, false)))).isEqualTo(Errors.NONE);
        assertThat(kept.store().all()).extracting(KeptRange::toOffset).containsExactly(2L);
    }

    private String keepTail(String value) {
        MirrorPartition origin = new MirrorPartition("m", "t", new Uuid(1, 1), 0);
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .leaderEpoch(0)
                .append(1, null, value.getBytes(StandardCharsets.UTF_8))
                .build();
        return KeptId.parse(get(kept.keepTail(null, origin, false, 0, 1, batch)).path())
                .orElseThrow()
                .range();
    }

    @Test
    void otherRecordsAtTheSameOffsetsGetARangeOfTheirOwn() {
        String first = keepTail("a");

        assertThat(keepTail("b")).isNotEqualTo(first);
        assertThat(keepTail("a")).isEqualTo(first);
    }

    @Test
    void theEndOfAPartLeavesTheOtherRecordsOfItsRange() {
        node.createRange("t", 6, 6);
        SavedRanges ranges = kept.port();

        get(ranges.endIfWhole(new KeptId(StorageNode.RANGE, 1, 6)));
        get(ranges.markReturned(new KeptId(StorageNode.RANGE, 0, 5), 9));
        assertThat(ranges.kept())
                .extracting(KeptRange::fromOffset, range -> range.purpose().isReturnedAfter(8))
                .containsExactly(tuple(0L, false));
        get(ranges.endIfWhole(new KeptId(StorageNode.RANGE, 0, 2)));
        assertThat(ranges.kept()).extracting(KeptRange::fromOffset).containsExactly(2L);
        get(ranges.end(new KeptId(StorageNode.RANGE, 2, 5)));
        get(ranges.markReturned(new KeptId(StorageNode.RANGE, 5, 6), 9));
        assertThat(ranges.kept())
                .extracting(KeptRange::fromOffset, range -> range.purpose().isReturnedAfter(8))
                .containsExactly(tuple(5L, true));
    }
}
