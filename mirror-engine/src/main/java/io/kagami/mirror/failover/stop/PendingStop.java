package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.MissingTopics;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.Verdict;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.ToLongFunction;
import org.apache.kafka.common.protocol.Errors;

/** One stop command until its response: which topics it still covers, and its results so far. Used on the mirror's loop only. */
final class PendingStop {
    private static final long STORE_PATIENCE_MS = 2_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final StopRequest request;
    private final Operation operation;
    /** Topics that have a result. */
    private final Set<String> settled = new HashSet<>();

    private final Set<String> alreadyStopped = new TreeSet<>();
    /** Each topic as it was when it was last admitted. */
    private final Map<String, LocalTopic> asAdmitted = new HashMap<>();

    private FailoverOptions options;

    /** @throws Refused if a pattern is invalid, or an exclusion only works as a glob */
    PendingStop(MirrorContext mirror, SourceCluster source, Operation operation) {
        TopicRequest topics = operation.request().selection();
        this.mirror = mirror;
        this.source = source;
        this.operation = operation;
        this.options = FailoverOptions.of(operation.request());
        this.request = new StopRequest(
                topics.topics(),
                topics.exclude(),
                topics.permits(),
                operation.request().timeoutMs());
        List<String> candidates =
                TopicSelection.of(mirror, request.topics(), List.of()).names();
        Optional<String> error = request.globError(candidates);
        if (error.isPresent()) {
            throw new Refused(Errors.INVALID_REQUEST.code(), error.get());
        }
        request.warnings(candidates).forEach(this::warn);
    }

    /** Settles the names that select nothing, and the topics that a resumed operation must not stop any more. */
    void begin() {
        TopicSelection selection = selection();
        selection.refused().forEach(this::add);
        if (!selection.topics().isEmpty()) {
            mirror.settings().frozenAt().map(StatusCode.FROZEN_FAILOVER::about).ifPresent(operation::warn);
        }
        for (StoredOperation other : mirror.cluster().operations().of(mirror.name())) {
            if (request.hasPatterns()
                    && !other.hasEnded()
                    && (other.status().kind() == MirrorOperation.Kind.START
                            || other.status().kind() == MirrorOperation.Kind.RESTORE)) {
                warn("operation " + other.status().id()
                        + " was still running and may add topics; repeat this command after it");
            }
        }
        for (LocalTopic topic : selection.topics()) {
            // An earlier coordinator may have stopped the topic, and an operator started it again.
            if (operation.isResumed() && topic.role().isMirrored() && operation.precedes(topic)) {
                add(TopicResults.superseded(topic.name()));
            }
        }
    }

    Operation operation() {
        return operation;
    }

    StopRequest request() {
        return request;
    }

    FailoverOptions options() {
        return options;
    }

    /** Settles a mode that was left open. A resumed operation finds its topics stopped, and continues with their mode. */
    void chooseMode(Assessment assessment) {
        boolean continuesAtCut = options.leavesModeOpen()
                && assessment.admitted().isEmpty()
                && alreadyStopped.stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .anyMatch(topic -> topic.role().lastStop().isConsistent());
        if (assessment.cut() != null || continuesAtCut) {
            options = options.atCut();
        }
    }

    void refuse(String topic, Notice cause) {
        add(TopicResults.invalidState(topic, cause));
    }

    /** Evaluated on each call, because discovery may add topics during a drain. */
    TopicSelection selection() {
        return TopicSelection.of(mirror, request.topics(), request.exclude());
    }

    /** Returns the topics that are still to be stopped, and settles the others. A topic that is paused, stopped or fails permanently thus leaves a drain. */
    List<LocalTopic> admit(StatusSnapshot statuses) {
        List<LocalTopic> topics = new ArrayList<>();
        ActivePair pair = options.drains() || options.isForced() ? null : new ActivePair(mirror, source);
        for (LocalTopic topic : selection().topics()) {
            if (settled.contains(topic.name()) || alreadyStopped.contains(topic.name())) {
                continue;
            }
            Verdict verdict = mirror.decide(topic, options.drains() ? Command.DRAIN : Command.FAILOVER);
            if (verdict.isUnchanged()) {
                onStopped(topic);
                continue;
            }
            Notice refusal = verdict.isRefused()
                    ? verdict.cause()
                    : options.drains() ? drainRefusal(topic, statuses) : failoverRefusal(topic, pair);
            if (refusal == null) {
                asAdmitted.put(topic.name(), topic);
                operation.expiry(topic.name()).ifPresentOrElse(this::add, () -> topics.add(topic));
            } else {
                add(TopicResults.invalidState(topic.name(), refusal));
            }
        }
        return topics;
    }

