package io.kagami.sim.forward;

import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.PATIENCE_MS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.log.core.ProducerAlias;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.sim.client.Client;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Pipelines up to five batches per partition with {@code acks=all}, and retries each until it is acknowledged. A request has one batch for each partition of its node. */
final class Producer {
    private static final int IN_FLIGHT_MAX = 5;
    private static final int PRODUCE_VERSION = 11;
    private static final int BACKOFF_MS_MIN = 100;
    private static final int BACKOFF_MS_MAX = 1_000;
    private static final List<Compression> CODECS =
            List.of(Compression.NONE, Compression.NONE, Compression.gzip().build());

    enum Kind {
        /** Retries only its oldest batch, and lets new batches follow the last retry. */
        JAVA,
        /** Waits for all responses after an error, and then pipelines its retries. */
        LIBRDKAFKA,
        /** A Java client before 2.5 with one batch in flight, which the source sometimes forgets. It then restarts at sequence 0 in the same epoch. */
        OLD_JAVA,
        NOT_IDEMPOTENT
    }

    final Kind kind;

    /** -1 without idempotence. */
    final long id;

    final List<Write> writes = new ArrayList<>();
    final Set<Errors> errors = EnumSet.noneOf(Errors.class);

    /** Decides for each response whether the connection closes instead. */
    BooleanSupplier losesResponse = () -> false;

    /** Gets all requests, as with stale metadata; null follows the leaders. */
    Node pinned;

    /** Whether it takes a new epoch after a sequence error, as clients do. Otherwise that error fails the run. */
    boolean recoversSequence;

    int sequenceRestarts;

    private final ForwardWorld world;
    private final String name;
    private final int timeoutMs;
    private final Client client;
    private final SplittableRandom random;
    private final Map<Integer, Connection> connections = new HashMap<>();

    /** By partition, from the oldest unacknowledged batch on. */
    private final List<Deque<Write>> queues = new ArrayList<>();

    private final int[] sequences = new int[PARTITIONS];
    private final short[] epochs = new short[PARTITIONS];

    /** The partitions in which an attempt may still reach the source. A source that had forgotten the producer would append it again. */
    private final BitSet uncertain = new BitSet();

    private int backoffMs = BACKOFF_MS_MIN;
    private boolean failed;
    private boolean sending;
    private Scheduler.Event nextBurst;

