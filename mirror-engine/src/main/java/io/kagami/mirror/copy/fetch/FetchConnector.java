package io.kagami.mirror.copy.fetch;

import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.fetch.core.LinkWindow;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.source.FetchRequests;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.admin.MetadataCalls;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.protocol.ApiKeys;

/** Opens a fetcher's connections, checks the broker's Fetch version and cluster id, and backs off after failures. Used on the mirror's loop only. */
final class FetchConnector {
    private static final long RECONNECT_INITIAL_MS = 100;
    private static final long RECONNECT_MAX_MS = 5000;
    private static final long CALIBRATION_MS = 300;

    private final MirrorExecutor executor;
    private final SourceCluster source;
    private final int node;
    private final LongConsumer onRoundTrip;
    private boolean busy;
    private boolean closed;
    private int failures;
    private long lostAtMs;
    private Notice trouble;

    FetchConnector(MirrorExecutor executor, SourceCluster source, int node, LongConsumer onRoundTrip) {
        this.onRoundTrip = onRoundTrip;
        this.executor = executor;
        this.source = source;
        this.node = node;
    }

    /** Whether it is connecting or backing off. */
    boolean busy() {
        return busy;
    }

    /** Since when and why the broker does not respond, or null. */
    Notice trouble() {
        return trouble;
    }

    /** At most one consumer runs. A connection to another cluster than the pinned one, or one that is made after {@link #close}, is dropped. */
    void connect(Consumer<Connection> ok, Consumer<Notice> unusable, Consumer<Throwable> failed) {
        busy = true;
        executor.whenDone(
                source.connect(node),
                made -> {
                    int version = made.version(ApiKeys.FETCH.id).orElse(-1);
                    if (closed) {
                        made.close();
                    } else if (version < FetchRequests.VERSION_MIN) {
                        busy = false;
                        made.close();
                        unusable.accept(StatusCode.FETCH_UNSUPPORTED.of(
                                "broker", made.node(), "version", version, "minimum", FetchRequests.VERSION_MIN));
                    } else {
                        checkClusterId(made, ok, failed);
                    }
                },
                failure -> {
                    busy = false;
                    failed.accept(failure);
                });
    }

    private void checkClusterId(Connection made, Consumer<Connection> ok, Consumer<Throwable> failed) {
        long sentAtMs = executor.elapsedMs();
        executor.onComplete(
                MetadataCalls.clusterId().sendTo(made::send),
                id -> {
                    busy = false;
                    onRoundTrip.accept(executor.elapsedMs() - sentAtMs);
                    if (closed || !source.trusted(id)) {
                        made.close();
                        return;
                    }
                    source.reachable();
                    ok.accept(made);
                },
                failure -> {
                    busy = false;
                    made.close();
                    failed.accept(failure);
                });
    }

    /**
     * Measures the round trip again while the connection is idle. A first request includes class loading on both sides, and later ones
     * wait behind data, so either can make a short link look long.
     */
    void calibrate(Connection connection, long roundTripMs, Runnable done) {
        busy = true;
        ping(connection, roundTripMs, executor.elapsedMs() + CALIBRATION_MS, () -> {
            busy = false;
            done.run();
        });
    }

    private void ping(Connection connection, long lastMs, long deadlineMs, Runnable done) {
        long sentAtMs = executor.elapsedMs();
        if (closed || lastMs < LinkWindow.LONG_LINK_MS || sentAtMs + lastMs > deadlineMs) {
            done.run();
            return;
        }
        executor.onComplete(
                MetadataCalls.clusterId().sendTo(connection::send),
                responded -> {
                    long tookMs = executor.elapsedMs() - sentAtMs;
                    onRoundTrip.accept(tookMs);
                    ping(connection, tookMs, deadlineMs, done);
                },
                failure -> connection.close()); // the fetcher then reports the loss and backs off
    }

    /** The broker has responded to a fetch. */
    void succeeded() {
        failures = 0;
        trouble = null;
    }

    /** Records a failed or lost connection, and runs {@code retry} after the backoff. */
    void backOff(Throwable why, Runnable retry) {
        failures++;
        lostAtMs = trouble == null ? executor.nowMs() : lostAtMs;
        trouble = StatusCode.BROKER_NOT_RESPONDING.of(
                "broker", node, "since", Instant.ofEpochMilli(lostAtMs), "reason", Texts.reason(why));
        busy = true;
        long delayMs = RetryPolicy.backoffMs(failures, RECONNECT_INITIAL_MS, RECONNECT_MAX_MS, executor.jitter());
        executor.after(Math.max(delayMs, RECONNECT_INITIAL_MS / 2), () -> {
            busy = false;
            retry.run();
        });
    }

    void close() {
        closed = true;
    }
}
