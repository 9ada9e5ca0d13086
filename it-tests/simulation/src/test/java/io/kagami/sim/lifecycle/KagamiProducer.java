package io.kagami.sim.lifecycle;

import io.kagami.protocol.status.MirrorOperation;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.world.Invariant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Writes to Kagami in every role of a topic. It retries as a client does, and restarts after any other error. */
final class KagamiProducer {
    private static final int OPEN_MS_MAX = 500;
    private static final int HANDOVER_MS_MAX = 15_000;

    final Applications applications;
    private final LifecycleWorld world;
    private final History history;
    private final Write.Kind kind;
    private final Map<TopicPartition, Session> sessions = new HashMap<>();

    /** @param starts of the topic when the producer began to write to it */
    private record Session(long producerId, int starts, int sequence) {}

    KagamiProducer(LifecycleWorld world, History history, Write.Kind kind) {
        this.applications = new Applications(world.simulated);
        this.world = world;
        this.history = history;
        this.kind = kind;
    }

    /** Most writes to a topic that should refuse them are left out, because they only cost time. */
    void step(TopicPartition partition) {
        Role role = world.role(partition.topic());
        boolean accepts = role.isWritable() || (role == Role.FORWARDED && kind != Write.Kind.TRANSACTIONAL);
        if (role != Role.ABSENT && (accepts || world.random.nextInt(8) == 0)) {
            write(partition);
        }
    }

    /** Returns whether the write has ended without an error. */
    boolean write(TopicPartition partition) {
        Write write = history.newWrite(partition, kind, false);
        boolean succeeded = world.attempt(() -> {
            switch (kind) {
                case PLAIN -> produce(write, MemoryRecords.withRecords(Compression.NONE, write.record()));
                case IDEMPOTENT -> produceIdempotently(write);
                case TRANSACTIONAL -> transact(write);
            }
        });
        if (!succeeded) {
            applications.client.backOff();
            if (kind == Write.Kind.TRANSACTIONAL) {
                applications.client.retry(LifecycleWorld.PATIENCE_MS, () -> applications.initialize(kind.name()));
            }
        }
        return succeeded;
    }

    long newProducerId() {
        return applications.retry(() -> {
            var response = applications.client.sendToAny(
                    new InitProducerIdRequestData().setTransactionalId(null), InitProducerIdResponseData.class);
            RequestFailed.check(response.errorCode(), "InitProducerId");
            return response.producerId();
        });
    }

    private void produceIdempotently(Write write) {
        int starts = history.starts(write.partition.topic());
        Session session = sessions.remove(write.partition);
        if (session == null || session.starts() != starts) {
            session = new Session(newProducerId(), starts, 0);
        }
        produce(
                write,
                MemoryRecords.withIdempotentRecords(
                        Compression.NONE, session.producerId(), (short) 0, session.sequence(), write.record()));
        sessions.put(write.partition, new Session(session.producerId(), starts, session.sequence() + 1));
    }

    private void produce(Write write, MemoryRecords batch) {
        String topic = write.partition.topic();
        int starts = history.starts(topic);
        long offset = applications.retry(() -> {
            if (history.starts(topic) != starts) {
                throw new RequestFailed(Errors.INVALID_REQUEST, "the application has restarted");
            }
            return applications.records.produce(write.partition, null, batch.slice(0, batch.sizeInBytes()));
        });
        history.acknowledge(write, offset);
        if (world.role(topic) == Role.FORWARDED) {
            world.outcomes.accept(Outcome.FORWARDED_WRITE);
        }
    }

    /** The transaction then ends during the handover, or outlasts its timeout. */
    private void awaitHandover() {
        BooleanSupplier handsOver = () -> world.isRunning(MirrorOperation.Kind.HANDOVER);
        if (world.simulated.scheduler().awaitUntil(HANDOVER_MS_MAX, handsOver)) {
            world.outcomes.accept(Outcome.TRANSACTION_IN_HANDOVER);
            world.simulated
                    .scheduler()
                    .awaitUntil(world.random.nextInt(HANDOVER_MS_MAX), () -> !handsOver.getAsBoolean());
        }
    }

    private void transact(Write write) {
        int starts = history.starts(write.partition.topic());
        Applications.Transaction open = applications.begin(
                kind.name(), write.partition.topic(), write.partition.partition(), Compression.NONE, () ->
                        new SimpleRecord[] {write.record()});
        if (history.starts(write.partition.topic()) == starts
                && !world.role(write.partition.topic()).followsSource()) {
            history.onTransactional(write, open.firstOffset());
        }
        world.simulated.sleep(world.random.nextInt(OPEN_MS_MAX));
        if (world.mix.has(Mix.Option.LONG_TRANSACTIONS) && world.role(write.partition.topic()) == Role.PUSHED) {
            awaitHandover();
        }
        if (world.random.nextInt(8) == 0) {
            // A new instance fences this one, whose commit must have no effect.
            write.committable = false;
            applications.initialize(kind.name());
            world.require(
                    !world.attempt(() -> applications.end(open, true)),
                    Invariant.ISOLATION,
                    () -> "A fenced producer has committed " + write);
            return;
        }
        write.committable = world.random.nextBoolean();
        applications.end(open, write.committable);
        if (write.committable) {
            history.acknowledge(write, open.firstOffset());
        }
    }
}
