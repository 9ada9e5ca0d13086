package io.kagami.mirror.runtime;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.ConnectionClosed;
import io.kagami.protocol.client.Node;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.MalformedFrame;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** A connection to one simulated broker, with a fetch session as KIP-227 has it. */
final class SimConnection implements Connection {
    private final Sim sim;
    private final SimSource source;
    private final SimClient client;
    private final Node node;
    private final CompletableFuture<ConnectionClosed> closed = new CompletableFuture<>();
    private final List<CompletableFuture<Reply>> inFlight = new ArrayList<>();

    private final Map<Key, Cached> session = new LinkedHashMap<>();
    private int sessionId;
    private int sessionEpoch;
    /** Of the fetch that is being served. */
    private int fetchVersion;

    private int waitMs;

    private record Key(Uuid topicId, int partition) {}

    private static final class Cached {
        FetchPartition asked;
        String name;
        long toldEnd = -2;
        long toldStart = -2;
    }

    SimConnection(Sim sim, SimSource source, SimClient client, int nodeId) {
        this.sim = sim;
        this.source = source;
        this.client = client;
        this.node = source.nodes.get(nodeId);
    }

    @Override
    public Node node() {
        return node;
    }

    @Override
    public OptionalInt version(short apiKey) {
        boolean old = source.fetchVersion < 12 && apiKey == 9;
        return OptionalInt.of(apiKey == 1 ? source.fetchVersion : old ? 5 : 9);
    }

    @Override
    public boolean open() {
        return !closed.isDone();
    }

    @Override
    public CompletableFuture<ConnectionClosed> closed() {
        return closed;
    }

    void cut() {
        cut(new ConnectionClosed("closed by peer", null));
    }

    private void cut(ConnectionClosed why) {
        closed.complete(why);
        List.copyOf(inFlight).forEach(future -> future.completeExceptionally(why));
        inFlight.clear();
    }

    @Override
    public void close() {
        cut();
    }

    @Override
    public CompletableFuture<Reply> send(ApiMessage request, int versionMax) {
        CompletableFuture<Reply> future = new CompletableFuture<>();
        if (!open()) {
            return CompletableFuture.failedFuture(new ConnectionClosed("closed", null));
        }
        inFlight.add(future);
        sim.after(source.link == null ? 1 + sim.latency(30) : source.link.oneWayMs(), () -> {
            if (future.isDone()) {
                return;
            }
            if (request instanceof ListGroupsRequestData) {
                answer(future, source.groups.list(node.id()), 100);
            } else if (request instanceof OffsetFetchRequestData offsets) {
                answer(future, source.groups.fetch(node.id(), offsets), 100);
            } else if (request instanceof MetadataRequestData) {
                answer(future, new MetadataResponseData().setClusterId(source.clusterId), 100);
            } else if (request instanceof FetchRequestData ranges
                    && ranges.sessionEpoch() < 0
                    && ranges.sessionId() == 0) {
                begin(ranges, versionMax);
                fetchRanges(future, ranges);
            } else {
                begin((FetchRequestData) request, versionMax);
                fetch(future, (FetchRequestData) request, true);
            }
        });
        return future;
    }

    private void answer(CompletableFuture<Reply> future, ApiMessage body, int size) {
        transmit(size, () -> {
            if (size > source.frameBytesMax && open()) {
                // as the client does when it reads the length of such a frame
                String why = "a frame of " + size + " bytes, at most " + source.frameBytesMax + " are accepted";
                cut(new ConnectionClosed(why, new MalformedFrame(why)));
            }
            if (inFlight.removeIf(f -> f == future)) {
                future.complete(client.reply(body, size));
            }
        });
    }

    private void begin(FetchRequestData request, int versionMax) {
        fetchVersion = Math.min(source.fetchVersion, versionMax);
        waitMs = request.maxWaitMs();
        if (request.sessionEpoch() <= 0) {
            source.sessions.remove(request.sessionId());
        }
    }

