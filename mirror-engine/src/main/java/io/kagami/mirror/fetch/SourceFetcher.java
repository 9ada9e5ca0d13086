package io.kagami.mirror.fetch;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorExecutor;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.AnswerSize;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.FetchPlan;
import io.kagami.mirror.core.FetchSession;
import io.kagami.mirror.core.FetchSession.Plan;
import io.kagami.mirror.core.FetchSession.Slot;
import io.kagami.mirror.source.FetchRequests;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceKey;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.codec.MalformedFrame;
import io.kagami.protocol.records.RecordSlices;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to one source broker that fetches many partitions in one session, as a plain consumer. At most one request is in
 * flight, and at most one answer waits for its appends while the next is fetched. Losing the connection is no failure of a partition: it
 * reconnects for ever. Used on the mirror's loop only.
 */
final class SourceFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(SourceFetcher.class);
    private static final short FETCH = 1;
    private static final int ANSWERS_UNAPPENDED_MAX = 1;
    private static final int THROTTLE_MAX_MS = 60_000;
    private static final int YIELD_MS = 100;
    private static final String SOURCE_QUOTA = "throttled by a source quota";

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Listener listener;
    private final int node;
    private final FetchConnector connector;
    private final ByteRate rate;
    private final FlightBudget budget;
    private final FetchSession<SourceKey> session = new FetchSession<>();
    private final Map<SourceKey, PartitionFetch> parts = new HashMap<>();
    private final Map<Uuid, String> names = new HashMap<>();
    private int withoutId;

    /** One of these made an answer that was too large: each is asked for alone once. */
    private final Set<SourceKey> suspects = new LinkedHashSet<>();
    /** Of these it is not known whether the leader has the same topic, and a log that goes on where ours ends. */
    private final Set<PartitionFetch> uncompared = new LinkedHashSet<>();
    /** What the request in flight asks for alone, or null. */
    private SourceKey alone;

    private Connection connection;
    private int versionMax;
    private boolean sessionById;
    private boolean inFlight;
    private boolean silent;
    /** Ends the silence. */
    private MirrorExecutor.Cancel silence = () -> {};
    /** Our own rate is the reason for it. */
    private boolean paced;

    private int unappended;
    private boolean waitingForBudget;
    private boolean pumpPosted;
    private final AnswerSize size = new AnswerSize();
    /** Why less is fetched than there is, or null. */
    private String slowedBy;

    /** Partitions that no response has reported since they were added. */
    private final Set<PartitionFetch> unreported = new LinkedHashSet<>();

    private long measuredAtMs = -1;
    private long measuredBeforeMs = -1;
    private long requestedAtMs = -1;
    private boolean throttled;

    private long answeredAtMs = -1;
    private long answeredBeforeMs = -1;
    private boolean closed;

    /** Who makes use of the answers. */
    interface Listener {
        /** One partition's part of an answer that is not stale. Data that is kept is retained on {@code answer}. */
        void onPartition(
                SourceFetcher from,
                PartitionFetch part,
                Slot asked,
                FetchResponseData.PartitionData data,
                ResponseBuffer answer);

        /**
         * Before they are fetched: of this broker, which is asked by name and may not compare logs by itself, it is not known whether it has the
         * same topics, and logs that go on where ours end.
         */
        void onUncompared(List<PartitionFetch> parts);

        /** The connection is gone or was never made; it is tried again. */
        void onLost(SourceFetcher from, Throwable why);

        /** The source can't be made to answer for this partition within the bounds of an answer, also when it is asked for alone. */
        void onTooLarge(PartitionFetch part, String text);

        /** It can't work on this broker: all its partitions fail with the text. */
        void onUnusable(SourceFetcher from, String text);
    }

    /** @param rate common to all connections of the mirror */
    SourceFetcher(
            MirrorContext mirror,
            SourceCluster source,
            int node,
            ByteRate rate,
            FlightBudget budget,
            Listener listener) {
        this.budget = budget;
        this.rate = rate;
        this.mirror = mirror;
        this.source = source;
        this.node = node;
        this.listener = listener;
        this.connector = new FetchConnector(mirror.executor(), source, node);
        this.versionMax = source.fetchVersionMax();
        budget.join();
    }

    int node() {
        return node;
    }

    /** The connection that there is, or null. */
    Connection connection() {
        return connection;
    }

    boolean connected() {
        return connection != null && connection.open();
    }

    /** Whether the source tells topics by their names alone. */
    boolean byName() {
        return !sessionById;
    }

    /** Since when and why this broker gives no answers, a sentence; null while it does, and before the first attempt. */
    String trouble() {
        return connector.trouble();
    }

    /** Why less is fetched than there is, or null. */
    String slowedBy() {
        return slowedBy;
    }

    /** When the last answer came, in ms; -1 before the first. */
    long answeredAtMs() {
        return answeredAtMs;
    }

    /** When the answer before it came. */
    long answeredBeforeMs() {
        return answeredBeforeMs;
    }

    /**
     * When the last request was sent whose response covered the whole session; -1 before the first. The source read its high watermarks after that time.
     */
    long measuredAtMs() {
        return measuredAtMs;
    }

    /** The value of {@link #measuredAtMs} before the response that is being processed. */
    long measuredBeforeMs() {
        return measuredBeforeMs;
    }

    /** When the request was sent whose response is being processed. */
    long requestedAtMs() {
        return requestedAtMs;
    }

    /** Whether the last response was empty because of a quota (KIP-219). */
    boolean throttled() {
        return throttled;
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

    /** The next request asks from this slot on. */
    void move(PartitionFetch part, Slot slot) {
        session.put(part.sourceKey(), slot);
    }

    /** Leader epoch that requests for the partition carry; -1 when it is not here. */
    int epochOf(PartitionFetch part) {
        Slot slot = session.slot(part.sourceKey());
        return slot == null ? -1 : slot.leaderEpoch();
    }

    void remove(PartitionFetch part) {
        if (parts.remove(part.sourceKey()) != null && part.sourceKey().topicId().equals(Uuid.ZERO_UUID)) {
            withoutId--;
        }
        session.remove(part.sourceKey());
        unreported.remove(part);
        pumpSoon();
    }

    void close() {
        if (!closed) {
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

    private void pumpSoon() {
        if (!pumpPosted) {
            pumpPosted = true;
            mirror.executor().post(() -> {
                pumpPosted = false;
                pump();
            });
        }
    }

    private void pump() {
        if (closed
                || inFlight
                || silent
                || connector.busy()
                || parts.isEmpty()
                || unappended > ANSWERS_UNAPPENDED_MAX) {
            return;
        }
        if (connection == null) {
            connector.connect(this::onConnected, text -> listener.onUnusable(this, text), why -> lost(null, why));
            return;
        }
        if (waitingForBudget) {
            return;
        }
        if (source.probes().needsQuota(node)) {
            slowedBy = SOURCE_QUOTA;
            silentFor(YIELD_MS);
            return;
        }
        if (versionMax != source.fetchVersionMax()) {
            versionMax = source.fetchVersionMax();
            session.reset();
            uncompared.addAll(parts.values());
        }
        int speaks = Math.min(versionMax, connection.version(FETCH).orElse(FetchRequests.VERSION_MIN));
        if (!uncompared.isEmpty()) {
            List<PartitionFetch> some = List.copyOf(uncompared);
            uncompared.clear();
            if (speaks < FetchRequests.BY_ID) {
                listener.onUncompared(some.stream()
                        .filter(part -> parts.get(part.sourceKey()) == part)
                        .toList());
                pumpSoon(); // for what is left here
                return;
            }
        }
        long nowMs = mirror.executor().elapsedMs();
        long wait = Math.max(rate.delayMs(nowMs), budget.delayMs(nowMs));
        if (wait > 0) {
            slowedBy = "throttled by throttle.rate or mirror.replication.throttled.rate";
            silentFor(Math.min(wait, THROTTLE_MAX_MS));
            paced = true;
            return;
        }
        FetchPlan.Limits most = mirror.config().fetch();
        FetchPlan.Limits limits = FetchPlan.within(
                most, Math.min(size.within(most.responseBytes()), Math.min(rate.burst(), budget.burst())));
        long granted = budget.take(FetchPlan.shareMin(limits), limits.responseBytes(), this::budgetIsBack);
        if (granted == 0) {
            waitingForBudget = true;
            return;
        }
        boolean byId = withoutId == 0 && speaks >= FetchRequests.BY_ID;
        int version = byId ? speaks : Math.min(speaks, FetchRequests.BY_ID - 1);
        if (byId != sessionById) {
            session.reset(); // a session is by name or by id, never both
            sessionById = byId;
        }
        suspects.retainAll(parts.keySet());
        alone = suspects.isEmpty() ? null : suspects.iterator().next();
        Plan<SourceKey> plan = alone == null ? session.next() : session.alone(alone);
        FetchRequestData request =
                FetchRequests.of(plan, FetchPlan.within(limits, granted), version, source::fencingEpoch);
        if (alone != null) {
            request.setMaxWaitMs(0); // the others wait for it
        }
        inFlight = true;
        requestedAtMs = mirror.executor().nowMs();
        Connection used = connection;
        int timeoutMs = mirror.config().fetchTimeoutMs();
        mirror.onLoop(
                used.send(request, version),
                reply -> {
                    size.answered(reply.sizeInBytes(), mirror.executor().elapsedMs() - nowMs, timeoutMs);
                    onAnswer(used, plan, granted, nowMs, reply);
                },
                failure -> {
                    if (mirror.executor().elapsedMs() - nowMs >= timeoutMs) {
                        size.timedOut(request.maxBytes());
                    }
                    budget.give(granted);
                    lost(used, failure);
                });
    }

    private void budgetIsBack() {
        mirror.executor().post(() -> {
            waitingForBudget = false;
            pump();
        });
    }

    private void onAnswer(Connection used, Plan<SourceKey> plan, long granted, long sentAtMs, Reply reply) {
        long nowMs = mirror.executor().elapsedMs();
        rate.spend(reply.sizeInBytes(), nowMs);
        budget.received(reply.sizeInBytes(), nowMs);
        long more = reply.sizeInBytes() - granted;
        if (more > 0) {
            budget.takeMore(more);
        }
        // what was granted but not used comes back at once
        long held = more > 0 ? granted + more : reply.sizeInBytes();
        if (held < granted) {
            budget.give(granted - held);
        }
        ResponseBuffer answer = new ResponseBuffer(
                reply, () -> budget.give(held), () -> mirror.executor().post(this::appended));
        unappended++;
        try {
            if (used != connection || closed) {
                return;
            }
            inFlight = false;
            suspects.remove(alone);
            connector.succeeded();
            answeredBeforeMs = answeredAtMs;
            answeredAtMs = mirror.executor().nowMs();
            source.reachable();
            FetchResponseData body = (FetchResponseData) reply.body();
            if (body.errorCode() != 0) {
                onSessionError(Errors.forCode(body.errorCode()));
                return;
            }
            session.onAnswer(body.sessionId());
            source.learn(body.nodeEndpoints());
            measuredBeforeMs = measuredAtMs;
            boolean anyRecords = false;
            for (FetchResponseData.FetchableTopicResponse topic : body.responses()) {
                String name = topic.topicId().equals(Uuid.ZERO_UUID) ? topic.topic() : names.get(topic.topicId());
                for (FetchResponseData.PartitionData data : topic.partitions()) {
                    boolean records =
                            data.records() != null && RecordSlices.of(data).remaining() > 0;
                    anyRecords |= records;
                    if (!records && data.errorCode() == 0 && data.preferredReadReplica() >= 0) {
                        source.onRedirect();
                    }
                    onPartition(plan, name, topic.topicId(), data, answer);
                }
            }
            throttled = body.throttleTimeMs() > 0 && body.responses().isEmpty();
            if (!throttled && alone == null) {
                measuredAtMs = requestedAtMs;
                requestUnreported(plan);
            }
            slowedBy = body.throttleTimeMs() > 0 ? SOURCE_QUOTA : null;
            if (body.throttleTimeMs() > 0) {
                silentFor(Math.min(body.throttleTimeMs(), THROTTLE_MAX_MS));
            } else if (source.redirects() && !anyRecords) {
                // A redirecting leader responds without waiting.
                silentFor(Math.max(0, sentAtMs + mirror.config().fetch().waitMs() - nowMs));
            }
        } finally {
            answer.walked();
            pump();
        }
    }

    private void onPartition(
            Plan<SourceKey> plan, String name, Uuid id, FetchResponseData.PartitionData data, ResponseBuffer answer) {
        if (name == null) {
            return; // removed meanwhile
        }
        // an answer by name does not tell the id: the one we asked for is the only one in the session
        SourceKey key = new SourceKey(name, id, data.partitionIndex());
        if (!parts.containsKey(key) && id.equals(Uuid.ZERO_UUID)) {
            key = new SourceKey(name, source.topicId(name), data.partitionIndex());
        }
        Slot asked = session.asked(key, plan.number());
        PartitionFetch part = parts.get(key);
        if (asked != null && part != null) {
            listener.onPartition(this, part, asked, data, answer);
        }
    }

    /** An incremental response omits an unchanged partition that was removed and added again. Only a full fetch tells its high watermark. */
    private void requestUnreported(Plan<SourceKey> plan) {
        unreported.removeIf(part -> part.assignment().responded());
        if (unreported.removeIf(part -> session.asked(part.sourceKey(), plan.number()) != null) && !plan.full()) {
            session.reset();
        }
    }

    private void appended() {
        unappended--;
        pump();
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
            silentFor(mirror.config().fetchBackoffMs());
        }
    }

    /** A quota of the source, or a refusal: no request for a while. */
    private void silentFor(long delayMs) {
        silence.cancel();
        silent = true;
        paced = false;
        silence = mirror.executor().after(delayMs, () -> {
            silent = false;
            pump();
        });
    }

    /** Who waits for the old rate looks at the new one. */
    void rateChanged() {
        if (silent && paced) {
            silence.cancel();
            silent = false;
            pumpSoon();
        }
    }

    private void onConnected(Connection made) {
        connection = made;
        session.reset();
        made.closed().whenComplete((why, bug) -> mirror.executor().post(() -> lost(made, why)));
        pump();
    }

    private static boolean malformed(Throwable why) {
        for (Throwable t = why; t != null; t = t.getCause()) {
            if (t instanceof MalformedFrame) {
                return true;
            }
        }
        return false;
    }

    /** What the source answered has no usable length. Which partition is it? Whoever is alone when it happens. */
    private void suspect(Throwable why) {
        PartitionFetch guilty =
                alone == null && parts.size() == 1 ? parts.values().iterator().next() : parts.get(alone);
        if (guilty == null) {
            suspects.addAll(parts.keySet());
            return;
        }
        suspects.remove(guilty.sourceKey());
        listener.onTooLarge(
                guilty,
                "the fetch response for this partition alone is too large: " + Texts.reason(why)
                        + " (mirror.fetch.hard.max.bytes)");
    }

    private void lost(Connection which, Throwable why) {
        if (closed || which != connection) {
            return;
        }
        if (connection != null) {
            connection.close();
        }
        if (inFlight && malformed(why)) {
            suspect(why);
        }
        connection = null;
        inFlight = false;
        session.reset();
        uncompared.addAll(parts.values());
        listener.onLost(this, why);
        connector.backOff(why, this::pump);
    }
}
