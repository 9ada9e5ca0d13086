package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.start.Recreations;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.LeaderCalls.KeptLog;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.Predecessor.Displaced;
import io.kagami.mirror.undo.core.Predecessor.Stage;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.KeptItem.Cause;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the copy that a topic name stands for: the old one for the source's new topic, and back for an undo. A copy is deleted only when its
 * records are in kept ranges, and each step can be repeated. Used on the mirror's loop only.
 */
public final class TopicReplacements implements Recreations {
    private static final Logger LOG = LoggerFactory.getLogger(TopicReplacements.class);

    /** How long a step is repeated. It covers an election on either cluster. */
    private static final long RETRY_MS = 20_000;

    private static final long FIRST_PAUSE_MS = 50;

    /** For how long a source broker may still report a topic that another has reported as recreated. */
    private static final long OUTDATED_MS = 60_000;

    private static final int TOPICS_AT_ONCE = 16;

    private static final int ACCIDENT_TOPICS_MIN = 5;

    /** The work of other features on which a replacement builds. */
    public interface Steps {
        boolean isInUndo(String topic);

        /** Takes a topic that is about to return out of the consistent cut and the covered offsets. */
        CompletableFuture<Void> forget(LocalTopic topic);

        CompletableFuture<List<TopicResult>> startAnew(String topic);

        /** By group and partition, the offsets with which no group skips work. */
        Map<String, Map<Integer, GroupPosition>> coveredOffsets(Uuid topicId);

        /** Reads the source's metadata now. */
        void discover();
    }

    private final MirrorContext mirror;
    private final int term;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Predecessors rows;
    private final Steps steps;
    private final Flow flow;
    private final Flow.Gate turns;

    /** By topic name. They never fail. */
    private final Map<String, CompletableFuture<Void>> running = new HashMap<>();

    /** The topics that an undo or its preview is looking at, once for each. */
    private final List<String> held = new ArrayList<>();

    /** Whether the source has lost so many topics that a failover should still find the old ones. */
    private boolean accident;

    private long begun;

    /** Whether a hold has delayed a replacement. */
    private boolean delayed;

    /** By source topic ID, on the monotonic clock. */
    private final Map<Uuid, Long> replacedAtMs = new HashMap<>();

    public TopicReplacements(
            MirrorContext mirror,
            int term,
            SourceCluster source,
            PartitionLeaders leaders,
            Predecessors rows,
            Steps steps) {
        this.mirror = mirror;
        this.term = term;
        this.source = source;
        this.leaders = leaders;
        this.rows = rows;
        this.steps = steps;
        this.flow = mirror.flow();
        this.turns = new Flow.Gate(flow, TOPICS_AT_ONCE);
    }

    @Override
    public boolean isOutdated(Uuid sourceTopicId) {
        replacedAtMs.values().removeIf(atMs -> mirror.executor().elapsedMs() - atMs > OUTDATED_MS);
        return replacedAtMs.containsKey(sourceTopicId);
    }

    @Override
    public boolean isReplacing(String topic) {
        return running.containsKey(topic);
    }

    /** Completes when the topic's present replacement has ended, whatever its outcome. */
    CompletableFuture<Void> settled(String topic) {
        return running.getOrDefault(topic, completedFuture(null));
    }

    /** Completes when the present replacements have ended, with the number of all that have begun. */
    public CompletableFuture<Long> settled() {
        long before = begun;
        return Tasks.all(List.copyOf(running.values())).thenApply(ended -> before);
    }

    private CompletableFuture<?> exclusively(String topic, Supplier<CompletableFuture<?>> work) {
        CompletableFuture<Void> previous = settled(topic);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        running.put(topic, ended);
        begun++;
        return previous.thenCompose(free -> turns.run(() -> rows.load().thenCompose(loaded -> work.get())))
                .whenComplete((done, failure) -> {
                    running.remove(topic, ended);
                    ended.complete(null);
                });
    }

    private void inBackground(String topic, Supplier<CompletableFuture<?>> work) {
        if (!isReplacing(topic)) {
            mirror.whenDone(
                    exclusively(topic, work),
                    done -> {},
                    failure -> LOG.atWarn()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", topic)
                            .addKeyValue("reason", Texts.reason(failure))
                            .log(
                                    "A topic that the source has recreated is not mirrored yet; retrying at the next metadata refresh"));
        }
    }

    @Override
    public void onRecreated(String name) {
        delayed |= held.contains(name);
        mirror.cluster()
                .topic(name)
                .filter(topic -> !isInUndo(name) && isReplaceable(topic))
                .ifPresent(topic -> inBackground(name, () -> replace(topic)));
    }

