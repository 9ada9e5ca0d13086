package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.fetch.core.AnswerSize;
import io.kagami.mirror.copy.fetch.core.LinkWindow;
import io.kagami.mirror.core.copy.FetchPlan;
import io.kagami.mirror.core.copy.FetchSession;
import io.kagami.mirror.core.copy.FetchSession.Plan;
import io.kagami.mirror.core.copy.FetchSession.Slot;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.loop.Moment;
import io.kagami.mirror.source.Dialect;
import io.kagami.mirror.source.FetchRequests;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.MalformedFrame;
import io.kagami.protocol.records.RecordSlices;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches many partitions from one source broker as a consumer, in one fetch session. The session has at most one request in flight
 * while one response is being appended. Partitions with a backlog move to a {@link CatchUp}. A lost connection fails no partition and
 * is retried indefinitely. Used on the mirror's loop only.
 */
@SuppressWarnings("ReferenceEquality") // a new connection is another one, even to the same broker
final class SourceFetcher implements CatchUp.Owner, SessionMeasurement {
    private static final Logger LOG = LoggerFactory.getLogger(SourceFetcher.class);
    private static final short FETCH = 1;
    private static final int UNAPPENDED_RESPONSES_MAX = 1;

    /** Replaces the long poll while a catch-up uses the same connection. */
    private static final int POLL_MS = 25;
    /** A larger response is worth its requests, so the next fetch does not linger. */
    private static final int LINGER_BYTES_MAX = 256 << 10;
    /** An empty catch-up keeps its connections for this long. */
    private static final long CATCH_UP_IDLE_MS = 10_000;
    /** A partition that was caught up this recently stays in the session if a response has no room for it. */
    private static final long RECENT_MS = 5_000;
    /** How much longer than two fetch waits a measurement counts as current. */
    private static final long CURRENT_MS = 5_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Listener listener;
    private final int node;
    private final FetchConnector connector;
    private final FetchThrottle throttle;
    private final FlightBudget budget;
    private final HeldResponses unappended;
    private final FetchSession<SourceKey> session = new FetchSession<>();
    private final Map<SourceKey, PartitionFetch> parts = new HashMap<>();
    private final Map<Uuid, String> names = new HashMap<>();
    private int withoutId;

    /** One of these partitions caused an oversized response. Each is requested alone once. */
    private final Set<SourceKey> suspects = new LinkedHashSet<>();
    /** Partitions whose topic id and log have not been compared with this leader's. */
    private final Set<PartitionFetch> uncompared = new LinkedHashSet<>();
    /** The only partition of the request in flight, or null. */
    private SourceKey alone;

    /** The shortest request on this connection. */
    private long roundTripMs = Long.MAX_VALUE;
    /** Null unless a partition has or recently had a backlog. */
    private CatchUp catchUp;

    private long catchUpUsedAtMs;
    private int version;
    private Connection connection;
    private Dialect dialect;
    private int versionMax;
    private boolean sessionById;
    private boolean inFlight;
    private boolean paused;
    /** The timer that ends the pause. */
    private MirrorExecutor.Cancel pauseTimer = () -> {};
    /** Whether the pause is due to Kagami's own throttle. */
    private boolean paced;

    private boolean waitingForBudget;
    private boolean pumpPosted;
    private final AnswerSize size = new AnswerSize();
    /** The quota or throttle that limits fetching, or null. */
    private Notice slowedBy;

    /** Partitions that no response has reported since they were added. */
    private final Set<PartitionFetch> unreported = new LinkedHashSet<>();

    private Moment measuredAt = Moment.NEVER;
    private Moment measuredBefore = Moment.NEVER;
    private Moment requestedAt = Moment.NEVER;
    private boolean throttled;

    private Moment respondedAt = Moment.NEVER;
    private Moment previousResponseAt = Moment.NEVER;
    private boolean closed;