    private void fetch(CompletableFuture<Reply> future, FetchRequestData request, boolean first) {
        FetchResponseData body = new FetchResponseData();
        if (first) {
            client.fetching.add(this);
            source.fetches++;
            Errors refused = accept(request);
            if (refused != Errors.NONE) {
                answer(future, body.setErrorCode(refused.code()), 60);
                return;
            }
        }
        if (source.throttleMs > 0 && sim.chance(source.emptied)) {
            answer(future, throttled(request, source.throttleMs), 60);
            return;
        }
        int size = 100;
        int left = request.maxBytes();
        boolean full = request.sessionEpoch() <= 0;
        boolean urgent = full;
        Map<Uuid, FetchableTopicResponse> topics = new LinkedHashMap<>();
        for (Map.Entry<Key, Cached> e : session.entrySet()) {
            PartitionData data = read(e.getKey(), e.getValue(), left, size == 100);
            int bytes = data.records().sizeInBytes();
            size += bytes;
            left -= bytes;
            if (full || news(e.getValue(), data)) {
                urgent |= bytes > 0 || data.errorCode() != 0 || source.redirects;
                topics.computeIfAbsent(e.getKey().topicId(), id -> topic(id, e.getValue().name))
                        .partitions()
                        .add(data);
            }
        }
        if (!urgent && first) {
            sim.after(request.maxWaitMs(), () -> {
                if (!future.isDone()) {
                    fetch(future, request, false);
                }
            });
            return;
        }
        int overQuotaMs = source.overQuotaMs(size - 100);
        if (overQuotaMs > 0) {
            answer(future, throttled(request, overQuotaMs), 60);
            return;
        }
        if (full && sessionId != 0) {
            source.sessions.add(sessionId);
        }
        topics.forEach((id, t) -> t.partitions().forEach(p -> remember(new Key(id, p.partitionIndex()), p)));
        body.setSessionId(sessionId)
                .setThrottleTimeMs(source.throttleMs)
                .setResponses(new ArrayList<>(topics.values()));
        answer(future, body, size);
    }

    /** A request outside the session, which it leaves unchanged. */
    private void fetchRanges(CompletableFuture<Reply> future, FetchRequestData request) {
        source.fetches++;
        FetchResponseData body = new FetchResponseData().setThrottleTimeMs(source.throttleMs);
        int bytes = 0;
        for (FetchTopic topic : request.topics()) {
            FetchableTopicResponse response = topic(topic.topicId(), topic.topic());
            body.responses().add(response);
            for (FetchPartition partition : topic.partitions()) {
                Cached cached = new Cached();
                cached.asked = partition;
                cached.name = topic.topic();
                if (fetchVersion >= 12 && partition.lastFetchedEpoch() < 0 && partition.fetchOffset() > 0) {
                    source.rangesAhead++;
                }
                PartitionData data = read(
                        new Key(topic.topicId(), partition.partition()),
                        cached,
                        request.maxBytes() - bytes,
                        bytes == 0);
                bytes += data.records().sizeInBytes();
                response.partitions().add(data);
            }
        }
        int throttleMs =
                source.throttleMs > 0 && sim.chance(source.emptied) ? source.throttleMs : source.overQuotaMs(bytes);
        answer(future, throttleMs > 0 ? throttled(request, throttleMs) : body, throttleMs > 0 ? 60 : 100 + bytes);
    }

    private void transmit(int size, Runnable deliver) {
        if (source.link == null) {
            sim.after(sim.latency(30), deliver);
        } else {
            source.link.send(this, size, deliver);
        }
    }

    private FetchResponseData throttled(FetchRequestData request, int throttleMs) {
        return new FetchResponseData()
                .setSessionId(request.sessionEpoch() <= 0 ? 0 : sessionId)
                .setThrottleTimeMs(throttleMs);
    }

    /** The answer to a request for one partition outside of any session. */
    FetchResponseData alone(FetchRequestData request, int versionMax) {
        begin(request, versionMax);
        if (request.topics().isEmpty()) {
            return new FetchResponseData();
        }
        if (source.throttleMs > 0 && sim.chance(source.emptied)) {
            return throttled(request, source.throttleMs);
        }
        FetchTopic topic = request.topics().get(0);
        Cached cached = new Cached();
        cached.asked = topic.partitions().get(0);
        cached.name = topic.topic();
        PartitionData data = read(new Key(topic.topicId(), cached.asked.partition()), cached, request.maxBytes(), true);
        int overQuotaMs = source.overQuotaMs(data.records().sizeInBytes());
        if (overQuotaMs > 0) {
            return throttled(request, overQuotaMs);
        }
        return new FetchResponseData()
                .setResponses(List.of(topic(topic.topicId(), topic.topic()).setPartitions(List.of(data))));
    }

