package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchWalker.Walk;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.fetch.Backlog.Requested;
import io.kagami.mirror.copy.fetch.core.LinkWindow;
import io.kagami.mirror.copy.fetch.core.LogDensity;
import io.kagami.mirror.copy.fetch.core.RangePlan.Range;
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
import io.kagami.protocol.status.Notice;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;

/**
 * Fetches the backlogs of one fetcher's partitions outside its session, with several requests in flight. This fills a long link, and leaves the session to the
 * partitions that are caught up. A catch-up ends with the session's connection. Used on the mirror's loop only.
 */
final class CatchUp {
    private static final int PARTITIONS_PER_REQUEST = 500;
    private static final long MEMORY_RETRY_MS = 20;

    /** How long a full window may take. On the session's connection, caught-up partitions wait for it. */
    private static final long SHARED_WINDOW_MS = 1000;

    private static final long WINDOW_MS = 2500;
    /** A window spends at most a second's throttle divided by this, so that the rate stays even. */
    private static final int THROTTLE_DIVISOR = 2;

    /** The fetcher whose partitions these are. */
    interface Owner {
        Dialect dialect();

        void onRangeResponse();

        /** Validates and appends batches that continue the log. */
        void append(PartitionFetch part, Slot position, ByteBuffer batches, Walk walk, ResponseBuffer buffer);

        /** The partition continues in the session. */
        void takeBack(PartitionFetch part, Slot position);

        /** Whether the session waits for a throttle or a quota, in which case it goes first. */
        boolean isSessionThrottled();
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final int node;
    private final FetchThrottle throttle;
    private final FlightBudget budget;
    private final LinkWindow window;
    private final RangeConnections connections;
    private final Owner owner;
    private final HeldResponses unappended;
    /** The least recently requested comes first. */
    private final Map<PartitionFetch, Backlog> backlogs = new LinkedHashMap<>();

    private int version;
    private LogDensity lastDensity = LogDensity.UNKNOWN;
    private long requestedBytes;

    private long pausedUntilMs;
    private MirrorExecutor.Cancel timer = () -> {};
    private Notice slowedBy;
    private boolean closed;

    CatchUp(
            MirrorContext mirror,
            SourceCluster source,
            Connection session,
            FetchThrottle throttle,
            FlightBudget budget,
            LinkWindow window,
            Owner owner) {
        this.mirror = mirror;
        this.source = source;
        this.node = session.node().id();
        this.throttle = throttle;
        this.budget = budget;
        this.window = window;
        this.owner = owner;
        this.connections = new RangeConnections(mirror, source, session, window, this::pump);
        this.unappended = new HeldResponses(mirror.executor(), budget, this::pump);
        budget.joinCatchUp();
    }

    /** @param fetchVersion the version of the session that has just validated this position */
    void add(PartitionFetch part, Slot position, int fetchVersion) {
        version = backlogs.isEmpty() ? fetchVersion : Math.min(version, fetchVersion);
        backlogs.put(part, new Backlog(part, position, source.fencingEpoch(position.leaderEpoch()) >= 0));
        rememberDensity(part);
    }

    private void rememberDensity(PartitionFetch part) {
        if (part.density().measured()) {
            lastDensity = part.density();
        }
    }

    Optional<Backlog> find(PartitionFetch part) {
        return Optional.ofNullable(backlogs.get(part));
    }

    void remove(PartitionFetch part) {
        Optional.ofNullable(backlogs.remove(part)).ifPresent(Backlog::end);
    }

    void writeOffResponses() {
        unappended.writeOff();
    }

    boolean isEmpty() {
        return backlogs.isEmpty();
    }

    /** Whether a long poll on the session's connection would delay this catch-up. */
    boolean needsSessionConnection() {
        return !isEmpty() && (connections.isEmpty() || connections.isGrowing());
    }

    /** The quota or throttle that limits it, or null. */
    Notice slowedBy() {
        return isEmpty() ? null : slowedBy;
    }

    /** Sends as many requests as the window, the throttle and the memory budget allow. */
    void pump() {
        timer.cancel();
        if (isEmpty() || source.isWrongCluster()) {
            return;
        }
        connections.resize(window.wantsConnections() && mirror.options().extraConnections() ? window.requests() : 0);
        long delayMs = delayMs();
        if (delayMs > 0) {
            timer = mirror.executor().after(Math.min(delayMs, FetchThrottle.PAUSE_MAX_MS), this::pump);
            return;
        }
        boolean sent = !owner.isSessionThrottled();
        while (sent && window.hasRoom() && throttleHasRoom() && connections.hasIdle()) {
            sent = sendNext();
        }
    }

