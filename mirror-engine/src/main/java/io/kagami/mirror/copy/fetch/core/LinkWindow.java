package io.kagami.mirror.copy.fetch.core;

/**
 * Chooses the number and size of concurrent requests to one source broker, from the measured round trip and rate. Not thread-safe.
 *
 * <p>The window covers twice the bandwidth-delay product. That is too little if each connection is limited by packet loss or by the broker's send buffer, so
 * it also probes: it grows by half, and keeps growing while that raises the rate.
 */
public final class LinkWindow {
    public static final int REQUESTS_MAX = 32;
    public static final int LONG_LINK_MS = 5;

    private static final int REQUESTS_INITIAL = 6;
    /** On a short link, a backlog that has yielded this much is worth a connection for each core. */
    private static final long LARGE_BACKLOG_BYTES = 64L << 20;

    private static final int BYTES_MIN = 64 << 10;
    private static final int BYTES_USUAL = 1 << 20;
    private static final int BYTES_MAX = 8 << 20;
    private static final int SHORT_LINK_BYTES_MAX = 4 << 20;
    /** A response ends in a partial batch, which is wasted. This many batches keep that below 2 %. */
    private static final int BATCHES_PER_REQUEST = 40;
    /** Each request costs the source CPU time, so a fast link gets at most one in this time. */
    private static final int REQUEST_MS = 20;

    private static final int SAMPLES_MIN = 4;
    private static final double PROBE_GAIN_MIN = 1.15;
    private static final long PROBE_INTERVAL_MS = 10_000;
    private static final long BACKOFF_MS = 2_000;

    /** A request in flight. A round measures the first requests sent, because the first to finish would be the smallest. */
    public record Ticket(long round, boolean measured, long sentAtMs, double shareClock) {}

    private final int parallelism;
    private long receivedBytes;
    private long roundTripMs;
    private double bytesPerMs;
    private int requests;
    private int inFlight;
    /** Advances by the elapsed time divided by the requests in flight. Bytes per share thus give the total rate, however responses cluster. */
    private double shareClock;

    private long clockAtMs;
    private long round;
    private long sent;
    private int samples;
    private double sampleBytesSquared;
    private double sampleBytes;
    private double sampleShareMs;
    /** The window that probing has justified. */
    private int proven;
    /** The window before the running probe, or 0. */
    private int beforeProbe;

    private long nextProbeMs = Long.MIN_VALUE;
    private long growFromMs = Long.MIN_VALUE;

    /**
     * Starts from the size and duration of the response that revealed the backlog.
     *
     * @param parallelism how many responses this node can receive at the same time
     */
    public LinkWindow(long roundTripMs, int bytes, long tookMs, int parallelism) {
        this.parallelism = parallelism;
        this.roundTripMs = roundTripMs;
        this.bytesPerMs = (double) bytes / Math.max(1, tookMs);
        this.requests = isLong() ? REQUESTS_INITIAL : 2;
    }

    /** Any request's duration is an upper bound of the round trip. */
    public void onRoundTrip(long ms) {
        roundTripMs = Math.min(roundTripMs, ms);
    }

    private boolean isLong() {
        return roundTripMs >= LONG_LINK_MS;
    }

    /** Whether additional connections can help. A broker serves the requests of one connection in turn, and one thread receives them. */
    public boolean wantsConnections() {
        return isLong() || (parallelism > 1 && receivedBytes >= LARGE_BACKLOG_BYTES);
    }

    public int requests() {
        return requests;
    }

    /** How many responses may be requested or waiting. On a long link, many wait behind a gap; on a short one, only for their appends. */
    public int responsesMax() {
        return isLong() ? 3 * requests : requests + 3;
    }

    public int inFlight() {
        return inFlight;
    }

    public boolean isIdle() {
        return inFlight == 0;
    }

    public boolean hasRoom() {
        return inFlight < requests;
    }

    /** @param durationMsMax how long a full window may take at the measured rate; at least four round trips are allowed */
    public int requestBytes(double batchBytes, long durationMsMax) {
        double wanted = Math.max(
                Math.max(BYTES_USUAL, BATCHES_PER_REQUEST * batchBytes),
                bytesPerMs * Math.max(REQUEST_MS, roundTripMs / 4.0));
        return bounded(wanted, durationMsMax, requests);
    }

