package io.kagami.cli.wire;

import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.client.UnsupportedApi;
import io.kagami.protocol.client.admin.LogCalls;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * Writes records to one partition, one batch after the other, as an idempotent producer: what is sent again because an answer got lost is
 * stored once. Works with brokers from 0.11 on. Blocks; for one thread.
 */
public final class PartitionWriter {
    /** The last version that names topics, which every broker has; from 8 on refusals have texts. */
    private static final int PRODUCE_MAX = 8;

    private static final int TIMEOUT_MS = 30_000;
    private static final int PAUSE_MS = 500;
    /** The leader has it, and gave up waiting for the others. */
    private static final Set<Errors> MAYBE = Set.of(Errors.REQUEST_TIMED_OUT, Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND);

    private static final Set<Errors> TOO_LARGE = Set.of(Errors.MESSAGE_TOO_LARGE, Errors.RECORD_LIST_TOO_LARGE);

    private final Wire wire;
    private final String topic;
    private final int partition;
    private final Duration patience;
    private int leader = -1;
    private long producerId = -1;
    private short producerEpoch;
    private int sequence;
    private long firstOffset = -1;
    private long endOffset = -1;
    private boolean timesReplaced;

    /** Whether an attempt to send the current batch may have stored it. */
    private boolean unknown;

    /** On the clock of {@link System#nanoTime}. */
    private OptionalLong lastSendNanos = OptionalLong.empty();

    /**
     * The partition must exist.
     *
     * @param patience how long a batch is sent again while nobody can take it
     */
    public PartitionWriter(Wire wire, String topic, int partition, Duration patience) {
        this.wire = wire;
        this.topic = topic;
        this.partition = partition;
        this.patience = patience;
    }

    /** Some records were not stored; those before them are. */
    public static final class NotStored extends Refused {
        private static final long serialVersionUID = 1L;
        private final int index;
        private final int culprit;
        private final boolean unknown;

        private NotStored(String message, int index, int culprit, boolean unknown) {
            super(message);
            this.index = index;
            this.culprit = culprit;
            this.unknown = unknown;
        }

        /** Of the first record that is not stored. */
        public int index() {
            return index;
        }

        /** Of the record that the broker objects to, -1 when it named none. */
        public int culprit() {
            return culprit;
        }

        /** No answer came: what is not stored may be all the same. */
        public boolean unknown() {
            return unknown;
        }
    }

    /** Identifies a write in the log: its batches have this producer, sequences from this one on, and offsets from this one on. */
    public record Position(long producerId, int sequence, long offset) {}

    /**
     * The position of the next write.
     *
     * @throws NotStored if the cluster gives no producer ID
     */
    public Position next(LongSupplier highWatermark) {
        if (producerId < 0) {
            begin(0);
        }
        return new Position(producerId, sequence, endOffset < 0 ? highWatermark.getAsLong() : endOffset);
    }

    /** Until the next call, it sends nothing after this time, whatever its patience. */
    public void sendOnlyFor(Duration time) {
        lastSendNanos = OptionalLong.of(System.nanoTime() + time.toNanos());
    }

    /** Offset of the first record that was written, -1 before that. */
    public long firstOffset() {
        return firstOffset;
    }

    /** After the last record that was written. */
    public long endOffset() {
        return endOffset;
    }

    /** The topic gives records the broker's time. */
    public boolean timesReplaced() {
        return timesReplaced;
    }

    /**
     * Returns when all are stored. A batch that is too large for the topic is divided.
     *
     * @throws NotStored with the record from which on they are not
     */
    public void write(List<RecordView> records, Codec codec) {
        write(records, codec, 0);
    }

    private void write(List<RecordView> records, Codec codec, int from) {
        if (producerId < 0) {
            begin(from);
        }
        BatchBuilder batch = new BatchBuilder(codec).producer(producerId, producerEpoch, sequence);
        records.forEach(record -> batch.append(record.timestamp(), record.key(), record.value(), record.headers()));
        PartitionProduceResponse answer = send(batch.build(), from);
        Errors error = Errors.forCode(answer.errorCode());
        if (TOO_LARGE.contains(error) && records.size() > 1) {
            int half = records.size() / 2;
            write(records.subList(0, half), codec, from);
            write(records.subList(half, records.size()), codec, from + half);
            return;
        }
        if (error != Errors.NONE && error != Errors.DUPLICATE_SEQUENCE_NUMBER) {
            throw refused(answer, from, records.size());
        }
        // sequence numbers begin anew after the largest
        sequence = (int) ((sequence + (long) records.size()) & Integer.MAX_VALUE);
        if (answer.baseOffset() >= 0) {
            firstOffset = firstOffset < 0 ? answer.baseOffset() : firstOffset;
            endOffset = answer.baseOffset() + records.size();
        }
    }