    /** Each request yields at least one batch, however small its size limit is. */
    private boolean throttleHasRoom() {
        return window.inFlight() * lastDensity.batchBytes() <= (double) throttle.bytesPerSecond() / THROTTLE_DIVISOR;
    }

    private long delayMs() {
        long quotaMs = Math.max(
                pausedUntilMs - mirror.executor().elapsedMs(),
                source.probes().needsQuota(node) ? FetchThrottle.YIELD_MS : 0);
        long throttleMs = throttle.delayMs();
        if (quotaMs > 0 || throttleMs > 0) {
            slowedBy = quotaMs > 0 ? FetchThrottle.SOURCE_QUOTA : FetchThrottle.OWN_THROTTLE;
        }
        return Math.max(quotaMs, throttleMs);
    }

    /** The largest range of a partition that is fetched concurrently, and of one that is fetched sequentially. */
    private record Sizes(int concurrent, int sequential) {
        int of(Backlog backlog) {
            return backlog.isSequential() ? sequential : concurrent;
        }
    }

    private Sizes sizes() {
        long durationMs = Math.min(
                connections.isEmpty() ? SHARED_WINDOW_MS : WINDOW_MS,
                mirror.config().fetchTimeoutMs() / 8);
        long windowBytesMax = Math.min(throttle.bytesPerSecond() / THROTTLE_DIVISOR, budget.catchUpShare() * 2 / 3);
        int responseBytesMax = Math.min(
                mirror.config().fetch().responseBytes(), mirror.options().frameBytesMax() / 2);
        long concurrent =
                Math.min(window.requestBytes(lastDensity.batchBytes(), durationMs), windowBytesMax / window.requests());
        long sequential = Math.min(window.soleRequestBytes(durationMs), windowBytesMax) / backlogs.size();
        return new Sizes((int) Math.max(1, Math.min(responseBytesMax, concurrent)), (int)
                Math.max(1, Math.min(responseBytesMax, Math.max(concurrent, sequential))));
    }

    private boolean sendNext() {
        Sizes sizes = sizes();
        int largest =
                backlogs.values().stream().anyMatch(Backlog::isSequential) ? sizes.sequential() : sizes.concurrent();
        // Ranges that wait behind a gap may use up the share. The request that fills the gap must still go out.
        boolean full = requestedBytes + unappended.bytes() + largest
                > Math.min(budget.catchUpShare(), (long) window.responsesMax() * largest);
        if (full) {
            window.onMemoryFull(mirror.executor().elapsedMs());
        }
        Map<Backlog, Range> chosen = nextRanges(sizes, full);
        if (chosen.isEmpty()) {
            return false;
        }
        int size = sizes.of(chosen.keySet().iterator().next());
        if (!budget.tryTake(size)) {
            dropWaitingRanges();
            timer = mirror.executor().after(MEMORY_RETRY_MS, this::pump);
            return false;
        }
        List<Requested> ranges = new ArrayList<>();
        chosen.forEach((backlog, range) -> {
            ranges.add(backlog.request(range));
            backlogs.put(backlog.part(), backlogs.remove(backlog.part()));
        });
        send(ranges, size);
        return true;
    }

    private void send(List<Requested> ranges, int size) {
        requestedBytes += size;
        Map<SourceKey, Slot> slots = new LinkedHashMap<>();
        ranges.forEach(range -> slots.put(range.backlog().part().sourceKey(), range.slot()));
        FetchRequestData request = FetchRequests.of(
                new Plan<>(0, 0, FetchSession.FINAL_EPOCH, true, slots, List.of()),
                new FetchPlan.Limits(mirror.config().fetch().waitMs(), 1, size, size),
                version,
                owner.dialect(),
                source::fencingEpoch);
        Exchange exchange = new Exchange(
                connections.acquire(),
                ranges,
                size,
                window.onRequest(mirror.executor().elapsedMs()),
                throttle.rates(),
                Moment.now(mirror.executor()));
        mirror.onLoop(
                exchange.connection().send(request, version).thenApply(RangeResponse::verify),
                response -> onResponse(exchange, response),
                failure -> onFailure(exchange));
    }

    /** Without a request in flight, memory that waits behind a gap would never be returned. */
    private void dropWaitingRanges() {
        if (window.isIdle()) {
            backlogs.values().forEach(Backlog::dropRanges);
        }
    }