    private FetchableTopicResponse topic(Uuid id, String name) {
        FetchableTopicResponse topic = new FetchableTopicResponse();
        return fetchVersion < 13 ? topic.setTopic(name) : topic.setTopicId(id);
    }

    private Errors accept(FetchRequestData request) {
        if (request.sessionEpoch() <= 0) {
            session.clear();
            sessionId = request.sessionEpoch() < 0 || sim.chance(0.1) ? 0 : 1 + sim.random.nextInt(1000);
            sessionEpoch = 1;
        } else {
            if (request.sessionId() != sessionId || sim.chance(0.02)) {
                source.sessions.remove(sessionId);
                sessionId = -1;
                return Errors.FETCH_SESSION_ID_NOT_FOUND;
            }
            if (request.sessionEpoch() != sessionEpoch) {
                throw new AssertionError("session epoch " + request.sessionEpoch() + ", expected " + sessionEpoch);
            }
            sessionEpoch++;
        }
        request.topics().forEach(t -> t.partitions().forEach(p -> {
            Cached cached = session.computeIfAbsent(new Key(t.topicId(), p.partition()), k -> new Cached());
            cached.asked = p;
            cached.name = t.topic();
            if (fetchVersion < 12 && p.lastFetchedEpoch() != -1) {
                throw new AssertionError("version " + fetchVersion + " has no lastFetchedEpoch");
            }
        }));
        request.forgottenTopicsData().forEach(t -> t.partitions().forEach(p -> {
            if (session.remove(new Key(t.topicId(), p)) == null) {
                throw new AssertionError("a partition that is not in the session was forgotten");
            }
        }));
        return Errors.NONE;
    }

    private static boolean news(Cached cached, PartitionData data) {
        return data.records().sizeInBytes() > 0
                || data.errorCode() != 0
                || data.preferredReadReplica() >= 0
                || data.divergingEpoch().endOffset() >= 0
                || data.highWatermark() != cached.toldEnd
                || data.logStartOffset() != cached.toldStart;
    }

    private void remember(Key key, PartitionData data) {
        Cached cached = session.get(key);
        cached.toldEnd = data.highWatermark();
        cached.toldStart = data.logStartOffset();
    }

    private PartitionData read(Key key, Cached cached, int left, boolean atLeastOne) {
        FetchPartition asked = cached.asked;
        PartitionData data = new PartitionData()
                .setPartitionIndex(key.partition())
                .setHighWatermark(-1)
                .setLogStartOffset(-1)
                .setRecords(MemoryRecords.EMPTY);
        SimSource.SimTopic topic = fetchVersion < 13 ? source.topics.get(cached.name) : byId(key.topicId());
        if (topic == null || key.partition() >= topic.partitions.size()) {
            boolean byName = fetchVersion < 13;
            return data.setErrorCode((byName ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.UNKNOWN_TOPIC_ID).code());
        }
        SimSourceLog log = topic.partitions.get(key.partition()).at(node.id());
        Errors error = source.refusal(SimClient.leaderError(log, node.id(), asked.currentLeaderEpoch()));
        if (error != Errors.NONE) {
            if (sim.chance(0.5)) {
                data.currentLeader().setLeaderId(log.leader).setLeaderEpoch(log.epoch);
            }
            return data.setErrorCode(error.code());
        }
        if (source.redirects && fetchVersion >= 11) {
            return data.setPreferredReadReplica(node.id() % source.nodes.size() + 1)
                    .setHighWatermark(log.say(false))
                    .setLogStartOffset(log.start);
        }
        if (asked.lastFetchedEpoch() >= 0) {
            long[] end = log.endOfEpoch(asked.lastFetchedEpoch());
            if (end[0] < 0) {
                return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
            }
            if (end[0] < asked.lastFetchedEpoch() || end[1] < asked.fetchOffset()) {
                data.divergingEpoch().setEpoch((int) end[0]).setEndOffset(end[1]);
                return data.setHighWatermark(log.say(false)).setLogStartOffset(log.start);
            }
        }
        if (asked.fetchOffset() < log.start || asked.fetchOffset() > log.end) {
            return data.setErrorCode(Errors.OFFSET_OUT_OF_RANGE.code());
        }
        MemoryRecords records = waitMs < source.remoteReadMs
                ? MemoryRecords.EMPTY
                : batches(log, asked.fetchOffset(), Math.min(left, asked.partitionMaxBytes()), atLeastOne);
        boolean early = records.sizeInBytes() > 0 && sim.chance(0.1);
        return data.setHighWatermark(log.say(early))
                .setLogStartOffset(log.start)
                .setRecords(records);
    }