    private NotStored refused(PartitionProduceResponse answer, int from, int count) {
        String text = this + " rejected the batch: " + Wire.sentence(answer.errorCode(), answer.errorMessage());
        if (answer.recordErrors().isEmpty()) {
            return new NotStored(text, from, count == 1 ? from : -1, unknown);
        }
        BatchIndexAndErrorMessage first = answer.recordErrors().get(0);
        String why = first.batchIndexErrorMessage();
        return new NotStored(why == null ? text : text + ": " + why, from, from + first.batchIndex(), unknown);
    }

    /** The last answer, which is none that asks to come again. */
    private PartitionProduceResponse send(ByteBuffer batch, int from) {
        long deadline = System.nanoTime() + patience.toNanos();
        unknown = false;
        for (boolean first = true; ; first = false) {
            boolean sent = false;
            String why;
            try {
                Connection connection = wire.connection(leader());
                if (lastSendNanos.isPresent() && System.nanoTime() - lastSendNanos.getAsLong() > 0) {
                    throw new NotStored(this + " did not take the batch in time", from, -1, unknown);
                }
                sent = true;
                PartitionProduceResponse answer =
                        wire.read(connection.send(request(batch.duplicate()), PRODUCE_MAX), PartitionWriter::only);
                Errors error = Errors.forCode(answer.errorCode());
                if (!(error.exception() instanceof RetriableException)) {
                    // a repeat is answered with a time whatever the topic says
                    timesReplaced |= first && answer.logAppendTimeMs() >= 0;
                    return answer;
                }
                unknown |= MAYBE.contains(error);
                why = Wire.sentence(answer.errorCode(), answer.errorMessage());
            } catch (NotStored late) {
                throw late;
            } catch (Refused e) {
                if (e.getCause() instanceof UnsupportedApi) {
                    throw new NotStored(e.getMessage(), from, -1, unknown);
                }
                unknown |= sent;
                why = e.getMessage();
            }
            leader = -1;
            if (System.nanoTime() > deadline || !pause()) {
                throw new NotStored(this + " did not acknowledge the batch after retries: " + why, from, -1, unknown);
            }
        }
    }

    private ProduceRequestData request(ByteBuffer batch) {
        TopicProduceData data = new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(
                        new PartitionProduceData().setIndex(partition).setRecords(RecordBatches.toRecords(batch))));
        return new ProduceRequestData()
                .setAcks((short) -1)
                .setTimeoutMs(TIMEOUT_MS)
                .setTopicData(new TopicProduceDataCollection(List.of(data).iterator()));
    }

    /** A copy: it is looked at when the reply is gone. */
    private static PartitionProduceResponse only(Reply reply) {
        return ((ProduceResponseData) reply.body())
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .duplicate();
    }

    private int leader() {
        if (leader < 0) {
            ClusterMetadata.Topic known = wire.metadata(List.of(topic)).topics().get(topic);
            leader = known == null
                    ? -1
                    : known.partitions().stream()
                            .filter(each -> each.partition() == partition)
                            .mapToInt(ClusterMetadata.PartitionInfo::leader)
                            .findFirst()
                            .orElse(-1);
            if (leader < 0) {
                throw new Refused(this + " has no leader at " + wire.address());
            }
        }
        return leader;
    }

    private void begin(int from) {
        long deadline = System.nanoTime() + patience.toNanos();
        Errors error;
        do {
            Result<LogCalls.ProducerId> result = wire.callAny(LogCalls.initProducerId(null, TIMEOUT_MS));
            error = result.error();
            if (result.ok()) {
                producerId = result.value().id();
                producerEpoch = result.value().epoch();
            }
        } while (error.exception() instanceof RetriableException && System.nanoTime() < deadline && pause());
        if (error != Errors.NONE) {
            throw new NotStored(
                    "Cannot get a producer id from the cluster at " + wire.address() + ": "
                            + Wire.sentence(error.code(), null),
                    from,
                    -1,
                    false);
        }
    }

    /** False when interrupted. */
    private static boolean pause() {
        try {
            return !new CountDownLatch(1).await(PAUSE_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
