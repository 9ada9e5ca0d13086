package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterRecordCodec;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.mirror.core.Desired;
import io.kagami.raft.RaftConfig;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How records are batched for a publisher that is behind. */
class ClusterMachineTest {
    private final List<Runnable> queued = new ArrayList<>();
    private final List<Long> outcomes = new ArrayList<>();
    private final List<Integer> topicCounts = new ArrayList<>();
    private final ClusterMachine machine =
            new ClusterMachine((session, number, before, applied) -> outcomes.add(number), queued::add);
    private long index;

    @BeforeEach
    void listen() {
        machine.listen((before, after) -> topicCounts.add(after.topics().size()));
        topicCounts.clear();
    }

    private void commit(ClusterRecord record) {
        byte[] bytes = ClusterRecordCodec.encode(record);
        index++;
        machine.apply(
                index,
                ByteBuffer.allocate(ClusterMachine.PROPOSAL_BYTES + bytes.length)
                        .putLong(1)
                        .putLong(index)
                        .put(bytes)
                        .array());
        machine.applied();
    }

    private void create(int number) {
        commit(new TopicRecord.TopicCreated(
                "t" + number, new Uuid(7, number), List.of(0), Map.of(), null, Uuid.ZERO_UUID));
    }

    private void publish() {
        queued.forEach(Runnable::run);
        queued.clear();
        assertThat(machine.state().index()).isEqualTo(index);
        assertThat(outcomes).isEqualTo(LongStream.rangeClosed(1, index).boxed().toList());
    }

    @Test
    void topicsThatAreCreatedWhileThePublisherIsBusyShareChanges() {
        for (int number = 0; number < Publication.RECORDS_MAX + 10; number++) {
            create(number);
        }
        publish();
        create(2 * Publication.RECORDS_MAX);
        publish();

        assertThat(topicCounts)
                .containsExactly(Publication.RECORDS_MAX, Publication.RECORDS_MAX + 10, Publication.RECORDS_MAX + 11);
    }

    @Test
    void updatesDoNotSplitABatchAndDoNotJoinACreationToADeletion() {
        for (int number = 0; number < 100; number++) {
            commit(new ClusterRecord.ProducerIdsRaised(number));
            create(number);
            commit(new ReplicationChange.TruncationsApplied(1, -1, List.of()));
        }
        commit(new TopicRecord.TopicDeleted(new Uuid(7, 1)));

        publish();

        assertThat(topicCounts).containsExactly(100, 99);
    }

    @Test
    void aDeletionNeverSharesAChangeWithACreation() {
        create(1);
        create(2);
        commit(new TopicRecord.TopicDeleted(new Uuid(7, 1)));
        commit(new TopicRecord.TopicDeleted(new Uuid(7, 2)));
        create(1);
        publish();

        assertThat(topicCounts).containsExactly(2, 0, 1);
    }

    @Test
    void whileThePublisherHangsAllFurtherRecordsAndSnapshotsBecomeOneChange() {
        create(1);
        List<TopicChange> last = new ArrayList<>();
        machine.listen((before, after) -> {
            last.clear();
            last.addAll(TopicChange.between(before, after));
        });
        for (int round = 0; round < 3_000; round++) {
            commit(new TopicRecord.TopicDeleted(new Uuid(7, 1)));
            create(1);
            if (round % 1_000 == 999) {
                machine.restore(index, machine.snapshot());
            }
        }
        create(1); // refused
        commit(new TopicRecord.TopicDeleted(new Uuid(7, 1)));
        create(1);
        assertThat(queued).hasSize(ClusterMachine.WAITING_MAX);
        publish();

        assertThat(last)
                .singleElement()
                .satisfies(change -> assertThat(change.after().incarnation()).isEqualTo(index));
        assertThat(machine.published(index)).isCompleted();
        topicCounts.clear();
        commit(new TopicRecord.TopicDeleted(new Uuid(7, 1)));
        create(1);
        publish();
        assertThat(topicCounts).as("merging ends with the backlog").containsExactly(0, 1);
    }

    @Test
    void proposalsThatWaitForThePublisherAreBounded() {
        Proposals proposals = new Proposals(1);
        ClusterRecord record = new ClusterRecord.ProducerIdsAllocated(1);
        Supplier<CompletionStage<Long>> propose =
                () -> proposals.propose(entry -> CompletableFuture.completedFuture(1L), record, (before, after) -> 0L);
        assertThat(Stream.generate(propose).limit(Proposals.PENDING_MAX))
                .noneMatch(outcome -> outcome.toCompletableFuture().isDone());

        assertThat(propose.get()).isCompletedExceptionally();
        assertThat(proposals.awaits(1, Proposals.PENDING_MAX)).isTrue();
        assertThat(proposals.awaits(2, 1))
                .as("the outcome of another node's proposal")
                .isFalse();
    }

    @Test
    void aRecordDoesNotOvertakeASnapshot() {
        create(1);
        machine.restore(index, machine.snapshot());
        create(2);
        publish();

        assertThat(topicCounts).containsExactly(1, 1, 2);
    }

    @Test
    void aStopOfManyLongNamesIsSplitIntoEntriesThatFit() {
        List<String> names =
                LongStream.range(0, 20_000).mapToObj(i -> "t".repeat(240) + i).toList();

        List<DesiredSet> parts = new DesiredSet("m".repeat(249), names, Desired.STOPPED, Set.of()).split();

        assertThat(parts.stream().flatMap(part -> part.topics().stream()).toList())
                .isEqualTo(names);
        assertThat(parts)
                .hasSize(2)
                .allMatch(part -> ClusterMachine.PROPOSAL_BYTES + ClusterRecordCodec.encode(part).length
                        <= RaftConfig.Limits.DEFAULT.entryBytesMax());
    }
}