    private record Exchange(
            Connection connection,
            List<Requested> ranges,
            int granted,
            LinkWindow.Ticket ticket,
            FetchThrottle.Rates rates,
            Moment requestedAt) {}

    /** Takes one range from each partition in turn, while they fit into one response. */
    private Map<Backlog, Range> nextRanges(Sizes sizes, boolean onlyUnblocking) {
        Map<Backlog, Range> ranges = new LinkedHashMap<>();
        int room = 0;
        boolean ledByMissed = false;
        for (Backlog backlog : backlogs.values()) {
            Range range = backlog.next(
                            Math.min(sizes.of(backlog), mirror.config().rangeBytesMax()), lastDensity)
                    .filter(next -> next.unblocks() || !onlyUnblocking)
                    .orElse(null);
            if (range == null) {
                continue;
            }
            // Partitions that a full response left out share a request; each still leads one in the end.
            if (ranges.isEmpty()) {
                ledByMissed = backlog.mustLead();
                room = sizes.of(backlog);
            } else if ((backlog.mustLead() && !ledByMissed)
                    || range.expectedBytes() > Math.min(room, range.bytesMax())
                    || ranges.size() == PARTITIONS_PER_REQUEST) {
                break;
            }
            ranges.put(backlog, range);
            room -= range.expectedBytes();
        }
        return ranges;
    }

    private void onResponse(Exchange exchange, RangeResponse response) {
        int bytes = response.sizeInBytes();
        long nowMs = mirror.executor().elapsedMs();
        requestedBytes -= exchange.granted();
        connections.release(exchange.connection());
        throttle.spend(bytes, exchange.rates());
        ResponseBuffer buffer = unappended.hold(response, exchange.granted());
        try {
            FetchResponseData body = response.body();
            slowedBy = null;
            if (body.throttleTimeMs() > 0) {
                pausedUntilMs =
                        Math.max(pausedUntilMs, nowMs + Math.min(body.throttleTimeMs(), FetchThrottle.PAUSE_MAX_MS));
                window.onSetback(exchange.ticket(), nowMs);
            } else {
                window.onResponse(exchange.ticket(), bytes, throttle.bytesPerSecond(), nowMs);
            }
            if (!closed) {
                owner.onRangeResponse();
                accept(exchange, response, buffer);
            }
        } finally {
            buffer.walked();
            pump();
        }
    }

    private void accept(Exchange exchange, RangeResponse response, ResponseBuffer buffer) {
        boolean overQuota = response.body().throttleTimeMs() > 0
                && response.body().responses().isEmpty();
        for (int i = 0; i < exchange.ranges().size(); i++) {
            Requested range = exchange.ranges().get(i);
            Backlog backlog = range.backlog();
            PartitionFetch part = backlog.part();
            if (backlog.isEnded()) {
                continue;
            }
            if (overQuota) {
                backlog.onMissed(range.range());
            }
            boolean usable = (overQuota
                            || backlog.onResponse(
                                    range, response.part(part.sourceKey()), buffer, i == 0, exchange.requestedAt()))
                    && backlog.drain(owner);
            rememberDensity(part);
            if (!usable) {
                reject(backlog);
            } else if (backlog.isCaughtUp()) {
                giveBack(backlog);
            }
        }
    }

    /** The session repeats the fetch, and reports the cause if it persists. */
    private void onFailure(Exchange exchange) {
        budget.give(exchange.granted());
        requestedBytes -= exchange.granted();
        window.onSetback(exchange.ticket(), mirror.executor().elapsedMs());
        if (!closed) {
            mirror.meters().fetchError("CONNECTION_LOST");
            connections.onFailure(exchange.connection());
            exchange.ranges().forEach(range -> reject(range.backlog()));
            pump();
        }
    }

    private void reject(Backlog backlog) {
        if (!backlog.isEnded()) {
            backlog.part().assignment().keepInSession(backlog.position().offset());
            giveBack(backlog);
        }
    }

    private void giveBack(Backlog backlog) {
        if (!backlog.isEnded()) {
            remove(backlog.part());
            owner.takeBack(backlog.part(), backlog.position());
        }
    }

    /** Returns all partitions to the session and closes the additional connections. */
    void close() {
        closed = true;
        timer.cancel();
        List.copyOf(backlogs.values()).forEach(this::giveBack);
        connections.close();
        budget.leaveCatchUp();
    }
}