    /** Handles responses and errors. */
    interface Listener {
        /** Handles batches from a catch-up, which continue the log at {@code position}. The walk has verified their checksums. */
        void onBatches(
                SourceFetcher from,
                PartitionFetch part,
                Slot position,
                ByteBuffer batches,
                Walk walk,
                ResponseBuffer buffer);

        /** Handles one partition of a current response. To keep its data, retain the buffer. */
        void onPartition(
                SourceFetcher from,
                PartitionFetch part,
                Slot requested,
                FetchResponseData.PartitionData data,
                ResponseBuffer buffer);

        /** The broker's Fetch version has no topic ids and may not detect divergence, so these partitions must be compared before they are fetched. */
        void onUncompared(List<PartitionFetch> parts);

        /** The connection failed or was lost, and is retried. */
        void onLost(SourceFetcher from, Throwable why);

        /** The response exceeds the size limit even when the partition is requested alone. */
        void onTooLarge(PartitionFetch part, Notice cause);

        /** The broker cannot be fetched from, so all its partitions fail. */
        void onUnusable(SourceFetcher from, Notice cause);
    }

    /** @param throttle common to all connections of the mirror */
    SourceFetcher(
            MirrorContext mirror,
            SourceCluster source,
            int node,
            FetchThrottle throttle,
            FlightBudget budget,
            Listener listener) {
        this.budget = budget;
        this.throttle = throttle;
        this.mirror = mirror;
        this.source = source;
        this.node = node;
        this.listener = listener;
        this.connector = new FetchConnector(mirror.executor(), source, node, this::onRoundTrip);
        this.unappended = new HeldResponses(mirror.executor(), budget, this::pump);
        this.versionMax = source.fetchVersionMax();
        budget.join();
    }

    int node() {
        return node;
    }

    /** Null while disconnected. */
    Connection connection() {
        return connection;
    }

    /** That of the last connection; null before the first. */
    @Override
    public Dialect dialect() {
        return dialect;
    }

    boolean connected() {
        return connection != null && connection.open();
    }

    /** Whether the session identifies topics by name instead of by id. */
    boolean byName() {
        return !sessionById;
    }

    /** Since when and why the broker does not respond, or null. */
    Notice trouble() {
        return connector.trouble();
    }

    /** The quota or throttle that limits fetching, or null. */
    Notice slowedBy() {
        return slowedBy == null && catchUp != null ? catchUp.slowedBy() : slowedBy;
    }

    /** The time of the last response. */
    Moment respondedAt() {
        return respondedAt;
    }

    /** The time of the response before the last. */
    Moment previousResponseAt() {
        return previousResponseAt;
    }

    /**
     * When the last request was sent whose response covered the whole session. The source read its high watermarks after that time.
     */
    Moment measuredAt() {
        return measuredAt;
    }

    /** The value of {@link #measuredAt} before the response that is being processed. */
    Moment measuredBefore() {
        return measuredBefore;
    }

    /** When the request was sent whose response is being processed. */
    Moment requestedAt() {
        return requestedAt;
    }

    /** Whether responses keep a measurement of that time up to date. One that a quota has emptied (KIP-219) does not. */
    boolean isCurrent(Moment at) {
        return connected()
                && !throttled
                && at.ageMs(mirror.executor()) <= 2L * mirror.config().fetch().waitMs() + CURRENT_MS;
    }

    @Override
    public OptionalLong currentAgeMs() {
        return source.isReachable() && measuredAt.isKnown() && isCurrent(measuredAt)
                ? OptionalLong.of(measuredAt.ageMs(mirror.executor()))
                : OptionalLong.empty();
    }

    boolean isEmpty() {
        return parts.isEmpty();
    }

    Collection<PartitionFetch> parts() {
        return List.copyOf(parts.values());
    }

    void add(PartitionFetch part, Slot slot) {
        if (parts.put(part.sourceKey(), part) == null) {
            if (part.sourceKey().topicId().equals(Uuid.ZERO_UUID)) {
                withoutId++;
            } else {
                names.put(part.sourceKey().topicId(), part.sourceKey().topic());
            }
        }
        session.put(part.sourceKey(), slot);
        if (!part.assignment().takeComparison(slot.leaderEpoch())) {
            uncompared.add(part);
        }

        unreported.add(part);
        pumpSoon();
    }

