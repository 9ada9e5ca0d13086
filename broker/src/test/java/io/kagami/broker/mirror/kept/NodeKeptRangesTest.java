package io.kagami.broker.mirror.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.StorageNode;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords.Range;
import io.kagami.protocol.Causes;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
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

    private static Errors errorOf(CompletionStage<?> call) {
        return call.handle((done, failure) ->
                        failure == null ? Errors.NONE : Errors.forCode(Refused.codeOf(Causes.of(failure))))
                .toCompletableFuture()
                .join();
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
}
