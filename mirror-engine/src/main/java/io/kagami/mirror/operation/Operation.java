package io.kagami.mirror.operation;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.failover.Drain;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;

/** The progress and the results of one operation on this coordinator. Used on the mirror's loop only. */
public final class Operation {
    /** After an outage longer than these, a failover or a truncation would surprise the operator. A drain's timeout is added. */
    private static final long STOP_EXPIRY_MS = 120_000;

    private static final long START_EXPIRY_MS = 600_000;
    /** They are stored with the result. */
    private static final int NOTICES_MAX = 20;

    private final MirrorExecutor clock;
    private final OperationRequest request;
    private final long createdAtMs;
    /** Its age when this coordinator resumed it, or -1 if it began here. */
    private final long resumedAtAgeMs;

    private final Map<String, TopicResult> results = new TreeMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<Notice> notices = new ArrayList<>();
    private final CompletableFuture<MirrorOperation> outcome = new CompletableFuture<>();
    private long index;
    private State state = State.CHECKING;
    private int done;
    private int total;
    private long progressedAtMs;
    private Supplier<Notice> waitingFor = () -> null;

    /** @param stored by an earlier coordinator, or null */
    Operation(MirrorExecutor clock, OperationRequest request, StoredOperation stored) {
        this.clock = clock;
        this.request = request;
        this.createdAtMs = stored == null ? clock.nowMs() : stored.status().createdAtMs();
        this.resumedAtAgeMs = stored == null ? -1 : Math.abs(clock.nowMs() - createdAtMs);
        this.index = stored == null ? Long.MAX_VALUE : stored.index();
        this.progressedAtMs = clock.elapsedMs();
    }

    void onStored(long atIndex) {
        index = atIndex;
    }

    public OperationRequest request() {
        return request;
    }

    /** Whether this operation or a later command has set the topic's desired state. */
    public boolean precedes(LocalTopic topic) {
        return precedes(topic.desiredIndex());
    }

    public boolean precedes(long metadataIndex) {
        return metadataIndex > index;
    }

    public boolean isResumed() {
        return resumedAtAgeMs >= 0;
    }

    /** The refusal for a topic that the operation has not changed yet, if it was resumed too late. */
    public Optional<TopicResult> expiry(String topic) {
        return resumedAtAgeMs <= request.timeoutMs() + (request.kind() == Kind.START ? START_EXPIRY_MS : STOP_EXPIRY_MS)
                ? Optional.empty()
                : Optional.of(TopicResult.of(topic, Errors.REQUEST_TIMED_OUT, StatusCode.OPERATION_EXPIRED.of()));
    }

    /** A resumed drain gets the rest of its timeout, but enough time to see the source idle again. */
    public long drainTimeoutMs() {
        return Math.min(request.timeoutMs(), Math.max(Drain.WAIT_MS, request.timeoutMs() - resumedAtAgeMs));
    }

    /** Records progress. The state may be the current one. */
    public void advance(State next, int topicsDone, int topics) {
        if (!state.leadsTo(next)) {
            throw new IllegalStateException("Operation " + request.id() + " cannot go from " + state + " to " + next);
        }
        state = next;
        done = topicsDone;
        total = topics;
        progressedAtMs = clock.elapsedMs();
    }

    public void waitingFor(Supplier<Notice> reason) {
        waitingFor = reason;
    }

    private boolean isDraining() {
        return (state == State.DRAINING || state == State.SYNCING) && !hasEnded();
    }

    /** A drain waits by design, until its own timeout. */
    public long idleMs() {
        return isDraining() ? 0 : clock.elapsedMs() - progressedAtMs;
    }

    /** Replaces an earlier result for the same topic. */
    public void add(TopicResult result) {
        results.put(result.topic(), result);
    }

    public void warn(String warning) {
        warnings.add(warning);
    }

    public void warn(Notice warning) {
        warn(warning.text());
        inform(warning);
    }

    /** Adds a notice to the response that is no warning. */
    public void inform(Notice notice) {
        if (notices.size() < NOTICES_MAX) {
            notices.add(notice);
        }
    }

    /** A command must change nothing after this. */
    public boolean hasEnded() {
        return outcome.isDone();
    }

    public void finish() {
        end((short) 0, null);
    }

    public void fail(Throwable failure) {
        end(Refused.codeOf(failure), Texts.reason(failure));
    }

    private void end(short errorCode, String errorMessage) {
        int succeeded = (int) results.values().stream()
                .filter(topic -> topic.errorCode() == 0)
                .count();
        State last = errorCode == 0 && succeeded == results.size() ? State.SUCCEEDED : State.FAILED;
        MirrorResponse result = new MirrorResponse(
                errorCode,
                errorMessage,
                List.copyOf(results.values()),
                List.copyOf(warnings),
                request.isDryRun() ? null : request.id(),
                List.copyOf(notices));
        outcome.complete(new MirrorOperation(
                request.id(),
                request.kind(),
                createdAtMs,
                last,
                succeeded,
                Math.max(total, results.size()),
                0,
                result,
                null));
    }

    /** The final status. */
    CompletionStage<MirrorOperation> outcome() {
        return outcome;
    }

    /** The status until the outcome is stored. */
    MirrorOperation progress() {
        return new MirrorOperation(
                request.id(),
                request.kind(),
                createdAtMs,
                state,
                done,
                total,
                idleMs(),
                null,
                hasEnded() ? null : waitingFor.get());
    }
}