    /** Sets the position for the next request. */
    void move(PartitionFetch part, Slot slot) {
        backlog(part).ifPresentOrElse(backlog -> backlog.move(slot), () -> session.put(part.sourceKey(), slot));
    }

    private Optional<Backlog> backlog(PartitionFetch part) {
        return catchUp == null ? Optional.empty() : catchUp.find(part);
    }

    boolean isCatchingUp(PartitionFetch part) {
        return backlog(part).isPresent();
    }

    /** Of the partition's next request; null if this fetcher does not have it. */
    Slot position(PartitionFetch part) {
        return backlog(part).map(Backlog::position).orElseGet(() -> session.slot(part.sourceKey()));
    }

    /** The leader epoch in the partition's requests, or -1 if this fetcher does not have it. */
    int epochOf(PartitionFetch part) {
        Slot slot = position(part);
        return slot == null ? -1 : slot.leaderEpoch();
    }

    void remove(PartitionFetch part) {
        if (parts.remove(part.sourceKey()) != null && part.sourceKey().topicId().equals(Uuid.ZERO_UUID)) {
            withoutId--;
        }
        // A topic can have further partitions here, so the unused names are dropped together.
        if (names.size() > 2 * parts.size()) {
            names.keySet()
                    .retainAll(parts.keySet().stream().map(SourceKey::topicId).collect(Collectors.toSet()));
        }
        session.remove(part.sourceKey());
        unreported.remove(part);
        if (catchUp != null) {
            catchUp.remove(part);
        }
        pumpSoon();
    }

    void close() {
        if (!closed) {
            endCatchUp();
            budget.leave();
            connector.close();
            if (connected() && session.id() != 0) {
                source.closeFetchSession(node, session.id());
            }
        }
        closed = true;
        parts.clear();
        if (connection != null) {
            connection.close();
        }
    }

    void pumpSoon() {
        if (!pumpPosted) {
            pumpPosted = true;
            mirror.executor().post(() -> {
                pumpPosted = false;
                pump();
            });
        }
    }

    private void pump() {
        pumpSession();
        if (catchUp == null) {
            return;
        }
        long nowMs = mirror.executor().elapsedMs();
        if (!catchUp.isEmpty()) {
            catchUpUsedAtMs = nowMs;
            catchUp.pump();
        } else if (nowMs - catchUpUsedAtMs > CATCH_UP_IDLE_MS) {
            endCatchUp();
        }
    }

    private void endCatchUp() {
        if (catchUp != null) {
            catchUp.close();
            catchUp = null;
        }
    }

    /** Moves the partitions that a response has left behind from the session to the catch-up. */
    private void moveBacklogs(Map<PartitionFetch, Slot> reported, int responseBytes, long tookMs) {
        reported.forEach((part, requested) -> {
            Slot position = session.slot(part.sourceKey());
            if (position == null || !part.assignment().isTracked() || !hasBacklog(part, requested, position)) {
                return;
            }
            if (catchUp == null) {
                LinkWindow window = new LinkWindow(roundTripMs, responseBytes, tookMs, FetchPipeline.ioThreads());
                catchUp = new CatchUp(mirror, source, connection, throttle, budget, window, this);
            }
            session.remove(part.sourceKey());
            part.assignment().onLeftSession();
            catchUp.add(part, position, version);
            throttle.onBacklogFound();
        });
    }

    private boolean hasBacklog(PartitionFetch part, Slot requested, Slot position) {
        boolean advanced = position.offset() > requested.offset();
        boolean crowdedOut = position.equals(requested) && part.caughtUpAt().ageMs(mirror.executor()) > RECENT_MS;
        return position.offset() < part.sourceEnd()
                && (advanced || crowdedOut)
                && part.assignment().mayLeaveSession(position.offset());
    }

