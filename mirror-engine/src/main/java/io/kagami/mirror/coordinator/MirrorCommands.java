package io.kagami.mirror.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Drain;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StopRequest;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionLeaders;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/** Pause, resume and stop: which topics are meant, whether that is legal, what a stop waits for is in {@link StopCommands}. Loop only. */
public final class MirrorCommands {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final TopicStarter starter;
    private final Discovery discovery;
    private final Syncs syncs;
    private final StopCommands stops;
    private final CommandResults outcomes;

    MirrorCommands(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            TopicStarter starter,
            Discovery discovery,
            Syncs syncs,
            StopCommands stops) {
        this.mirror = mirror;
        this.source = source;
        this.starter = starter;
        this.discovery = discovery;
        this.syncs = syncs;
        this.stops = stops;
        this.outcomes = new CommandResults(mirror, source, leaders);
    }

    public void start(
            List<String> topics,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        starter.start(
                topics, exclude, permits, results -> outcomes.started(results, answer), answer::completeExceptionally);
    }

    public void pause(List<String> topics, List<String> exclude, CompletableFuture<List<TopicResult>> answer) {
        change(topics, exclude, Desired.PAUSED, answer);
    }

    public void resume(List<String> topics, List<String> exclude, CompletableFuture<List<TopicResult>> answer) {
        change(topics, exclude, Desired.MIRRORING, answer);
    }

    /** Failed partitions go through alignment again; a topic with none is left as it is, which is a success. */
    public void recover(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {

        if (source.isForeign()) {
            // the check that failed is the one of the cluster's id
            source.lookAgain(() -> recoverNow(words, exclude, permits, answer), answer::completeExceptionally);
            discovery.run();
        } else {
            recoverNow(words, exclude, permits, answer);
        }
    }

    private void recoverNow(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        TopicSelection selected = TopicSelection.of(mirror, words, exclude);
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            if (topic.desired() == Desired.STOPPED) {
                if (words.contains(topic.name())) {
                    results.add(TopicResults.invalidState(topic.name(), "the topic is stopped"));
                }
                continue;
            }
            if (permits.contains(Permit.RECOPY) && topic.desired() == Desired.PAUSED) {
                results.add(TopicResults.invalidState(
                        topic.name(), "the topic is paused; resume it before using --recopy"));
                continue;
            }
            toChange.add(topic.name());
            boolean nothing = topic.desired() == Desired.PAUSED && !permits.contains(Permit.ACCEPT_CONFIG);
            results.add(new TopicResult(
                    topic.name(),
                    Errors.NONE.code(),
                    nothing
                            ? "the topic is paused and was not changed; resume it, then recover any failed partitions"
                            : null));
        }
        Map<String, Desired> desired = new TreeMap<>();
        selected.topics().forEach(topic -> desired.put(topic.name(), topic.desired()));
        List<String> toMirror = toChange.stream()
                .filter(name -> desired.get(name) == Desired.MIRRORING)
                .toList();

        // the permits belong to the record that the partitions look at when they align
        Set<Permit> stored = EnumSet.of(Permit.RECOVER);
        stored.addAll(permits);
        outcomes.stateEpochs(
                toMirror,
                before -> propose(toMirror, Desired.MIRRORING, stored, answer, () -> {
                    if (permits.contains(Permit.ACCEPT_CONFIG)) {
                        syncs.acceptConfigs(toChange);
                    }
                    outcomes.await(toMirror, before, results, answer);
                }));
    }

    private void change(
            List<String> words, List<String> exclude, Desired to, CompletableFuture<List<TopicResult>> answer) {
        TopicSelection selected = TopicSelection.of(mirror, words, exclude);
        List<TopicResult> results = new ArrayList<>(selected.refused());
        List<String> toChange = new ArrayList<>();
        for (LocalTopic topic : selected.topics()) {
            if (topic.desired() == Desired.STOPPED) {
                if (words.contains(topic.name())) {
                    results.add(TopicResults.invalidState(topic.name(), "the topic is stopped"));
                }
                continue;
            }
            String rule = to == Desired.MIRRORING ? mirror.config().exclude().excludedBy(topic.name()) : null;
            if (rule != null && topic.desired() == Desired.PAUSED) {
                results.add(new TopicResult(
                        topic.name(),
                        Errors.INVALID_REQUEST.code(),
                        "the topic stays paused because it matches \"" + rule + "\" in topics.exclude"));
                continue;
            }
            if (topic.desired() == to) {
                String already = to == Desired.PAUSED ? "the topic was already paused" : "the topic was not paused";
                results.add(new TopicResult(topic.name(), Errors.NONE.code(), already));
            } else {
                toChange.add(topic.name());
                results.add(TopicResults.ok(topic.name()));
            }
        }
        List<String> resumed = to == Desired.MIRRORING ? toChange : List.of();
        propose(toChange, to, Set.of(), answer, () -> outcomes.await(resumed, Map.of(), results, answer));
    }

    public void stop(
            List<String> words,
            List<String> exclude,
            Set<Permit> permits,
            CompletableFuture<List<TopicResult>> answer) {
        stop(new StopRequest(words, exclude, permits, Drain.WAIT_MS), new ArrayList<>(), answer);
    }

    /** @param warnings receives sentences for the operator before the answer completes */
    public void stop(StopRequest request, List<String> warnings, CompletableFuture<List<TopicResult>> answer) {
        stops.stop(request, warnings, answer);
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
        mirror.onLoop(
                mirror.cluster().setDesired(mirror.name(), topics, to, permits),
                done -> then.run(),
                answer::completeExceptionally);
    }
}
