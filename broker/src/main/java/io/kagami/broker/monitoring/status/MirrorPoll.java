package io.kagami.broker.monitoring.status;

import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.status.Lag;
import io.kagami.protocol.status.TopicSummary;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Describes one mirror repeatedly, with at most one request in flight. A response that comes too late for one page is shown on the next.
 * Used on the page's loop only.
 */
final class MirrorPoll {
    /** An older response is not shown. It covers the time after which a request to a lost coordinator fails with the reason. */
    static final long OUTDATED_MAX_MS = 30_000;

    /** Exactly one of {@code description} and {@code error} is null. */
    private record Response(MirrorDescription description, String error, long atMs) {}

    private final String name;
    private final Supplier<CompletionStage<MirrorDescription>> describe;
    private final LongSupplier elapsedMs;
    private final LagHistory history = new LagHistory();
    private CompletableFuture<Response> inFlight;
    private long requestedAtMs;
    private Response latest;

    MirrorPoll(String name, Supplier<CompletionStage<MirrorDescription>> describe, LongSupplier elapsedMs) {
        this.name = name;
        this.describe = describe;
        this.elapsedMs = elapsedMs;
    }

    /** Sends a request unless one is in flight. The result completes with the response, and never fails. */
    CompletableFuture<?> request() {
        collect();
        if (inFlight == null) {
            requestedAtMs = elapsedMs.getAsLong();
            inFlight = describe.get()
                    .handle((description, failure) -> new Response(
                            description, failure == null ? null : Causes.rootMessage(failure), elapsedMs.getAsLong()))
                    .toCompletableFuture();
        }
        return inFlight;
    }

    /** Takes the response, if it has arrived, into the history. */
    void collect() {
        if (inFlight != null && inFlight.isDone()) {
            latest = inFlight.join();
            inFlight = null;
            history.add(
                    latest.atMs(),
                    latest.error() == null
                            ? TopicSummary.totalRecords(TopicSummary.mirrored(latest.description()))
                            : Lag.UNKNOWN);
        }
    }

    void addSample(Lag lag) {
        collect();
        history.add(elapsedMs.getAsLong(), lag);
    }

    /** Call {@link #request} and {@link #collect} first. */
    MirrorStatus status(String bootstrapServers) {
        long nowMs = elapsedMs.getAsLong();
        String silence =
                "The mirror's coordinator has not responded for " + Figures.duration(nowMs - requestedAtMs) + ".";
        if (latest == null || nowMs - latest.atMs() > OUTDATED_MAX_MS) {
            return MirrorStatus.unknown(name, bootstrapServers, silence);
        }
        if (latest.error() != null) {
            return MirrorStatus.unknown(name, bootstrapServers, latest.error());
        }
        return MirrorStatus.of(
                latest.description(),
                inFlight == null
                        ? null
                        : silence + " These values are " + Figures.duration(nowMs - latest.atMs()) + " old.");
    }

    List<LagHistory.Sample> history() {
        return history.samples();
    }
}