    /** Any other copy stays until an operator decides. A copy-back's records are partly in the range of its handover. */
    private boolean isReplaceable(LocalTopic topic) {
        TopicRole role = topic.role();
        return mirror.cluster().supports(Feature.FORMAT_11)
                && !accident
                && mirror.config().salvage()
                && !mirror.isFrozen()
                && mirror.policy().copy().replacesRecreatedTopics()
                && role.isMirroredBy(mirror.name())
                && role.isFetched()
                && !role.isForwarded()
                && !role.isPushed()
                && !role.isRestoring()
                && !isCopyingBack(topic)
                && mirror.cluster().operations().of(mirror.name()).stream()
                        .noneMatch(operation -> operation.startsPushOf(topic.name()));
    }

    boolean isCopyingBack(LocalTopic topic) {
        return mirror.partitionsOf(topic).stream().anyMatch(id -> mirror.handedOverOffset(id) >= 0);
    }

    private CompletableFuture<?> replace(LocalTopic topic) {
        return flow.retry(RETRY_MS, FIRST_PAUSE_MS, () -> requireLost(topic))
                .thenCompose(lost -> keep(topic, Cause.RECREATED))
                .thenCompose(logs -> flow.retry(RETRY_MS, () -> mirror.groups().standings(Set.of(topic.name())))
                        .thenApply(groups -> describe(topic, logs, groups)))
                .thenCompose(row -> requireLost(topic).thenCompose(lost -> rows.put(worthKeeping(row))))
                .thenCompose(stored -> {
                    requireReplaceable(topic);
                    replacedAtMs.put(topic.sourceTopicId(), mirror.executor().elapsedMs());
                    return delete(topic);
                })
                .thenCompose(deleted -> {
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("topic", topic.name())
                            .log("The source has recreated a topic; the old one is kept, and the new one is mirrored");
                    return startSuccessor(topic.name());
                });
    }

    private void requireReplaceable(LocalTopic topic) {
        if (!mirror.cluster().topic(topic.name()).equals(Optional.of(topic)) || !isReplaceable(topic)) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
    }

    /** Fails unless no log of the copy can grow any more, and the source has confirmed that its topic is gone. */
    private CompletableFuture<Void> requireLost(LocalTopic topic) {
        requireReplaceable(topic);
        List<String> names = List.of(topic.name());
        return leaders.statuses(names).thenCombine(source.identity().confirm(names), (statuses, doubts) -> {
            List<PartitionStatus> parts = statuses.of(topic.name());
            if (parts.size() < topic.partitions()
                    || parts.stream()
                            .anyMatch(part -> SourceLoss.of(part.state()).isEmpty())) {
                throw new Refused(Errors.LEADER_NOT_AVAILABLE.code(), "a partition's leader has not stopped copying");
            } else if (!doubts.containsKey(topic.name())
                    || !doubts.get(topic.name()).gone()) {
                throw new Refused(Errors.INCONSISTENT_TOPIC_ID.code(), "the source has not confirmed the recreation");
            }
            return null;
        });
    }

    private CompletableFuture<List<KeptLog>> keep(LocalTopic topic, Cause cause) {
        Map<MirrorPartition, Extent> whole = new LinkedHashMap<>();
        mirror.partitionsOf(topic).forEach(id -> whole.put(id, new Extent(0, Long.MAX_VALUE)));
        return flow.retry(RETRY_MS, () -> leaders.keepLogs(whole, KeptRange.Purpose.of(cause)));
    }

    /** A group must not skip input whose output was lost with the topic, so it gets its covered offset. */
    private Predecessor describe(LocalTopic topic, List<KeptLog> logs, Map<String, Standing> groups) {
        Map<String, Map<Integer, GroupPosition>> covered = steps.coveredOffsets(topic.topicId());
        Map<String, Map<Integer, GroupPosition>> offsets = new TreeMap<>();
        groups.forEach((group, standing) -> standing.offsets().forEach((at, position) -> {
            GroupPosition safe = covered.getOrDefault(group, Map.of()).getOrDefault(at.partition(), position);
            offsets.computeIfAbsent(group, any -> new TreeMap<>())
                    .put(at.partition(), safe.offset() < position.offset() ? safe : position);
        }));
        Predecessor row = new Predecessor(
                topic.name(),
                topic.topicId(),
                topic.sourceTopicId(),
                topic.desiredIndex(),
                logs.stream().mapToInt(KeptLog::leaderEpoch).max().orElseThrow(),
                mirror.cluster().configs().overrides(topic.name()),
                logs.stream().map(KeptLog::endOffset).toList(),
                offsets,
                Stage.REPLACING,
                List.of());
        return rows.reinstated(topic).map(row::after).orElse(row);
    }

    /** A topic that has never had a record would only stand between an undo and the one before it. */
    private Predecessor worthKeeping(Predecessor row) {
        return rows.replaced(row.name()).stream()
                .filter(earlier -> row.isEmpty())
                .findFirst()
                .map(earlier -> earlier.with(Stage.REPLACING))
                .orElse(row);
    }

