package io.kagami.mirror.copy.start;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.CommandResults;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.sync.FailoverChanges;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Runs one start operation. Used on the mirror's loop only. */
public final class StartCommand implements Runnable, TopicStarter.Observer {
    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final TopicStarter starter;
    private final FailoverChanges changes;
    private final Operation operation;
    private int done;
    private int total;

    /** @throws Refused if a pattern is invalid */
    public StartCommand(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            TopicStarter starter,
            FailoverChanges changes,
            Operation operation) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.starter = starter;
        this.changes = changes;
        this.operation = operation;
        TopicRequest selection = operation.request().selection();
        TopicSelection.selector(
                selection.topics().stream()
                        .filter(word -> !TopicSelector.plainName(word))
                        .toList(),
                selection.exclude());
    }

    @Override
    public void run() {
        Set<String> stopped = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> topic.role().isStopped())
                .map(LocalTopic::name)
                .collect(Collectors.toSet());
        mirror.whenDone(
                starter.start(operation.request().selection(), this)
                        .thenCompose(results -> selectLaterTopics(results).thenApply(stored -> results))
                        .thenCompose(results -> addDifferences(results, stopped)),
                this::finish,
                operation::fail);
    }

    /** It follows the start, so that discovery does not race with it, and a refused start selects nothing. */
    private CompletableFuture<Void> selectLaterTopics(List<TopicResult> results) {
        return operation.hasEnded()
                ? CompletableFuture.completedFuture(null)
                : new LaterTopics(mirror).onStarted(operation.request().selection(), results);
    }

    @Override
    public void onOwnCopies(List<String> skipped) {
        warn(StatusCode.OWN_COPIES.of(), skipped);
    }

    @Override
    public void onSelected(int topics) {
        total = topics;
        operation.advance(State.STARTING, done, total);
    }

    @Override
    public void onTopicDone(TopicResult result) {
        operation.add(result);
        operation.advance(State.STARTING, ++done, total);
    }

    @Override
    public Optional<TopicResult> skip(String name) {
        if (operation.hasEnded()) {
            return Optional.of(TopicResults.invalidState(name, StatusCode.OPERATION_EXPIRED.of()));
        }
        LocalTopic topic = mirror.cluster().topic(name).orElse(null);
        if (topic == null) {
            return Optional.empty();
        }
        if (!topic.role().isMirrored()) {
            return operation.precedes(topic) ? Optional.of(TopicResults.superseded(name)) : operation.expiry(name);
        }
        boolean startedByPredecessor = operation.isResumed()
                && operation.precedes(topic)
                && topic.role().isFetched()
                && mirror.name().equals(topic.mirror());
        return startedByPredecessor ? Optional.of(TopicResults.ok(name)) : Optional.empty();
    }

    /** Unlike a restore, a start keeps some of what applications did after the failover. */
    private CompletableFuture<List<TopicResult>> addDifferences(List<TopicResult> results, Set<String> stopped) {
        return Stages.map(
                changes.groups(results.stream()
                        .filter(result -> result.errorCode() == 0)
                        .map(TopicResult::topic)
                        .filter(stopped::contains)
                        .toList()),
                byTopic -> results.stream()
                        .map(result -> withDifferences(result, byTopic.get(result.topic())))
                        .toList(),
                failure -> {
                    operation.warn("offsets from after the failover may remain; the groups cannot be read: "
                            + Texts.reason(failure));
                    return results;
                });
    }

    private TopicResult withDifferences(TopicResult result, FailoverChanges.Groups groups) {
        if (groups == null) {
            return result;
        }
        Set<String> kept = new TreeSet<>(groups.moved());
        kept.addAll(groups.destinationOnly());
        return TopicResults.plus(
                TopicResults.plus(result, TopicResults.naming(StatusCode.START_KEEPS_OFFSETS, kept)),
                TopicResults.listing(StatusCode.START_KEEPS_CONFIGS, changes.configs(result.topic(), false)));
    }

    private void warn(Notice notice, List<String> topics) {
        if (!topics.isEmpty()) {
            operation.warn(notice.with(Notice.SUBJECTS, Texts.named(topics, Function.identity())));
        }
    }

    /** Patterns skip stopped topics, and a start succeeds with any number of replicas. */
    private void warnOfRisks(List<TopicResult> results) {
        TopicRequest request = operation.request().selection();
        Set<String> reported = results.stream().map(TopicResult::topic).collect(Collectors.toSet());
        warn(
                StatusCode.TOPICS_STOPPED.of(),
                TopicSelection.of(mirror, request.topics(), request.exclude()).leftStopped(mirror, source).stream()
                        .map(LocalTopic::name)
                        .filter(name -> !reported.contains(name))
                        .toList());
        warn(
                StatusCode.NO_SPARE_REPLICA.of(),
                results.stream()
                        .filter(result -> result.errorCode() == 0)
                        .map(TopicResult::topic)
                        .filter(name -> mirror.cluster()
                                .lacksSpareReplica(
                                        name, mirror.cluster().configs().overrides(name)))
                        .sorted()
                        .toList());
    }

    private void finish(List<TopicResult> results) {
        warnOfRisks(results);
        mirror.whenDone(
                leaders.statuses(results.stream().map(TopicResult::topic).toList()), statuses -> {
                    for (TopicResult result : results) {
                        List<PartitionStatus> failed = statuses.of(result.topic()).stream()
                                .filter(part -> part.phase() == Phase.FAILED)
                                .toList();
                        operation.add(
                                result.errorCode() != 0 || failed.isEmpty()
                                        ? result
                                        : CommandResults.refused(result.topic(), StatusCode.START_OF_FAILED, failed));
                    }
                    operation.finish();
                });
    }
}
