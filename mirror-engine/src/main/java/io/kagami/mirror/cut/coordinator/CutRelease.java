package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.covered.CutOffsetReset;
import io.kagami.protocol.Causes;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps all partitions of a consistent failover read-only until each has reached the cut and all groups have their offsets. An application that
 * started on the first writable topics could otherwise read what the others are about to drop. A lasting fault ends the wait, and the cut is then
 * missed. Used on the mirror's loop only.
 */
final class CutRelease {
    /** A leader then repeats its request, and shows the reason meanwhile. */
    static final long WAIT_MS = 5_000;
    /** Covers the restart of a node, and the removal of a replica from the ISR. */
    static final long PARTITION_PATIENCE_MS = 60_000;
    /** Each call to a group coordinator also waits for an election. */
    static final long OFFSETS_PATIENCE_MS = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(CutRelease.class);

    /** See {@link CutOffsetReset#run}. */
    interface Reset {
        CompletableFuture<Void> run(
                List<FinalLog> logs, boolean last, Function<CutOffsetReset.Outcome, CompletionStage<Void>> record);
    }

    private final MirrorContext mirror;
    private final StoredCut stored;
    private final CutSelection selection;
    private final Reset reset;
    private final Function<List<FinalLog>, CompletableFuture<Void>> clamp;
    private final Function<List<String>, CompletableFuture<StatusSnapshot>> statuses;
    private final Map<MirrorPartition, FinalLog> ready = new HashMap<>();
    private final List<CompletableFuture<Void>> waiting = new ArrayList<>();
    private final Map<MirrorPartition, Long> blockedSinceMs = new HashMap<>();
    /** When the first attempt to set the offsets began. It is valid while {@link #offsetsFailure} is set. */
    private long attemptedAtMs;

    private Notice offsetsFailure;
    private int admissions;
    private boolean applying;
    private boolean inspecting;

    /** @param clamp sets the offsets as in any other stop */
    CutRelease(
            CutSelection selection,
            Reset reset,
            Function<List<FinalLog>, CompletableFuture<Void>> clamp,
            Function<List<String>, CompletableFuture<StatusSnapshot>> statuses) {
        this.mirror = selection.mirror();
        this.stored = selection.stored();
        this.selection = selection;
        this.reset = reset;
        this.clamp = clamp;
        this.statuses = statuses;
    }

    /** Runs a step that may record a failover. No offsets are set meanwhile, because those of its topics would be left out. */
    <T> CompletableFuture<T> admit(Supplier<CompletionStage<T>> step) {
        if (stopping().isEmpty()) {
            forget();
        }
        admissions++;
        return mirror.flow().on(Flow.attempt(step)).whenComplete((result, failure) -> {
            admissions--;
            advance();
        });
    }

    private void forget() {
        ready.clear();
        blockedSinceMs.clear();
        offsetsFailure = null;
    }

    /** Requires a stored cut. Without logs, it only waits for the outcome of the failover. */
    CompletableFuture<Void> await(List<FinalLog> logs) {
        CutRows.Header header = stored.header().orElseThrow();
        if (header.applied() || (header.isMissed() && logs.isEmpty())) {
            return CompletableFuture.completedFuture(null);
        } else if (header.isMissed()) {
            return releaseAlone(logs.stream()
                    .filter(log -> !mirror.leadership().released(log.id()))
                    .toList());
        }
        logs.forEach(
                log -> ready.merge(log.id(), log, BinaryOperator.maxBy(Comparator.comparingLong(FinalLog::action))));
        CompletableFuture<Void> result = new CompletableFuture<>();
        waiting.add(result);
        mirror.executor().after(WAIT_MS, () -> onTimeout(result));
        advance();
        return result;
    }

    private void advance() {
        waiting.removeIf(CompletableFuture::isDone);
        if (!waiting.isEmpty()
                && !applying
                && admissions == 0
                && isUndecided()
                && missing().isEmpty()) {
            apply();
        }
    }

    private boolean isUndecided() {
        return stored.header().filter(header -> !header.isUsed()).isPresent();
    }

    private void onTimeout(CompletableFuture<Void> request) {
        advance();
        if (!request.isDone() && !applying) {
            request.completeExceptionally(
                    new Refused(Errors.REQUEST_TIMED_OUT.code(), notReached().text()));
            inspect();
        }
    }

    private Notice notReached() {
        return StatusCode.CUT_NOT_REACHED.of(
                "partitions",
                Texts.some(missing().stream().map(MirrorPartition::toString).toList()));
    }

