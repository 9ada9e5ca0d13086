package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** Pause, resume and stop: which topics are meant, whether that is legal, what a stop waits for is in {@link StopCommands}. Loop only. */
final class MirrorCommands {
    private final MirrorContext mirror;
    private final Mirror running;
    private final StopCommands stops;
    private final Outcomes outcomes;

    MirrorCommands(MirrorContext mirror, Mirror running) {
        this.mirror = mirror;
        this.running = running;
        this.stops = new StopCommands(mirror, running);
        this.outcomes = new Outcomes(mirror, running);
    }

    void start(
            List<String> topics,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        running.starter()
                .start(
                        topics,
                        exclude,
                        permits,
                        results -> answer.complete(outcomes.started(results)),
                        answer::completeExceptionally);
    }

    void pause(List<String> topics, List<String> exclude, CompletableFuture<List<TopicResult>> answer) {
        change(topics, exclude, Desired.PAUSED, answer);
    }

    void resume(List<String> topics, List<String> exclude, CompletableFuture<List<TopicResult>> answer) {
        change(topics, exclude, Desired.MIRRORING, answer);
    }

    /** Failed partitions go through alignment again; a topic with none is left as it is, which is a success. */
    void recover(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        SourceCluster source = running.source();
        if (source.isForeign()) {
            // the check that failed is the one of the cluster's id
            source.lookAgain(() -> recoverNow(words, exclude, permits, answer), answer::completeExceptionally);
            running.discovery().run();
        } else {
            recoverNow(words, exclude, permits, answer);
        }
    }