    Producer(ForwardWorld world, String name, Kind kind, int timeoutMs, OptionalLong sourceId) {
        this.world = world;
        this.name = name;
        this.kind = kind;
        this.timeoutMs = timeoutMs;
        this.client = new Client(world.simulated, name, Duration.ofMillis(timeoutMs));
        this.random = world.simulated.scheduler().newRandom();
        this.id = kind == Kind.NOT_IDEMPOTENT ? RecordBatch.NO_PRODUCER_ID : sourceId.orElseGet(() -> newId(client));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            queues.add(new ArrayDeque<>());
        }
    }

    private static long newId(Client client) {
        return client.retry(PATIENCE_MS, () -> {
            var response = client.sendToAny(
                    new InitProducerIdRequestData().setTransactionalId(null), InitProducerIdResponseData.class);
            RequestFailed.check(response.errorCode(), "InitProducerId");
            return response.producerId();
        });
    }

    /** Writes bursts until {@link #stop}. */
    void start(int pauseMsMax) {
        burst();
        nextBurst = world.simulated.scheduler().after(random.nextInt(pauseMsMax), () -> start(pauseMsMax));
    }

    /** The retries continue. */
    void stop() {
        if (nextBurst != null) {
            nextBurst.cancel();
        }
    }

    void burst() {
        for (int left = random.nextInt(1, random.nextInt(4) == 0 ? 2 * IN_FLIGHT_MAX : 3); left > 0; left--) {
            int partition = random.nextInt(PARTITIONS);
            if (queues.get(partition).size() <= IN_FLIGHT_MAX) {
                write(partition);
            }
        }
    }

    /** Does not wait. */
    Write write(int partition) {
        String key = name + "/" + writes.size();
        SimpleRecord[] records = new SimpleRecord[random.nextInt(1, 3)];
        Arrays.setAll(records, i -> new SimpleRecord(world.source.env.wallMs(), Utils.utf8(key), new byte[i]));
        if (kind == Kind.OLD_JAVA
                && queues.get(partition).isEmpty()
                && !uncertain.get(partition)
                && random.nextBoolean()) {
            world.target.forget(
                    world.log(partition),
                    ProducerAlias.of(id, world.mirror.topic(TOPIC).forwarding().namespace()));
        }
        Write write = new Write(key, partition, nextBatch(partition, records));
        writes.add(write);
        queues.get(partition).add(write);
        wake();
        return write;
    }

    private MemoryRecords nextBatch(int partition, SimpleRecord... records) {
        Compression codec = CODECS.get(random.nextInt(CODECS.size()));
        int sequence = sequences[partition];
        sequences[partition] += records.length;
        return kind == Kind.NOT_IDEMPOTENT
                ? MemoryRecords.withRecords(codec, records)
                : MemoryRecords.withIdempotentRecords(codec, id, epochs[partition], sequence, records);
    }

    /** A new epoch stands for the new producer ID that an old client takes when it cannot continue. */
    private void restartSequence(int partition, boolean newEpoch) {
        if (newEpoch) {
            epochs[partition]++;
        } else {
            sequenceRestarts++;
        }
        sequences[partition] = 0;
        for (Write write : queues.get(partition)) {
            write.records = nextBatch(partition, Write.contents(write.records).toArray(SimpleRecord[]::new));
        }
    }

    /** As a client does by itself after an error on another topic (KIP-360). */
    void bumpEpochIfIdle() {
        if (isIdle()) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                epochs[partition]++;
            }
            Arrays.fill(sequences, 0);
        }
    }

    /** Lets further batches leave before an error arrives. */
    void delayResponses(int ms) {
        for (Node node : world.simulated.nodes()) {
            world.simulated
                    .network()
                    .link(node.machine().address(), client.process().address())
                    .delay(ms, 0);
        }
    }

    void disconnect() {
        world.simulated.network().reset(client.process().address(), remote -> true);
    }

    boolean isIdle() {
        return queues.stream().allMatch(Deque::isEmpty);
    }

    Stream<Write> unacknowledged() {
        return queues.stream().flatMap(Deque::stream).filter(write -> !write.isAcknowledged());
    }

    private void wake() {
        if (!sending) {
            sending = true;
            world.simulated.scheduler().afterNanos(client.process(), 0, this::sendAll);
        }
    }

    private void sendAll() {
        while (failed || !sendable().isEmpty()) {
            if (failed) {
                backOff();
            }
            try {
                sendNext();
            } catch (RequestFailed e) {
                world.simulated.note(name, e.getMessage());
                failed = true;
            }
        }
        sending = false;
    }

    private void backOff() {
        world.simulated.sleep(backoffMs);
        if (backoffMs == BACKOFF_MS_MAX && unacknowledged().noneMatch(write -> write.inFlight)) {
            client.backOff();
        }
        client.refresh();
        backoffMs = Math.min(BACKOFF_MS_MAX, 2 * backoffMs);
        failed = false;
    }

    /** The next batch of each partition that has one. */
    private List<Write> sendable() {
        List<Write> next = new ArrayList<>();
        for (Deque<Write> queue : queues) {
            queue.stream()
                    .limit(kind == Kind.OLD_JAVA ? 1 : IN_FLIGHT_MAX)
                    .filter(write -> !write.inFlight && !write.isAcknowledged())
                    .findFirst()
                    .filter(write -> write.attempts == 0 || mayRetry(write, queue))
                    .ifPresent(next::add);
        }
        return next;
    }

    private boolean mayRetry(Write write, Deque<Write> queue) {
        return switch (kind) {
            case JAVA, OLD_JAVA -> write == queue.peek();
            case LIBRDKAFKA -> queue.stream().dropWhile(other -> other != write).noneMatch(later -> later.inFlight);
            case NOT_IDEMPOTENT -> true;
        };
    }

    private void sendNext() {
        List<Write> next = sendable();
        if (next.isEmpty()) {
            return;
        }
        int partition = next.get(random.nextInt(next.size())).partition;
        int node = leader(partition);
        if (!connections.containsKey(node) || !connections.get(node).open()) {
            connections.put(node, client.connect(node));
        }
        // Responses may have arrived during the metadata request or the connect.
        List<Write> batches = sendable().stream()
                .filter(write -> leader(write.partition) == node)
                .toList();
        if (!batches.isEmpty()) {
            send(connections.get(node), batches);
        }
    }

    private int leader(int partition) {
        return pinned == null ? client.leader(new TopicPartition(TOPIC, partition)) : pinned.id();
    }

    private void send(Connection connection, List<Write> batches) {
        var topic = new ProduceRequestData.TopicProduceData().setName(TOPIC);
        for (Write write : batches) {
            write.inFlight = true;
            write.attempts++;
            topic.partitionData()
                    .add(new ProduceRequestData.PartitionProduceData()
                            .setIndex(write.partition)
                            .setRecords(write.records));
        }
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(timeoutMs);
        request.topicData().add(topic);
        world.simulated.note(
                name, "sends " + batches + " to node " + connection.node().id());
        connection
                .send(request, PRODUCE_VERSION)
                .handle((reply, failure) -> {
                    try (reply) {
                        onResponse(connection, batches, reply);
                    }
                    return null;
                })
                .exceptionally(failure -> {
                    world.simulated.scheduler().fail(failure.getCause());
                    return null;
                });
    }

    /** @param reply null if the connection has closed */
    private void onResponse(Connection connection, List<Write> batches, Reply reply) {
        if (reply == null || !connections.containsValue(connection) || losesResponse.getAsBoolean()) {
            batches.forEach(write -> onResult(write, Errors.NETWORK_EXCEPTION, -1));
            if (connections.values().remove(connection)) {
                connection.close();
            }
        } else {
            var results = ((ProduceResponseData) reply.body())
                    .responses()
                    .iterator()
                    .next()
                    .partitionResponses();
            for (Write write : batches) {
                var result = results.stream()
                        .filter(each -> each.index() == write.partition)
                        .findAny()
                        .orElseThrow();
                Errors error = Errors.forCode(result.errorCode());
                onResult(
                        write,
                        error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && isDeposedAfterStop(connection, write)
                                ? Errors.NOT_LEADER_OR_FOLLOWER
                                : error,
                        result.baseOffset());
            }
        }
        wake();
    }

    /** Such a node checks sequences against its own stale log, as in Kafka. Unlike this client, one that tracks leader epochs does not return to it. */
    private boolean isDeposedAfterStop(Connection connection, Write write) {
        return world.isStopped()
                && world.mirror.topic(TOPIC).partition(write.partition).leader()
                        != connection.node().id();
    }

    private void onResult(Write write, Errors error, long offset) {
        world.simulated.note(name, write.name + " gets " + (error == Errors.NONE ? "offset " + offset : error));
        Deque<Write> queue = queues.get(write.partition);
        write.inFlight = false;
        if (error == Errors.NONE) {
            Violation.require(offset >= 0, Invariant.DURABILITY, () -> write + " is acknowledged without an offset");
            write.offset = offset;
            backoffMs = BACKOFF_MS_MIN;
            while (!queue.isEmpty() && queue.peek().isAcknowledged()) {
                queue.remove();
            }
        } else if (kind == Kind.OLD_JAVA && error == Errors.UNKNOWN_PRODUCER_ID) {
            restartSequence(write.partition, uncertain.get(write.partition));
        } else if (sequenceRestarts > 0 && error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && world.isStopped()) {
            // Unlike the source, Kagami's log has not forgotten the producer.
            restartSequence(write.partition, true);
        } else if (recoversSequence && error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
            restartSequence(write.partition, true);
        } else {
            if (error != Errors.NOT_ENOUGH_REPLICAS) {
                uncertain.set(write.partition);
            }
            Violation.require(
                    error.exception() instanceof RetriableException
                            || (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && write != queue.peek()),
                    Invariant.RETRIABLE_ERRORS,
                    () -> write + " gets " + error);
            errors.add(error);
            failed = true;
        }
    }
}
