package io.kagami.broker.transaction.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.Partition;
import io.kagami.log.Appended;
import io.kagami.log.core.ProducerEntry;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTxnStateException;
import org.apache.kafka.common.errors.OutOfOrderSequenceException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TransactionalAppendsTest {
    private static final short BEFORE_KIP_890 = 10;
    private static final short SINCE_KIP_890 = 12;

    /** What the partition holds, and what the coordinator was asked and has not answered. */
    private final List<ByteBuffer> log = new ArrayList<>();

    private final List<ProducerEntry> producers = new ArrayList<>();

    private final Queue<CompletableFuture<Void>> questions = new ArrayDeque<>();
    private final TransactionalAppends appends = new TransactionalAppends((who, at, joins, then) -> {
        CompletableFuture<Void> question = new CompletableFuture<>();
        questions.add(question);
        return question.thenCompose(answer -> then.get());
    });
    private final Partition partition = (Partition) Proxy.newProxyInstance(
            Partition.class.getClassLoader(),
            new Class<?>[] {Partition.class},
            (self, method, arguments) -> switch (method.getName()) {
                case "topic" -> "t";
                case "topicId" -> new Uuid(1, 2);
                case "partition" -> 0;
                case "toString" -> "t-0";
                case "producers" -> CompletableFuture.completedFuture(producers);
                case "append" -> written((ByteBuffer) arguments[0]);
                case "appendIfBegun" ->
                    log.isEmpty() ? CompletableFuture.completedFuture(null) : written((ByteBuffer) arguments[0]);
                default -> throw new AssertionError(method);
            });

    private CompletableFuture<Appended> written(ByteBuffer batch) {
        log.add(batch);
        return CompletableFuture.completedFuture(new Appended(log.size() - 1, log.size(), batch.remaining()));
    }

    private CompletableFuture<Appended> append(ByteBuffer batch) {
        return appends.append(partition, batch, "id", BEFORE_KIP_890).toCompletableFuture();
    }

    private static ByteBuffer batch(int sequence) {
        return new BatchBuilder(Codec.NONE)
                .producer(7, (short) 0, sequence)
                .transactional()
                .append(1, null, new byte[1])
                .build();
    }

    @Test
    void noBatchOvertakesOneOfItsProducerThatWaitsForTheCoordinator() {
        ByteBuffer first = batch(0);
        ByteBuffer second = batch(1);
        ByteBuffer third = batch(2);
        append(first);
        append(second);
        questions.remove().complete(null);
        append(third);
        questions.forEach(question -> question.complete(null));
        assertThat(log).usingElementComparator((a, b) -> a == b ? 0 : 1).containsExactly(first, second, third);
    }

    /** Its first batches were in a topic that was deleted and made again. */
    @Test
    void aTransactionOfItsOwnEpochBeginsWithTheFirstSequence() {
        CompletableFuture<Appended> second =
                appends.append(partition, batch(1), "id", SINCE_KIP_890).toCompletableFuture();
        questions.remove().complete(null);
        assertThat(second)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(OutOfOrderSequenceException.class);
        assertThat(log).isEmpty();
        CompletableFuture<Appended> first =
                appends.append(partition, batch(0), "id", SINCE_KIP_890).toCompletableFuture();
        questions.remove().complete(null);
        assertThat(first).isCompleted();
    }

    /** As a client does that writes as since KIP-890 and ends its transactions as before. */
    @ParameterizedTest
    @CsvSource({"7, 0, 1, true", "8, 0, 1, false", "7, 1, 1, false", "7, 0, 0, false"})
    void aTransactionGoesOnInSequenceOnlyAfterABatchOfItsProducerAndEpoch(
            long producerId, short epoch, int batches, boolean appended) {
        ProducerEntry.Batch last = new ProducerEntry.Batch(0, 0, 0, 1);
        producers.add(new ProducerEntry(producerId, epoch, 0, 1, -1, Collections.nCopies(batches, last)));
        CompletableFuture<Appended> next =
                appends.append(partition, batch(1), "id", SINCE_KIP_890).toCompletableFuture();
        questions.remove().complete(null);

        assertThat(next.state()).isEqualTo(appended ? Future.State.SUCCESS : Future.State.FAILED);
        assertThat(log).hasSize(appended ? 1 : 0);
    }

    @Test
    void aRefusedBatchLetsTheNextOneTry() {
        CompletableFuture<Appended> refused = append(batch(0));
        CompletableFuture<Appended> next = append(batch(0));
        questions.remove().completeExceptionally(new InvalidTxnStateException("not begun"));
        assertThat(refused).isCompletedExceptionally();
        questions.remove().complete(null);
        assertThat(next).isCompleted();
        assertThat(log).hasSize(1);
    }
}