    /** Why partitions that have reached the cut are still read-only. */
    Optional<Notice> waitingFor() {
        if (!isUndecided() || stopping().isEmpty()) {
            return Optional.empty();
        }
        boolean waits =
                !ready.isEmpty() && !missing().isEmpty() && (offsetsFailure == null || !blockedSinceMs.isEmpty());
        return Optional.ofNullable(waits ? notReached() : offsetsFailure);
    }

    /** A partition without a leader or with a failing step has a note. One that only takes long to salvage its tail has none, and is awaited. */
    private void inspect() {
        if (inspecting) {
            return;
        }
        inspecting = true;
        statuses.apply(missing().stream().map(MirrorPartition::topic).distinct().toList())
                .thenCompose(found -> {
                    long nowMs = mirror.executor().elapsedMs();
                    Set<MirrorPartition> missing = Set.copyOf(missing());
                    List<MirrorPartition> blocked = found.all()
                            .filter(part -> part.note() != null)
                            .map(PartitionStatus::id)
                            .filter(missing::contains)
                            .toList();
                    blockedSinceMs.keySet().retainAll(Set.copyOf(blocked));
                    blocked.forEach(id -> blockedSinceMs.putIfAbsent(id, nowMs));
                    List<String> overdue = blocked.stream()
                            .filter(id -> nowMs - blockedSinceMs.get(id) >= PARTITION_PATIENCE_MS)
                            .map(MirrorPartition::toString)
                            .toList();
                    return stored.update(header -> overdue.isEmpty()
                            ? header
                            : header.missed(
                                    "the other partitions were released because these were unavailable for a minute: "
                                            + Texts.some(overdue)));
                })
                .whenComplete((done, failure) -> {
                    inspecting = false;
                    if (failure != null) {
                        warn("Cannot end the wait for the consistent cut; retrying", Texts.reason(failure));
                    }
                });
    }

    /** Nothing is promised once the cut is missed, so nothing may block the release. The cut's offsets still fit the truncated logs best. */
    private CompletableFuture<Void> releaseAlone(List<FinalLog> logs) {
        return reset.run(logs, true, outcome -> {
                    if (outcome.problem() != null) {
                        warn(
                                "Some groups lack their offsets of the missed cut",
                                outcome.problem().cause());
                    }
                    return CompletableFuture.completedFuture(null);
                })
                .exceptionallyCompose(failure -> {
                    warn(
                            "Cannot set the group offsets of the missed cut; they are set as in an ordinary failover",
                            Texts.reason(failure));
                    return clamp.apply(logs);
                });
    }

    private void warn(String message, String reason) {
        LOG.atWarn()
                .addKeyValue("mirror", mirror.name())
                .addKeyValue("reason", reason)
                .log(message);
    }

    private CompletionStage<Void> record(CutOffsetReset.Outcome outcome) {
        Optional<Notice> problem = selection
                .stoppedWithoutCut()
                .filter(any ->
                        selection.inside(CutSelection::isStoppingAtCut).stream().anyMatch(selection::isTransactional))
                .or(() -> Optional.ofNullable(outcome.problem()));
        return stored.update(header -> problem.map(found -> header.missed(found.cause()))
                .orElse(header)
                .applied(outcome.unset()));
    }

    private List<MirrorPartition> stopping() {
        return selection.inside(CutSelection::isStoppingAtCut).stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .filter(id -> !mirror.leadership().released(id))
                .toList();
    }

    /** A report of an earlier stop has an earlier action, for which no offset is committed; the failure then removes it. */
    private List<MirrorPartition> missing() {
        return stopping().stream().filter(id -> !ready.containsKey(id)).toList();
    }

    private void apply() {
        long nowMs = mirror.executor().elapsedMs();
        attemptedAtMs = offsetsFailure == null ? nowMs : attemptedAtMs;
        applying = true;
        blockedSinceMs.clear();
        reset.run(
                        stopping().stream().map(ready::get).toList(),
                        nowMs - attemptedAtMs >= OFFSETS_PATIENCE_MS,
                        this::record)
                .whenComplete((done, failure) -> {
                    applying = false;
                    forget();
                    List<CompletableFuture<Void>> requests = List.copyOf(waiting);
                    waiting.clear();
                    if (failure == null) {
                        requests.forEach(request -> request.complete(null));
                    } else {
                        offsetsFailure = Causes.of(failure) instanceof Halt halt
                                ? halt.notice()
                                : StatusCode.CUT_OFFSETS_FAILED.of("reason", Texts.reason(failure));
                        Refused refused = new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), offsetsFailure.cause());
                        requests.forEach(request -> request.completeExceptionally(refused));
                    }
                });
    }
}