    @Override
    public void onRangeResponse() {
        onAnyResponse();
        catchUpUsedAtMs = mirror.executor().elapsedMs();
        if (session.isEmpty()) {
            slowedBy = null;
            throttled = false;
        }
    }

    private void onAnyResponse() {
        previousResponseAt = respondedAt;
        respondedAt = Moment.now(mirror.executor());
        source.reachable();
    }

    @Override
    public void append(PartitionFetch part, Slot position, ByteBuffer batches, Walk walk, ResponseBuffer buffer) {
        listener.onBatches(this, part, position, batches, walk, buffer);
    }

    @Override
    public void takeBack(PartitionFetch part, Slot position) {
        session.put(part.sourceKey(), position);
        unreported.add(part);
        pumpSoon();
    }

    @Override
    public boolean isSessionThrottled() {
        return paused && slowedBy != null;
    }

    private void pumpSession() {
        if (closed
                || inFlight
                || paused
                || connector.busy()
                || session.isEmpty()
                || unappended.count() > UNAPPENDED_RESPONSES_MAX) {
            return;
        }
        if (connection == null) {
            connector.connect(this::onConnected, cause -> listener.onUnusable(this, cause), why -> lost(null, why));
            return;
        }
        if (waitingForBudget) {
            return;
        }
        if (source.probes().needsQuota(node)) {
            slowedBy = FetchThrottle.SOURCE_QUOTA;
            pauseFor(FetchThrottle.YIELD_MS);
            return;
        }
        if (versionMax != source.fetchVersionMax()) {
            endCatchUp();
            versionMax = source.fetchVersionMax();
            session.reset();
            uncompared.addAll(parts.values());
        }
        int supportedVersion = Math.min(versionMax, connection.version(FETCH).orElse(FetchRequests.VERSION_MIN));
        if (!uncompared.isEmpty()) {
            List<PartitionFetch> some = List.copyOf(uncompared);
            uncompared.clear();
            if (supportedVersion < FetchRequests.BY_ID) {
                listener.onUncompared(some.stream()
                        .filter(part -> parts.get(part.sourceKey()) == part)
                        .toList());
                pumpSoon(); // for the remaining partitions
                return;
            }
        }
        long nowMs = mirror.executor().elapsedMs();
        long wait = throttle.sessionDelayMs();
        if (wait > 0) {
            slowedBy = FetchThrottle.OWN_THROTTLE;
            pauseFor(Math.min(wait, FetchThrottle.PAUSE_MAX_MS));
            paced = true;
            return;
        }
        FetchPlan.Limits most = mirror.config().fetch();
        FetchPlan.Limits limits =
                FetchPlan.within(most, Math.min(size.within(most.responseBytes()), throttle.bytesPerSecond()));
        long granted = budget.take(FetchPlan.shareMin(limits), limits.responseBytes(), this::budgetIsBack);
        if (granted == 0) {
            waitingForBudget = true;
            return;
        }
        boolean byId = withoutId == 0 && supportedVersion >= FetchRequests.BY_ID;
        version = byId ? supportedVersion : Math.min(supportedVersion, FetchRequests.BY_ID - 1);
        if (byId != sessionById) {
            session.reset(); // a session is by name or by id, never both
            sessionById = byId;
        }
        suspects.retainAll(parts.keySet());
        alone = suspects.isEmpty() ? null : suspects.iterator().next();
        Plan<SourceKey> plan = alone == null ? session.next() : session.alone(alone);
        FetchRequestData request =
                FetchRequests.of(plan, FetchPlan.within(limits, granted), version, dialect, source::fencingEpoch);
        if (alone != null || sharesConnection()) {
            request.setMaxWaitMs(0); // do not delay the other partitions
        }
        inFlight = true;
        requestedAt = Moment.now(mirror.executor());
        Connection used = connection;
        FetchThrottle.Rates rates = throttle.rates();
        int timeoutMs = mirror.config().fetchTimeoutMs();
        mirror.onLoop(
                used.send(request, version),
                reply -> {
                    size.answered(reply.sizeInBytes(), mirror.executor().elapsedMs() - nowMs, timeoutMs);
                    throttle.spendInSession(reply.sizeInBytes(), rates);
                    linger(reply.sizeInBytes(), nowMs);
                    onResponse(used, plan, granted, nowMs, reply);
                },
                failure -> {
                    if (mirror.executor().elapsedMs() - nowMs >= timeoutMs) {
                        size.timedOut(request.maxBytes());
                    }
                    budget.give(granted);
                    lost(used, failure);
                });
    }