    /**
     * Refuses the admitted topics that need {@code --force} now, because a recopy has begun since. Returns the others.
     *
     * @param proposed the topics whose recopy is not in the metadata yet
     */
    List<String> withoutRecopies(List<String> admitted, Set<String> proposed) {
        if (options.isForced()) {
            return admitted;
        }
        List<String> recopied = admitted.stream()
                .filter(name -> proposed.contains(name)
                        || mirror.cluster()
                                .topic(name)
                                .filter(this::isRecopiedSinceAdmission)
                                .isPresent())
                .toList();
        if (recopied.isEmpty()) {
            return admitted;
        }
        Notice cause = StatusCode.RECOPY_BEGAN.of("topics", Texts.some(recopied));
        (options.isConsistent() ? admitted : recopied).forEach(topic -> refuse(topic, cause));
        return admitted.stream().filter(name -> !settled.contains(name)).toList();
    }

    private boolean isRecopiedSinceAdmission(LocalTopic topic) {
        return topic.role().refill() == Refill.RECOPY && hasRisen(topic, LocalTopic::desiredIndex);
    }

    /**
     * Refuses a failover to the cut if a topic has been forwarded since its admission, because the cut lacks the writes that this cluster has
     * acknowledged since. Returns the topics that may still stop.
     */
    List<String> unlessForwarded(List<String> admitted) {
        List<String> forwarded = admitted.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> hasRisen(topic, LocalTopic::forwardingIndex))
                .map(LocalTopic::name)
                .toList();
        if (!options.isConsistent() || forwarded.isEmpty()) {
            return admitted;
        }
        Notice cause = StatusCode.CUT_FORWARDED.about(Texts.some(forwarded));
        admitted.forEach(topic -> refuse(topic, cause));
        return List.of();
    }

    private boolean hasRisen(LocalTopic topic, ToLongFunction<LocalTopic> index) {
        return index.applyAsLong(topic) > index.applyAsLong(asAdmitted.getOrDefault(topic.name(), topic));
    }

    /** A stored gap does not apply to a topic that was drained or failed over before this command. */
    boolean expectsGap(LocalTopic topic) {
        return options.hasOffsetGap()
                && (operation.precedes(topic) || !options.permits().contains(Mark.STORED_GAP));
    }

    private void onStopped(LocalTopic topic) {
        if (options.isConsistent() && !topic.role().lastStop().isConsistent() && operation.precedes(topic)) {
            add(TopicResults.invalidState(topic.name(), StatusCode.CUT_TOPICS_STOPPED.of("names", topic.name())));
            return;
        }
        if (expectsGap(topic) && !topic.role().lastStop().hasOffsetGap()) {
            add(TopicResults.invalidState(topic.name(), StatusCode.OFFSET_GAP_MISSED.of()));
            return;
        }
        boolean undrained = options.drains() && !topic.role().wasDrained();
        if (undrained && operation.precedes(topic)) {
            add(TopicResults.invalidState(
                    topic.name(),
                    StatusCode.TOPIC_REFUSED.of(
                            "reason",
                            "the topic was not drained because another command stopped it first; see its receipt")));
            return;
        }
        if (undrained) {
            warn("topic " + topic.name()
                    + " was stopped earlier without a drain, so it may lack records; see its receipt");
        }
        alreadyStopped.add(topic.name());
    }

    /** Names the selected topics that discovery has started since the admission. */
    void warnOfLateTopics() {
        List<String> late = selection().topics().stream()
                .filter(topic -> topic.role().isMirrored() && !settled.contains(topic.name()))
                .map(LocalTopic::name)
                .toList();
        TopicResults.naming(StatusCode.STOP_MISSED_TOPICS, late).forEach(operation::warn);
    }

    /** @param pair null for a forced failover */
    private Notice failoverRefusal(LocalTopic topic, ActivePair pair) {
        if (!mirror.policy().drain().stopsTopics()) {
            return StatusCode.NOT_ON_BUFFER.of("action", "serve clients after a failover");
        }
        return pair == null ? null : pair.refusal(topic).orElse(null);
    }

    /** Why a drain could never finish, or null. */
    private static Notice drainRefusal(LocalTopic topic, StatusSnapshot statuses) {
        List<String> failed = statuses.of(topic.name()).stream()
                .filter(part -> part.phase() == Phase.FAILED && part.state().retryAttempt() < 0)
                .map(part -> part.id().partition() + " (" + part.state().errorMessage() + ")")
                .toList();
        return failed.isEmpty() ? null : StatusCode.DRAIN_OF_FAILED.of("partitions", Texts.some(failed));
    }

    /** Topics that an earlier command has stopped. */
    Set<String> alreadyStopped() {
        return Collections.unmodifiableSet(alreadyStopped);
    }

    /** Warns of the source topics that the request covers and this mirror does not have, once for each reason. */
    void warnOfUnmirrored(Collection<String> sourceTopics) {
        new OmittedTopics(mirror, source)
                .byReason(request.covered(sourceTopics))
                .forEach(this::warnOfUnmirrored);
    }

    /** A response has room for few notices, so the topics that the notice only counts are named in warnings without a code. */
    private void warnOfUnmirrored(String reason, List<String> names) {
        operation.warn(OmittedTopics.notice(reason, names));
        names.stream()
                .skip(1 + Texts.NAMES_MAX)
                .forEach(name -> operation.warn(
                        OmittedTopics.notice(reason, List.of(name)).text()));
    }

    /** For a stop that has no listing of the source. An unavailable store must not delay the response, and is only a warning. */
    CompletableFuture<List<String>> read(MissingTopics missing) {
        return mirror.flow().within(STORE_PATIENCE_MS, missing.read(), null).handle((names, failure) -> {
            if (names != null) {
                return names;
            }
            warn("the source topics that are not mirrored cannot be named: "
                    + (failure == null ? "the mirror's state does not load" : Texts.reason(failure)));
            return List.of();
        });
    }

    /** Ends the operation, with a warning for the topics that the source only mirrors. A stop without a drain does not wait for the source. */
    void finish(Collection<String> topics) {
        topics.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .flatMap(topic -> registryNotice(topic).stream())
                .forEach(operation::warn);
        if (!mirror.config().prefix().isEmpty() && !topics.isEmpty()) {
            operation.warn(StatusCode.PREFIX_EFFECT.of(
                    "prefix",
                    mirror.config().prefix().text(),
                    "effect",
                    "which the topics keep, applications must change their topic names"));
        }
        if (options.drains() || (operation.request().isDryRun() && source.isReachable())) {
            mirror.whenDone(Upstream.read(mirror, source), upstream -> {
                upstream.judge(Set.copyOf(topics), 0).findings().forEach(finding -> operation.warn(finding.notice()));
                operation.finish();
            });
        } else {
            operation.finish();
        }
    }

    private Optional<Notice> registryNotice(LocalTopic topic) {
        boolean drained = topic.role().isStopped() ? topic.role().wasDrained() : options.drains();
        return drained && mirror.policy().drain().stopsTopics()
                ? RegistryNotices.afterDrain(mirror, topic)
                : Optional.empty();
    }

    /** An unreadable ledger is only a warning. */
    <T> CompletableFuture<T> readLedger(CompletionStage<T> read, T fallback) {
        return mirror.flow().on(read).exceptionally(failure -> {
            operation.warn(StatusCode.LEDGER_UNREADABLE.of("reason", Texts.reason(failure)));
            return fallback;
        });
    }

    void warn(String warning) {
        operation.warn(warning);
    }

    void add(TopicResult result) {
        settled.add(result.topic());
        operation.add(result);
    }
}