    private MemoryRecords batches(SimSourceLog log, long from, int bytesMax, boolean atLeastOne) {
        List<Batch> chosen = new ArrayList<>();
        int bytes = 0;
        byte[] partial = new byte[0];
        for (Batch batch : log.history
                .tailMap(Objects.requireNonNullElse(log.history.floorKey(from), 0L))
                .values()) {
            if (batch.next() <= from) {
                continue;
            }
            if (batch.next() > log.shown()) {
                break;
            }
            if (bytes + batch.bytes().length > bytesMax && !(chosen.isEmpty() && atLeastOne)) {
                partial = Arrays.copyOf(
                        batch.bytes(), source.link == null || chosen.isEmpty() ? 0 : Math.max(0, bytesMax - bytes));
                break;
            }
            chosen.add(batch);
            bytes += batch.bytes().length;
        }
        ByteBuffer buffer = ByteBuffer.allocate(bytes + partial.length);
        chosen.forEach(batch -> buffer.put(batch.bytes()));
        buffer.put(partial).flip();
        if (bytes > 0 && sim.chance(source.flips)) {
            flip(buffer, chosen, log.shown());
        }
        if (!chosen.isEmpty() && sim.chance(source.lies)) {
            lie(log, buffer, chosen);
        }
        return MemoryRecords.readableRecords(buffer);
    }

    /** One bit of one batch, but not of its leader epoch, which nothing in the batch protects. */
    private void flip(ByteBuffer buffer, List<Batch> batches, long shown) {
        int victim = sim.random.nextInt(batches.size());
        int at = batches.subList(0, victim).stream()
                .mapToInt(b -> b.bytes().length)
                .sum();
        int in = sim.random.nextInt(batches.get(victim).bytes().length);
        if (in < 12 || in >= 16) {
            byte right = buffer.get(at + in);
            buffer.put(at + in, (byte) (right ^ (1 << sim.random.nextInt(8))));
            long base = BatchHeader.baseOffset(buffer, at);
            Batch hit = batches.get(victim);
            long above = victim + 1 < batches.size() ? batches.get(victim + 1).base() : shown;
            boolean inHoleBefore = base >= end(hit.before()) && base < hit.base();
            boolean inHoleBehind = base > hit.base() && base + hit.next() - hit.base() <= above;
            if (inHoleBefore || inHoleBehind) {
                buffer.put(at + in, right); // the batch could be there as well: no checksum has its offset
                return;
            }
            sim.tell(() -> "a bit of byte " + in + " of " + batches.get(victim) + " flips on the way");
        }
    }

    /** Where the last batch ends that the source still has. */
    private static long end(Batch last) {
        Batch at = last;
        while (at != null && at.removed()) {
            at = at.before();
        }
        return at == null ? 0 : at.next();
    }

    /** One batch with an epoch that no leader has. */
    private void lie(SimSourceLog log, ByteBuffer buffer, List<Batch> chosen) {
        int which = sim.random.nextInt(chosen.size());
        int at = chosen.subList(0, which).stream()
                .mapToInt(b -> b.bytes().length)
                .sum();
        BatchHeader.stampLeaderEpoch(buffer, at, log.epoch + 1000);
        sim.tell(() -> chosen.get(which) + " is sent with epoch " + (log.epoch + 1000));
    }

    private SimSource.SimTopic byId(Uuid id) {
        return source.topics.values().stream()
                .filter(topic -> topic.id.equals(id))
                .findFirst()
                .orElse(null);
    }
}