    private void linger(int responseBytes, long sentAtMs) {
        long delayMs =
                sentAtMs + mirror.policy().copy().lingerMs() - mirror.executor().elapsedMs();
        if (delayMs > 0 && responseBytes < LINGER_BYTES_MAX && !paused) {
            pauseFor(delayMs);
        }
    }

    private boolean sharesConnection() {
        return catchUp != null && catchUp.needsSessionConnection();
    }

    private void budgetIsBack() {
        mirror.executor().post(() -> {
            waitingForBudget = false;
            pump();
        });
    }

    private void onResponse(Connection used, Plan<SourceKey> plan, long granted, long sentAtMs, Reply reply) {
        long nowMs = mirror.executor().elapsedMs();
        ResponseBuffer buffer = unappended.hold(reply, granted);
        try {
            if (used != connection || closed) {
                return;
            }
            inFlight = false;
            suspects.remove(alone);
            connector.succeeded();
            onRoundTrip(nowMs - sentAtMs);
            onAnyResponse();
            FetchResponseData body = (FetchResponseData) reply.body();
            if (body.errorCode() != 0) {
                onSessionError(Errors.forCode(body.errorCode()));
                return;
            }
            session.onAnswer(body.sessionId());
            source.learn(body.nodeEndpoints());
            measuredBefore = measuredAt;
            boolean anyRecords = false;
            Map<PartitionFetch, Slot> reported = new LinkedHashMap<>();
            for (FetchResponseData.FetchableTopicResponse topic : body.responses()) {
                String name = topic.topicId().equals(Uuid.ZERO_UUID) ? topic.topic() : names.get(topic.topicId());
                for (FetchResponseData.PartitionData data : topic.partitions()) {
                    boolean records =
                            data.records() != null && RecordSlices.of(data).remaining() > 0;
                    anyRecords |= records;
                    if (!records && data.errorCode() == 0 && data.preferredReadReplica() >= 0) {
                        source.onRedirect();
                    }
                    onPartition(plan, name, topic.topicId(), data, buffer, reported);
                }
            }
            throttled = body.throttleTimeMs() > 0 && body.responses().isEmpty();
            if (!throttled && alone == null) {
                measuredAt = requestedAt;
                requestUnreported(plan);
                if (anyRecords && !closed && suspects.isEmpty()) {
                    moveBacklogs(reported, reply.sizeInBytes(), nowMs - sentAtMs);
                }
            }
            slowedBy = body.throttleTimeMs() > 0 ? FetchThrottle.SOURCE_QUOTA : null;
            if (body.throttleTimeMs() > 0) {
                pauseFor(Math.min(body.throttleTimeMs(), FetchThrottle.PAUSE_MAX_MS));
            } else if (source.redirects() && !anyRecords) {
                // A redirecting leader responds without waiting.
                pauseFor(Math.max(0, sentAtMs + mirror.config().fetch().waitMs() - nowMs));
            } else if (sharesConnection() && !anyRecords) {
                pauseFor(Math.max(0, sentAtMs + POLL_MS - nowMs));
            }
        } finally {
            buffer.walked();
            pump();
        }
    }