    /** Discovery alone would not do, because it starts only the topics of {@code topics.include}. */
    private CompletableFuture<?> startSuccessor(String name) {
        CompletableFuture<List<TopicResult>> started =
                mirror.cluster().topic(name).isPresent() ? completedFuture(List.of()) : steps.startAnew(name);
        return started.thenCompose(results -> {
            for (TopicResult result : results) {
                if (result.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
                    return completedFuture(null); // The source has deleted it again, and may yet create another.
                } else if (result.errorCode() != 0) {
                    throw new Refused(result.errorCode(), result.errorMessage());
                }
            }
            return flow.each(
                    rows.replaced(name).stream()
                            .filter(row -> row.stage() != Stage.REPLACED)
                            .toList(),
                    1,
                    row -> rows.put(row.with(Stage.REPLACED)));
        });
    }

    /** It also finishes what a failure or an earlier coordinator has left. */
    @Override
    public void onRefreshed(long lost, int topics) {
        accident = lost >= ACCIDENT_TOPICS_MIN && 2 * lost >= topics;
        mirror.whenDone(
                rows.load(),
                loaded -> rows.all().forEach(this::tend),
                failure -> LOG.atInfo()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log(
                                "Cannot load the predecessors of recreated topics; retrying at the next metadata refresh"));
    }

    private void tend(Predecessor row) {
        Optional<LocalTopic> local = mirror.cluster().topicWithId(row.topicId());
        if (isInUndo(row.name()) || mirror.isFrozen()) {
            return;
        } else if (local.isEmpty() && row.stage() != Stage.REPLACED) {
            inBackground(row.name(), () -> startSuccessor(row.name()));
        } else if (local.isPresent() && rows.of(local.get()).isEmpty()) {
            inBackground(row.name(), () -> rows.remove(row.topicId()));
        }
    }

    /** Gives the predecessor its name again, with empty logs. The source may yet lose the later topic, so its copy is kept. */
    CompletableFuture<?> reinstate(Predecessor row) {
        return exclusively(
                row.name(),
                () -> flow.retry(RETRY_MS, () -> {
                    Optional<LocalTopic> later = mirror.cluster().topic(row.name());
                    if (later.filter(topic -> topic.topicId().equals(row.topicId()))
                            .isPresent()) {
                        return completedFuture(null);
                    }
                    return later.map(this::displace)
                            .orElse(completedFuture(List.of()))
                            .thenCompose(ranges -> rows.put(rows.get(row.topicId())
                                    .orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of()))
                                    .with(Stage.REINSTATED, ranges)))
                            .thenCompose(stored -> later.isEmpty() ? completedFuture(null) : delete(later.get()))
                            .thenCompose(
                                    deleted -> steps.forget(rows.copyOf(row).topic()))
                            .thenCompose(forgotten -> flow.on(mirror.cluster()
                                    .reinstateMirrorTopic(
                                            rows.copyOf(row).topic(), row.leaderEpoch(), row.overrides())))
                            .thenAccept(created -> {});
                }));
    }

    private CompletableFuture<List<Displaced>> displace(LocalTopic topic) {
        if (!topic.role().isMirroredBy(mirror.name())) {
            throw new Halt(StatusCode.SUPERSEDED.of());
        }
        return keep(topic, Cause.UNDONE)
                .thenApply(logs -> logs.stream()
                        .filter(log -> log.kept() != null)
                        .flatMap(log -> log.kept().keptId().stream()
                                .map(range -> new Displaced(topic.sourceTopicId(), log.partition(), range)))
                        .toList());
    }

    /** The consistent cut drops the topic by itself, and goes on for the others. */
    private CompletableFuture<?> delete(LocalTopic topic) {
        return flow.on(mirror.cluster().deleteMirrorTopic(mirror.name(), term, topic));
    }

    /** An undo that is given up cannot restore a topic that the source lacks. Once that is mirrored again, it is replaced like any other. */
    CompletableFuture<?> withdraw(LocalTopic topic) {
        return flow.on(mirror.cluster().adoptMirrorTopic(mirror.name(), topic.name(), topic.sourceTopicId(), Set.of()));
    }

    private boolean isInUndo(String topic) {
        return held.contains(topic) || steps.isInUndo(topic);
    }

    /** Begins no replacement of the topics until the returned action has run. One that has begun continues. */
    Runnable hold(List<String> topics) {
        held.addAll(topics);
        return () -> {
            topics.forEach(held::remove);
            if (delayed || rows.all().stream().anyMatch(row -> row.stage() == Stage.REINSTATED)) {
                delayed = false;
                steps.discover();
            }
        };
    }
}
