package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.network.Session;
import io.kagami.broker.partition.ParkedFetch;
import io.kagami.protocol.codec.SliceRecords;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Incremental fetch sessions (KIP-227): a client names its partitions once, later requests carry changes only, and answers leave out what
 * has not changed. Thread-safe.
 *
 * <p>Bounded by slots and by partitions held. When full, a session makes room if its connection is gone, or if it has not been used
 * for two minutes, or if it has lived that long and is smaller than the new one; otherwise the new client is served without a session.
 * Another broker's session can displace any client's, and a client cannot displace one that is in use.
 */
final class FetchSessions {
    /** The heap of a partition that has its own topic name of 63 characters; about half of it is typical. */
    private static final int PARTITION_BYTES = 320;

    static final long EVICT_MS = 120_000;
    private static final int NAME_CHARACTERS_PER_PARTITION = 64;
    private static final int INITIAL_EPOCH = 0;
    private static final int FINAL_EPOCH = -1;
    private static final short TOPIC_IDS_FROM = 13;

    /** Names a partition as the client does: by name below version 13, by id from there on. */
    record Named(String topic, Uuid topicId, int partition) implements Comparable<Named> {
        private static final Comparator<Named> ORDER = Comparator.comparingInt(Named::partition)
                .thenComparing(Named::topic, Comparator.nullsFirst(Comparator.naturalOrder()))
                .thenComparing(Named::topicId, Comparator.nullsFirst(Comparator.naturalOrder()));

        /** A hash map needs the order to stay fast if a client chooses colliding keys. */
        @Override
        public int compareTo(Named other) {
            return ORDER.compare(this, other);
        }

        /** What it counts towards the limit on partitions. The topic need not exist, so its name can have any length. */
        int weight() {
            return topic == null ? 1 : 1 + topic.length() / NAME_CHARACTERS_PER_PARTITION;
        }
    }

    /** What a client wants of one partition. Only a follower gives its log start offset and its high watermark. */
    record Wanted(
            Named key,
            long offset,
            int bytesMax,
            int currentLeaderEpoch,
            int lastFetchedEpoch,
            long startOffset,
            long highWatermark)
            implements Comparable<Wanted> {
        @Override
        public int compareTo(Wanted other) {
            return key.compareTo(other.key);
        }

        Wanted withKey(Named equal) {
            return new Wanted(
                    equal, offset, bytesMax, currentLeaderEpoch, lastFetchedEpoch, startOffset, highWatermark);
        }

        /** Whether a follower that serves consumers is waiting for this high watermark. */
        boolean lacksHighWatermark(PartitionData response) {
            return highWatermark < response.highWatermark();
        }
    }

    /** A partition of a session and what the client last heard of it. */
    private static final class Cached {
        private Wanted wanted;
        private long highWatermark = -1;
        private long logStartOffset = -1;

        Cached(Wanted wanted) {
            this.wanted = wanted;
        }
    }

    private static final class FetchSession {
        private final int id;
        private final boolean byId;
        private final long createdMs;
        private final Session connection;
        /** Null for a client, whose requests read all partitions. */
        private final ActivePartitions active;

        private LinkedHashMap<Named, Cached> partitions = new LinkedHashMap<>();
        private int peakSize;
        private int epoch = 1;
        private long usedMs;

        FetchSession(int id, boolean byId, long nowMs, Session connection) {
            this.id = id;
            this.byId = byId;
            this.createdMs = nowMs;
            this.usedMs = nowMs;
            this.connection = connection;
            this.active = connection.isBroker() ? new ActivePartitions() : null;
        }

        void add(Cached cached) {
            partitions.put(cached.wanted.key(), cached);
            if (active != null) {
                active.activate(cached.wanted.key());
            }
        }

        boolean remove(Named key) {
            if (active != null) {
                active.remove(key);
            }
            return partitions.remove(key) != null;
        }
    }

    private final int slots;
    private final long partitionsMax;
    private final InstantSource clock;
    private final Random random;
    private final Map<Integer, FetchSession> sessions = new HashMap<>();
    private long partitionsHeld;

    FetchSessions(int slots, long partitionsMax, InstantSource clock, Random random) {
        this.partitionsMax = partitionsMax;
        this.slots = slots;
        this.clock = clock;
        this.random = random;
    }