    private void onPartition(
            Plan<SourceKey> plan,
            String name,
            Uuid id,
            FetchResponseData.PartitionData data,
            ResponseBuffer buffer,
            Map<PartitionFetch, Slot> reported) {
        if (name == null) {
            return; // removed meanwhile
        }
        // A response by name has no topic id, but the session has only one id per name.
        SourceKey key = new SourceKey(name, id, data.partitionIndex());
        if (!parts.containsKey(key) && id.equals(Uuid.ZERO_UUID)) {
            key = new SourceKey(name, source.topicId(name), data.partitionIndex());
        }
        Slot requested = session.asked(key, plan.number());
        PartitionFetch part = parts.get(key);
        if (requested != null && part != null) {
            reported.put(part, requested);
            part.owner().fetchChanged();
            listener.onPartition(this, part, requested, data, buffer);
        }
    }

    /** An incremental response omits an unchanged partition that was removed and added again. Only a full fetch tells its high watermark. */
    private void requestUnreported(Plan<SourceKey> plan) {
        unreported.removeIf(part -> part.assignment().isTracked());
        if (unreported.removeIf(part -> session.asked(part.sourceKey(), plan.number()) != null) && !plan.full()) {
            session.reset();
        }
    }

    /** Continues without waiting for the appends in flight. */
    void writeOffResponses() {
        unappended.writeOff();
        if (catchUp != null) {
            catchUp.writeOffResponses();
        }
        pumpSoon();
    }

    private void onSessionError(Errors error) {
        if (error == Errors.FETCH_SESSION_ID_NOT_FOUND) {
            session.evicted();
        } else {
            session.reset();
        }
        boolean sessionOnly = error == Errors.FETCH_SESSION_ID_NOT_FOUND
                || error == Errors.INVALID_FETCH_SESSION_EPOCH
                || error == Errors.FETCH_SESSION_TOPIC_ID_ERROR;
        mirror.meters().fetchError(error.name());
        if (!sessionOnly) {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("sourceBroker", node)
                    .addKeyValue("error", error)
                    .log("The source broker rejected a fetch request");
            pauseFor(mirror.config().fetchBackoffMs());
        }
    }

    /** Pauses requests after throttling or an error. */
    private void pauseFor(long delayMs) {
        pauseTimer.cancel();
        paused = true;
        paced = false;
        pauseTimer = mirror.executor().after(delayMs, () -> {
            paused = false;
            pump();
        });
    }

    /** Ends a pause that was computed for the previous throttle. */
    void rateChanged() {
        if (paused && paced) {
            pauseTimer.cancel();
            paused = false;
        }
        pumpSoon();
    }

    private void onConnected(Connection made) {
        connection = made;
        dialect = Dialect.of(made);
        session.reset();
        made.closed().whenComplete((why, bug) -> mirror.executor().post(() -> lost(made, why)));
        connector.calibrate(made, roundTripMs, this::pump);
    }

    private void onRoundTrip(long ms) {
        roundTripMs = Math.min(roundTripMs, ms);
    }

    private static boolean malformed(Throwable why) {
        for (Throwable t = why; t != null; t = t.getCause()) {
            if (t instanceof MalformedFrame) {
                return true;
            }
        }
        return false;
    }

    /** Finds the cause of an oversized response: a partition fails only if it was requested alone. */
    private void suspect(Throwable why) {
        PartitionFetch culprit =
                alone == null && parts.size() == 1 ? parts.values().iterator().next() : parts.get(alone);
        if (culprit == null) {
            suspects.addAll(parts.keySet());
            return;
        }
        suspects.remove(culprit.sourceKey());
        listener.onTooLarge(culprit, StatusCode.FETCH_TOO_LARGE.of("reason", Texts.reason(why)));
    }

    private void lost(Connection which, Throwable why) {
        if (closed || which != connection) {
            return;
        }
        if (connection != null) {
            connection.close();
        }
        endCatchUp();
        if (inFlight && malformed(why)) {
            suspect(why);
        }
        roundTripMs = Long.MAX_VALUE;
        connection = null;
        inFlight = false;
        session.reset();
        uncompared.addAll(parts.values());
        listener.onLost(this, why);
        connector.backOff(why, this::pump);
    }
}
