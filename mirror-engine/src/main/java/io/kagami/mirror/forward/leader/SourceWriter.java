package io.kagami.mirror.forward.leader;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.ProduceCall;
import io.kagami.mirror.source.TargetClient;
import io.kagami.protocol.client.Connection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;

/** Sends forwarded writes to one source broker. That serves a connection's requests one at a time, so several are opened under load. Used on the mirror's loop only. */
final class SourceWriter {
    private static final int CONNECTIONS_MAX = 8;
    private static final int REQUESTS_PER_CONNECTION = 5;
    private static final int REQUEST_BYTES = 1 << 20;
    private static final long RECONNECT_MS = 250;

    private final MirrorContext mirror;
    private final TargetClient client;
    private final int broker;
    private final Set<ProducerQueue> ready = new LinkedHashSet<>();

    /** With their requests in flight. */
    private final Map<Connection, Integer> connections = new LinkedHashMap<>();

    private boolean connecting;
    private boolean flushing;
    private boolean closed;

    SourceWriter(MirrorContext mirror, TargetClient client, int broker) {
        this.mirror = mirror;
        this.client = client;
        this.broker = broker;
    }

    void offer(ProducerQueue queue) {
        ready.add(queue);
        flushSoon();
    }

    void withdraw(ProducerQueue queue) {
        ready.remove(queue);
    }

    private void flushSoon() {
        if (!flushing && !ready.isEmpty()) {
            flushing = true;
            mirror.executor().post(this::flush);
        }
    }

    private void flush() {
        flushing = false;
        connections.keySet().removeIf(connection -> !connection.open());
        while (!ready.isEmpty() && !closed) {
            Connection idlest = connections.keySet().stream()
                    .min(Comparator.comparing(connections::get))
                    .orElse(null);
            int requests = idlest == null ? REQUESTS_PER_CONNECTION : connections.get(idlest);
            if (requests > 0 && !connecting && connections.size() < CONNECTIONS_MAX) {
                connect();
            }
            if (requests == REQUESTS_PER_CONNECTION) {
                return;
            }
            Map<PartitionName, PendingWrite> writes = take(idlest);
            if (!writes.isEmpty()) {
                send(idlest, writes);
            }
        }
    }

    private void connect() {
        connecting = true;
        mirror.onLoop(
                client.connect(broker),
                connection -> {
                    connecting = false;
                    connections.put(connection, 0);
                    if (closed) {
                        connection.close();
                    }
                    flushSoon();
                },
                failure -> {
                    if (connections.isEmpty()) {
                        ready.forEach(
                                queue -> queue.onUnsendable("the source's leader accepts no connection", failure));
                        ready.clear();
                    }
                    // A source that limits connections is not asked for another one at every request.
                    mirror.executor().after(connections.isEmpty() ? RECONNECT_MS : 20 * RECONNECT_MS, () -> {
                        connecting = false;
                        flushSoon();
                    });
                });
    }

    /** A request has at most one batch for each partition. */
    private Map<PartitionName, PendingWrite> take(Connection connection) {
        Map<PartitionName, PendingWrite> writes = new LinkedHashMap<>();
        long bytes = 0;
        for (Iterator<ProducerQueue> queues = ready.iterator(); queues.hasNext() && bytes < REQUEST_BYTES; ) {
            ProducerQueue queue = queues.next();
            PartitionName at = new PartitionName(
                    queue.partition().id().topic(), queue.partition().id().partition());
            if (!writes.containsKey(at)) {
                queues.remove();
                PendingWrite write = queue.take(connection);
                if (write != null) {
                    writes.put(at, write);
                    bytes += write.bytes();
                }
            }
        }
        return writes;
    }

    private void send(Connection connection, Map<PartitionName, PendingWrite> writes) {
        ProduceCall call = new ProduceCall();
        writes.forEach((at, write) -> call.add(
                at,
                mirror.cluster()
                        .topic(at.topic())
                        .map(LocalTopic::sourceTopicId)
                        .orElse(Uuid.ZERO_UUID),
                write.client().batch()));
        connections.merge(connection, 1, Integer::sum);
        int timeoutMs = Math.min(PendingWrite.WAIT_MS_MAX, mirror.config().requestTimeoutMs() / 4 * 3);
        connection
                .send(call.request(timeoutMs), call.versionMax())
                .thenApply(reply -> {
                    try (reply) {
                        return call.results((ProduceResponseData) reply.body());
                    }
                })
                .whenComplete((results, failure) -> mirror.executor()
                        .post(
                                () -> onResponse(connection, writes, failure == null ? results : Map.of()),
                                () -> writes.values().forEach(write -> write.client()
                                        .refuse(ClientWrite.UNKNOWN_OUTCOME, ForwardLeader.CLOSED))));
    }

    private void onResponse(
            Connection connection,
            Map<PartitionName, PendingWrite> writes,
            Map<PartitionName, PartitionProduceResponse> results) {
        connections.computeIfPresent(connection, (open, requests) -> requests - 1);
        writes.forEach((at, write) -> {
            PartitionProduceResponse result = results.get(at);
            if (result == null || closed) {
                write.queue().onUnknownOutcome(write, "the source has not responded");
            } else {
                write.queue().onResponse(write, result);
            }
        });
        flushSoon();
    }

    void close() {
        closed = true;
        connections.keySet().forEach(Connection::close);
    }
}