    /** The size of a request that is alone on the link. The larger it is, the less the round trip before it costs. */
    public int soleRequestBytes(long durationMsMax) {
        return bounded(BYTES_MAX, durationMsMax, 1);
    }

    private int bounded(double wanted, long durationMsMax, int concurrent) {
        return (int) Math.max(
                BYTES_MIN,
                Math.min(
                        Math.min(wanted, isLong() ? BYTES_MAX : SHORT_LINK_BYTES_MAX),
                        bytesPerMs * Math.max((double) durationMsMax, 4.0 * roundTripMs) / concurrent));
    }

    public Ticket onRequest(long nowMs) {
        advance(nowMs);
        inFlight++;
        return new Ticket(round, sent++ < samplesPerRound(), nowMs, shareClock);
    }

    /** @param bytesPerSecondMax the throttle, or {@code ByteRate.UNLIMITED} */
    public void onResponse(Ticket ticket, int bytes, long bytesPerSecondMax, long nowMs) {
        advance(nowMs);
        inFlight--;
        receivedBytes += bytes;
        onRoundTrip(nowMs - ticket.sentAtMs());
        if (ticket.round() == round && ticket.measured()) {
            samples++;
            sampleBytesSquared += (double) bytes * bytes;
            sampleBytes += bytes;
            sampleShareMs += shareClock - ticket.shareClock();
            if (samples >= samplesPerRound()) {
                adapt(bytesPerSecondMax / 1000.0, nowMs);
            }
        }
    }

    /** The request failed, or the source's quota delayed it. The window halves once per round. */
    public void onSetback(Ticket ticket, long nowMs) {
        advance(nowMs);
        inFlight--;
        growFromMs = nowMs + BACKOFF_MS;
        nextProbeMs = nowMs + PROBE_INTERVAL_MS;
        if (ticket.round() == round) {
            requests = Math.max(1, requests / 2);
            bytesPerMs /= 2;
            proven = 0;
            beforeProbe = 0;
            restartMeasurement();
        }
    }

    /** Responses wait for the disk or for a gap, so more requests would not raise the rate. */
    public void onMemoryFull(long nowMs) {
        nextProbeMs = Math.max(nextProbeMs, nowMs + BACKOFF_MS);
    }

    /** Ignores the requests sent so far, because the window or the number of connections has changed. */
    public void restartMeasurement() {
        round++;
        sent = 0;
        samples = 0;
        sampleBytesSquared = 0;
        sampleBytes = 0;
        sampleShareMs = 0;
    }

    private int samplesPerRound() {
        return Math.max(SAMPLES_MIN, beforeProbe > 0 ? 2 * requests : requests);
    }

    private void advance(long nowMs) {
        if (inFlight > 0) {
            shareClock += (double) (nowMs - clockAtMs) / inFlight;
        }
        clockAtMs = nowMs;
    }

    private void adapt(double bytesPerMsMax, long nowMs) {
        double rate = sampleBytes / Math.max(1, sampleShareMs);
        boolean throttled = rate >= bytesPerMsMax;
        if (throttled || !isLong()) {
            proven = 0;
        } else if (beforeProbe > 0 && rate >= PROBE_GAIN_MIN * bytesPerMs) {
            proven = requests;
        } else if (beforeProbe > 0) {
            // One less than before, so that gains which were only noise do not accumulate.
            proven = beforeProbe - 1;
            nextProbeMs = nowMs + PROBE_INTERVAL_MS;
        }
        beforeProbe = 0;
        bytesPerMs = Math.min(rate, bytesPerMsMax);
        // Weighted by size, so that small requests for gaps do not inflate the window.
        double typicalBytes = sampleBytesSquared / sampleBytes;
        double needed = isLong()
                ? 2 * bytesPerMs * roundTripMs / typicalBytes + (throttled ? 1 : 2)
                : wantsConnections() && !throttled ? parallelism + 1 : 2;
        int next = (int) Math.max(proven, Math.round(Math.min(needed, 2.0 * requests)));
        if (isLong() && !throttled && next <= requests && requests < REQUESTS_MAX && nowMs >= nextProbeMs) {
            beforeProbe = requests;
            next = requests + (requests + 1) / 2;
        }
        requests = Math.min(next, nowMs < growFromMs ? requests : REQUESTS_MAX);
        restartMeasurement();
    }
}