    static long partitionsFor(long bytes) {
        return bytes / PARTITION_BYTES;
    }

    synchronized int size() {
        return sessions.size();
    }

    /** What one request asks for, whatever of it came from a session. */
    synchronized Turn open(FetchRequestData request, short version, Session connection) {
        int id = request.sessionId();
        int epoch = request.sessionEpoch();
        boolean byId = version >= TOPIC_IDS_FROM;
        Map<Named, Wanted> named = named(request, byId);
        if (epoch == INITIAL_EPOCH || epoch == FINAL_EPOCH) {
            remove(find(id, connection));
            return new Turn(Errors.NONE, List.copyOf(named.values()), null, epoch == INITIAL_EPOCH, byId, connection);
        }
        FetchSession session = find(id, connection);
        if (session == null) {
            return Turn.refused(this, Errors.FETCH_SESSION_ID_NOT_FOUND);
        }
        if (session.epoch != epoch) {
            return Turn.refused(this, Errors.INVALID_FETCH_SESSION_EPOCH);
        }
        if (session.byId != byId) {
            return Turn.refused(this, Errors.FETCH_SESSION_TOPIC_ID_ERROR);
        }
        update(session, named, request, byId);
        if (partitionsHeld > partitionsMax) {
            remove(session);
            return Turn.refused(this, Errors.FETCH_SESSION_ID_NOT_FOUND);
        }
        if (session.partitions.isEmpty()) {
            remove(session);
            return new Turn(Errors.NONE, List.of(), null, false, byId, connection);
        }
        session.epoch = session.epoch == Integer.MAX_VALUE ? 1 : session.epoch + 1;
        session.usedMs = clock.millis();
        if (session.active != null) {
            session.active.onRequest();
            return new Turn(Errors.NONE, List.of(), session, false, byId, connection);
        }
        List<Wanted> all = new ArrayList<>(session.partitions.size());
        session.partitions.values().forEach(each -> all.add(each.wanted));
        return new Turn(Errors.NONE, List.copyOf(all), session, false, byId, connection);
    }

    /**
     * A topic is gone. Sessions that have it end: their clients begin anew, so that what they were told of it is not taken for the state of a
     * topic that gets its name, or its id, later.
     */
    synchronized void end(String topic, Uuid topicId, int partitions) {
        List<FetchSession> ending = new ArrayList<>();
        for (FetchSession session : sessions.values()) {
            for (int p = 0; p < partitions; p++) {
                if (session.partitions.containsKey(key(topic, topicId, p, session.byId))) {
                    ending.add(session);
                    break;
                }
            }
        }
        ending.forEach(this::remove);
    }

    private void update(FetchSession session, Map<Named, Wanted> named, FetchRequestData request, boolean byId) {
        named.forEach((key, wanted) -> {
            Cached cached = session.partitions.get(key);
            if (cached == null) {
                session.add(new Cached(wanted));
                partitionsHeld += key.weight();
            } else {
                cached.wanted = wanted.withKey(cached.wanted.key()); // Keeps one copy of the name.
                session.add(cached);
            }
        });
        session.peakSize = Math.max(session.peakSize, session.partitions.size());
        for (FetchRequestData.ForgottenTopic topic : request.forgottenTopicsData()) {
            for (int partition : topic.partitions()) {
                Named key = key(topic.topic(), topic.topicId(), partition, byId);
                if (session.remove(key)) {
                    partitionsHeld -= key.weight();
                }
            }
        }
        if (session.partitions.size() < session.peakSize / 2) {
            // A hash map keeps its largest array, which the limit does not count.
            session.partitions = new LinkedHashMap<>(session.partitions);
            session.peakSize = session.partitions.size();
        }
    }

    private static Map<Named, Wanted> named(FetchRequestData request, boolean byId) {
        LinkedHashMap<Named, Wanted> all = new LinkedHashMap<>();
        for (FetchRequestData.FetchTopic topic : request.topics()) {
            for (FetchRequestData.FetchPartition each : topic.partitions()) {
                Named key = key(topic.topic(), topic.topicId(), each.partition(), byId);
                all.put(
                        key,
                        new Wanted(
                                key,
                                each.fetchOffset(),
                                each.partitionMaxBytes(),
                                each.currentLeaderEpoch(),
                                each.lastFetchedEpoch(),
                                each.logStartOffset(),
                                each.highWatermark()));
            }
        }
        return all;
    }

