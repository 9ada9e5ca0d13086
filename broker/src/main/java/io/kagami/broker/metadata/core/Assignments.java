package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incident.Kind;
import io.kagami.broker.metadata.core.ReplicationChange.IncidentsDated;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** The brokers and partitions of a state while one record changes them, with the elections and incidents that follow. */
final class Assignments {
    private final ClusterState state;
    private final Map<String, List<PartitionImage>> changed = new HashMap<>();
    private final List<Affected> uncleanlyElected = new ArrayList<>();
    private final List<Affected> lostLogs = new ArrayList<>();
    private Brokers brokers;
    private Incidents incidents;
    private BucketState bucket;

    Assignments(ClusterState state) {
        this.state = state;
        this.brokers = state.brokers();
        this.incidents = state.incidents();
        this.bucket = state.bucket();
    }

    /** The state before this change. */
    ClusterState state() {
        return state;
    }

    void setBrokers(Brokers next) {
        brokers = next;
    }

    void dateIncidents(IncidentsDated record) {
        incidents = incidents.dated(record);
    }

    /** Whether a new leader names the end of a log that it should have rebuilt from the bucket. */
    boolean dropsOffloaded(ReplicationChange.TruncationPoint point) {
        return !point.includesLeader()
                && point.truncation().offset() < bucket.head(point.id()).offloadedEnd();
    }

    /** A new leader names its own log end, which removes nothing from a shorter copy. */
    void lowerHead(ReplicationChange.TruncationPoint point, long index) {
        if (point.includesLeader()
                || point.truncation().offset() < bucket.head(point.id()).endOffset()) {
            bucket = bucket.truncated(point.id(), point.truncation(), index);
        }
    }

    BucketState bucket() {
        return bucket;
    }

    Brokers brokers() {
        return brokers;
    }

    /** Includes one incident of each kind for all partitions that may have lost records by this change. */
    Incidents incidents() {
        return incidents
                .with(
                        Kind.UNCLEAN_ELECTION,
                        Incident.UNDATED,
                        "no replica with all committed records could be elected",
                        uncleanlyElected)
                .with(Kind.LOG_LOST, Incident.UNDATED, "the only log was missing or an older copy", lostLogs);
    }

    List<TopicImage> changedTopics() {
        return changed.entrySet().stream()
                .map(entry -> state.topics().get(entry.getKey()).withPartitions(entry.getValue()))
                .toList();
    }

    void fence(int id, boolean fenced) {
        brokers = brokers.with(brokers.node(id).orElseThrow().withFenced(fenced));
        settleAll();
    }

    /** Draws the consequences of changed brokers or settings. */
    void settleAll() {
        changeAll(partition -> {});
    }

    void settle(TopicImage topic) {
        changeTopic(topic, partition -> {});
    }

    void changeAll(Consumer<PartitionChange> event) {
        state.topics().values().forEach(topic -> changeTopic(topic, event));
    }

    private void changeTopic(TopicImage topic, Consumer<PartitionChange> event) {
        ReplicationPolicy policy = policy(topic);
        for (int i = 0; i < topic.partitions(); i++) {
            change(topic, i, policy, event);
        }
    }

    void change(PartitionId id, Consumer<PartitionChange> event) {
        if (state.partition(id).isPresent()) {
            TopicImage topic = state.topic(id.topicId()).orElseThrow();
            change(topic, id.partition(), policy(topic), event);
        }
    }

    private void change(TopicImage topic, int number, ReplicationPolicy policy, Consumer<PartitionChange> event) {
        PartitionImage before = current(topic, number);
        PartitionChange change = new PartitionChange(before, brokers, policy);
        event.accept(change);
        PartitionImage after = change.result();
        set(topic, number, after);
        if (!change.lossy()) {
            return;
        }
        PartitionId id = new PartitionId(topic.id(), number);
        BucketHead head = bucket.head(id);
        long offloadedEnd = head.offloadedEnd();
        if (brokers.supports(PastFeature.REPLICA_LOSS)) {
            PartitionImage.LogEnd end = before.logEnds().get(after.leader());
            (change.lostOnlyLog() ? lostLogs : uncleanlyElected)
                    .add(Affected.of(topic, number, after, end == null ? -1 : Math.max(end.offset(), offloadedEnd)));
        }
        if (brokers.supports(PastFeature.BUCKET_REFILL) && head.endOffset() > offloadedEnd) {
            bucket = bucket.with(id, head.withRevision(state.index() + 1).withRefillDue(true));
        } else if (change.lostOnlyLog() && after.mirroring().readOnly()) {
            // The mirror copies its source again, which may differ from the bucket's copy below an equal last batch.
            Truncation kept =
                    offloadedEnd > 0 ? new Truncation(offloadedEnd, Integer.MAX_VALUE) : Truncation.restartAt(0);
            bucket = bucket.truncated(id, kept, state.index() + 1);
        }
    }

    /** For a change that cannot lead to an election. */
    void replace(PartitionId id, BiFunction<TopicImage, PartitionImage, PartitionImage> rule) {
        if (state.partition(id).isPresent()) {
            TopicImage topic = state.topic(id.topicId()).orElseThrow();
            set(topic, id.partition(), rule.apply(topic, current(topic, id.partition())));
        }
    }

    private PartitionImage current(TopicImage topic, int number) {
        return changed.getOrDefault(topic.name(), topic.partitionImages()).get(number);
    }

    private void set(TopicImage topic, int number, PartitionImage after) {
        if (!after.equals(current(topic, number))) {
            changed.computeIfAbsent(topic.name(), name -> new ArrayList<>(topic.partitionImages()))
                    .set(number, after);
        }
    }

    private ReplicationPolicy policy(TopicImage topic) {
        return ReplicationPolicy.of(topic, brokers, state.brokerConfigs());
    }
}