    private void recoverNow(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        Selection selected = select(words, exclude);
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            if (topic.desired() == Desired.STOPPED) {
                if (words.contains(topic.name())) {
                    results.add(TopicStarter.result(
                            topic.name(), MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), "it is stopped"));
                }
                continue;
            }
            if (permits.contains(Permit.RECOPY) && topic.desired() == Desired.PAUSED) {
                results.add(TopicStarter.result(
                        topic.name(),
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(),
                        "it is paused: resume it before it is copied anew"));
                continue;
            }
            toChange.add(topic.name());
            boolean nothing = topic.desired() == Desired.PAUSED && !permits.contains(Permit.ACCEPT_CONFIG);
            results.add(new TopicResult(
                    topic.name(),
                    Errors.NONE.code(),
                    nothing ? "it is paused and stays as it is: resume it, then recover what has failed" : null));
        }
        Map<String, Desired> desired = new TreeMap<>();
        selected.topics().forEach(topic -> desired.put(topic.name(), topic.desired()));
        List<String> toMirror = toChange.stream()
                .filter(name -> desired.get(name) == Desired.MIRRORING)
                .toList();
        Map<MirrorPart, Integer> before = outcomes.before(toMirror, true);
        // the permits belong to the record that the partitions look at when they align
        Set<Permit> stored = EnumSet.of(Permit.RECOVER);
        stored.addAll(permits);
        propose(toMirror, Desired.MIRRORING, stored, answer, () -> {
            toMirror.forEach(name -> running.of(name).forEach(running::recover));
            if (permits.contains(Permit.ACCEPT_CONFIG)) {
                running.syncs().acceptConfigs(toChange);
            }
            outcomes.await(before, results, answer);
        });
    }

    private void change(
            List<String> words, List<String> exclude, Desired to, CompletableFuture<List<TopicResult>> answer) {
        Selection selected = select(words, exclude);
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            if (topic.desired() == Desired.STOPPED) {
                if (words.contains(topic.name())) {
                    results.add(TopicStarter.result(
                            topic.name(), MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(), "it is stopped"));
                }
                continue;
            }
            String rule = to == Desired.MIRRORING ? mirror.config().exclude().excludedBy(topic.name()) : null;
            if (rule != null && topic.desired() == Desired.PAUSED) {
                results.add(TopicStarter.result(
                        topic.name(),
                        Errors.INVALID_REQUEST.code(),
                        "it stays paused: topics.exclude of the mirror has \"" + rule + "\", which matches"));
                continue;
            }
            if (topic.desired() == to) {
                String already = to == Desired.PAUSED ? "it was paused already" : "it was not paused";
                results.add(new TopicResult(topic.name(), Errors.NONE.code(), already));
            } else {
                toChange.add(topic.name());
                results.add(TopicStarter.ok(topic.name()));
            }
        }
        Map<MirrorPart, Integer> before = outcomes.before(to == Desired.MIRRORING ? toChange : List.of(), false);
        propose(toChange, to, Set.of(), answer, () -> outcomes.await(before, results, answer));
    }

    void stop(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        stop(new StopRequest(words, exclude, permits, Drain.WAIT_MS), new ArrayList<>(), answer);
    }

    /** @param warnings receives sentences for the operator before the answer completes */
    void stop(StopRequest request, List<String> warnings, CompletableFuture<List<TopicResult>> answer) {
        Selection selected = select(request.topics(), request.exclude());
        List<String> candidates = select(request.topics(), List.of()).topics().stream()
                .map(LocalTopic::name)
                .toList();
        Optional<String> error = request.globError(candidates);
        if (error.isPresent()) {
            throw new Refused(Errors.INVALID_REQUEST.code(), error.get());
        }
        warnings.addAll(request.warnings(candidates));
        stops.stop(
                request,
                () -> select(request.topics(), request.exclude()).topics(),
                selected.refused(),
                warnings,
                answer);
    }

    /** The progress of the drains that are under way. */
    List<MirrorSync> drains() {
        return stops.drains();
    }

    /** A partition became writable, or a receipt was written. */
    void released(String topic) {
        stops.released(topic);
    }

    private void propose(
            List<String> topics,
            Desired to,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer,
            Runnable then) {
        if (topics.isEmpty()) {
            then.run();
            return;
        }
        running.source()
                .onLoop(
                        mirror.cluster().setDesired(mirror.name(), topics, to, permits),
                        done -> then.run(),
                        answer::completeExceptionally);
    }

    private record Selection(List<LocalTopic> topics, List<TopicResult> refused) {}

    private Selection select(List<String> words, List<String> exclude) {
        Map<String, LocalTopic> ours = new TreeMap<>();
        mirror.cluster().topicsOf(mirror.name()).forEach(topic -> ours.put(topic.name(), topic));
        Map<String, LocalTopic> selected = new TreeMap<>();
        List<TopicResult> refused = new ArrayList<>();
        for (String word : words) {
            boolean name = !word.equals(TopicSelector.ALL) && TopicSelector.plainName(word);
            if (name && ours.containsKey(word)) {
                selected.put(word, ours.get(word));
            } else if (name) {
                boolean exists = mirror.cluster().topic(word).isPresent();
                refused.add(TopicStarter.result(
                        word,
                        exists
                                ? MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code()
                                : Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                        exists ? "it does not belong to mirror " + mirror.name() : "there is no such topic here"));
            } else {
                TopicSelector pattern = selector(List.of(word), exclude);
                List<LocalTopic> matching = ours.values().stream()
                        .filter(topic -> pattern.matches(topic.name()))
                        .toList();
                matching.forEach(topic -> selected.put(topic.name(), topic));
                if (matching.isEmpty() && !word.equals(TopicSelector.ALL)) {
                    refused.add(TopicStarter.result(
                            word,
                            Errors.UNKNOWN_TOPIC_OR_PARTITION.code(),
                            "no topic of mirror " + mirror.name() + " matches"));
                }
            }
        }
        TopicSelector taken = selector(List.of(), exclude);
        List<LocalTopic> topics = selected.values().stream()
                .filter(topic -> taken.excludedBy(topic.name()) == null)
                .sorted(Comparator.comparing(LocalTopic::name))
                .toList();
        return new Selection(topics, refused);
    }

    private static TopicSelector selector(List<String> include, List<String> exclude) {
        try {
            return TopicSelector.of(include, exclude);
        } catch (IllegalArgumentException e) {
            throw new Refused(Errors.INVALID_REQUEST.code(), e.getMessage());
        }
    }

    void close() {
        Refused closing = new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), "this broker is shutting down");
        stops.close(closing);
        outcomes.close(closing);
    }
}