    private static Named key(String topic, Uuid topicId, int partition, boolean byId) {
        return byId ? new Named(null, topicId, partition) : new Named(topic, Uuid.ZERO_UUID, partition);
    }

    /** Null also for the session of another user, which would reveal that user's topics, and for a client that names a follower's. */
    private FetchSession find(int id, Session connection) {
        FetchSession session = sessions.get(id);
        return session != null
                        && session.connection.principal().equals(connection.principal())
                        && (session.active == null || connection.isBroker())
                ? session
                : null;
    }

    private void remove(FetchSession session) {
        if (session != null && sessions.remove(session.id) != null) {
            partitionsHeld -= session.partitions.keySet().stream()
                    .mapToLong(Named::weight)
                    .sum();
        }
    }

    /** A session for a client that asked for one, or null when there is no room. */
    private FetchSession create(int size, long weight, boolean byId, Session connection) {
        if (weight > partitionsMax) {
            return null;
        }
        long now = clock.millis();
        while (sessions.size() >= slots || partitionsHeld + weight > partitionsMax) {
            FetchSession victim = victim(size, now, connection.isBroker());
            if (victim == null) {
                return null;
            }
            remove(victim);
        }
        int id;
        do {
            id = 1 + random.nextInt(Integer.MAX_VALUE);
        } while (sessions.containsKey(id));
        FetchSession session = new FetchSession(id, byId, now, connection);
        sessions.put(id, session);
        return session;
    }

    private FetchSession victim(int size, long now, boolean forBroker) {
        FetchSession oldest = null;
        FetchSession smallest = null;
        for (FetchSession each : sessions.values()) {
            if (each.connection.closed()) {
                return each;
            }
            if (oldest == null || each.usedMs < oldest.usedMs) {
                oldest = each;
            }
            if (!each.connection.isBroker()
                    && (forBroker || (now - each.createdMs > EVICT_MS && each.partitions.size() < size))
                    && (smallest == null || each.partitions.size() < smallest.partitions.size())) {
                smallest = each;
            }
        }
        return oldest != null && now - oldest.usedMs > EVICT_MS ? oldest : smallest;
    }

    /** Makes the answer of a full request; opens a session when asked and possible. */
    private synchronized int store(Turn turn, Map<Wanted, PartitionData> data) {
        long weight = data.keySet().stream()
                .mapToLong(wanted -> wanted.key().weight())
                .sum();
        FetchSession session = create(data.size(), weight, turn.byId, turn.connection);
        if (session == null) {
            return 0;
        }
        data.forEach((wanted, answer) -> {
            Cached cached = new Cached(wanted);
            remember(cached, answer);
            session.add(cached);
        });
        partitionsHeld += weight;
        return session.id;
    }

    /** Keeps what the client does not know yet. */
    private synchronized Map<Wanted, PartitionData> changed(FetchSession session, Map<Wanted, PartitionData> data) {
        Map<Wanted, PartitionData> news = new LinkedHashMap<>();
        data.forEach((wanted, answer) -> {
            Cached cached = session.partitions.get(wanted.key());
            boolean records = answer.records() instanceof SliceRecords slice && slice.sizeInBytes() > 0;
            if (cached == null) {
                // forgotten by a later request that overtook this one; what was read must still be sent
                if (records) {
                    news.put(wanted, answer);
                }
                return;
            }
            if (records || differs(session, cached, wanted, answer)) {
                news.put(wanted, answer);
                remember(cached, answer);
                if (records) {
                    // served now, so last in line next time: no partition starves behind a busy one
                    session.remove(wanted.key());
                    session.add(cached);
                }
            }
        });
        return news;
    }

    private static boolean differs(FetchSession session, Cached cached, Wanted wanted, PartitionData answer) {
        return answer.errorCode() != Errors.NONE.code()
                || answer.highWatermark() != cached.highWatermark
                || answer.logStartOffset() != cached.logStartOffset
                || missedLogStart(session, wanted, answer)
                || wanted.lacksHighWatermark(answer)
                || answer.preferredReadReplica() >= 0
                || answer.divergingEpoch().epoch() >= 0;
    }

    /** A follower that did not apply a response, or only truncated its log, cannot join the ISR until it is sent the log start offset again. */
    private static boolean missedLogStart(FetchSession session, Wanted wanted, PartitionData answer) {
        return session.connection.isBroker() && wanted.startOffset() < answer.logStartOffset();
    }

    /** After an error or a divergence, the next response includes the partition in any case. */
    private static void remember(Cached cached, PartitionData answer) {
        boolean applied = answer.errorCode() == Errors.NONE.code()
                && answer.divergingEpoch().epoch() < 0;
        cached.highWatermark = applied ? answer.highWatermark() : -1;
        cached.logStartOffset = answer.logStartOffset();
    }

    /** One request: its partitions in the order to serve them, and how to answer. */
    final class Turn {
        private final Errors error;
        private final List<Wanted> partitions;
        private final FetchSession session;
        private final boolean wantsSession;
        private final boolean byId;
        private final Session connection;

        private Turn(
                Errors error,
                List<Wanted> partitions,
                FetchSession session,
                boolean wantsSession,
                boolean byId,
                Session connection) {
            this.error = error;
            this.partitions = partitions;
            this.session = session;
            this.wantsSession = wantsSession;
            this.byId = byId;
            this.connection = connection;
        }

        private static Turn refused(FetchSessions owner, Errors error) {
            return owner.new Turn(error, List.of(), null, false, false, null);
        }

        /** Not NONE: the session is unknown or out of step; nothing is to be read. */
        Errors error() {
            return error;
        }

        private boolean parks() {
            return session != null && session.active != null;
        }

        /** Whether the request has no partition, not even a parked one. */
        boolean isEmpty() {
            return session == null && partitions.isEmpty();
        }

        /** Those to read now, which leaves out the parked ones. */
        List<Wanted> partitions() {
            if (!parks()) {
                return partitions;
            }
            List<Wanted> active = new ArrayList<>();
            synchronized (FetchSessions.this) {
                session.active.list().forEach(key -> active.add(session.partitions.get(key).wanted));
            }
            return active;
        }

        List<Wanted> allPartitions() {
            if (parks()) {
                session.active.activateAll();
            }
            return partitions();
        }

        /** As {@link ActivePartitions#park}, unless the follower must still be sent the data. */
        boolean park(Wanted wanted, PartitionData data, LongSupplier replicaClock, Predicate<ParkedFetch> replica) {
            if (!parks()) {
                return false;
            }
            synchronized (FetchSessions.this) {
                Cached cached = session.partitions.get(wanted.key());
                return cached != null
                        && cached.wanted.equals(wanted)
                        && !differs(session, cached, wanted, data)
                        && session.active.park(wanted.key(), replicaClock, replica);
            }
        }

        /** See {@link ActivePartitions#await}. */
        void awaitParked(Runnable wake) {
            if (parks()) {
                session.active.await(wake);
            }
        }

        /** @param data in the order of {@link #partitions()} */
        FetchResponseData answer(Map<Wanted, PartitionData> data) {
            FetchResponseData response = new FetchResponseData().setErrorCode(error.code());
            Map<Wanted, PartitionData> shown = data;
            if (session != null) {
                response.setSessionId(session.id);
                shown = changed(session, data);
            } else if (wantsSession) {
                response.setSessionId(store(this, data));
            }
            FetchableTopicResponse topic = null;
            for (Map.Entry<Wanted, PartitionData> each : shown.entrySet()) {
                Named key = each.getKey().key();
                if (topic == null || !sameTopic(topic, key)) {
                    topic = new FetchableTopicResponse()
                            .setTopic(key.topic() == null ? "" : key.topic())
                            .setTopicId(key.topicId());
                    response.responses().add(topic);
                }
                topic.partitions().add(each.getValue());
            }
            return response;
        }

        private boolean sameTopic(FetchableTopicResponse topic, Named key) {
            return byId ? topic.topicId().equals(key.topicId()) : topic.topic().equals(key.topic());
        }
    }
}
