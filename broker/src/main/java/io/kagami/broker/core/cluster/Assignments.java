package io.kagami.broker.core.cluster;

import io.kagami.broker.core.cluster.Incident.Affected;
import io.kagami.broker.core.cluster.Incident.Kind;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerFenced;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerRegistered;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.core.cluster.ReplicationChange.BrokerUnregistered;
import io.kagami.broker.core.cluster.ReplicationChange.DirectoriesStamped;
import io.kagami.broker.core.cluster.ReplicationChange.IncidentsDated;
import io.kagami.broker.core.cluster.ReplicationChange.IsrsChanged;
import io.kagami.broker.core.cluster.ReplicationChange.LeadersElected;
import io.kagami.broker.core.cluster.ReplicationChange.LogEndsReported;
import io.kagami.broker.core.cluster.ReplicationChange.LogsTruncated;
import io.kagami.broker.core.cluster.ReplicationChange.LostLogsDiscarded;
import io.kagami.broker.core.cluster.ReplicationChange.MirrorsReleased;
import io.kagami.broker.core.cluster.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.core.cluster.ReplicationChange.ReplicasFailed;
import io.kagami.broker.core.cluster.ReplicationChange.TruncationsApplied;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;

/** Applies one {@link ReplicationChange} to the brokers and partitions of a state. */
final class Assignments {
    private final ClusterState state;
    private final Map<String, List<PartitionImage>> changed = new HashMap<>();
    private final List<Affected> uncleanlyElected = new ArrayList<>();
    private final List<Affected> lostLogs = new ArrayList<>();
    private Brokers brokers;
    private Incidents incidents;

    Assignments(ClusterState state) {
        this.state = state;
        this.brokers = state.brokers();
        this.incidents = state.incidents();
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

    void apply(long index, ReplicationChange record) {
        if (record instanceof BrokerRegistered r) {
            int id = r.registration().id();
            boolean clean = r.cleanEpoch() >= 0 && r.cleanEpoch() == brokers.epoch(id);
            brokers = brokers.register(r.registration(), index);
            changeAll(partition -> partition.restarted(id, clean));
        } else if (record instanceof BrokerFenced r) {
            fence(r.broker(), true);
        } else if (record instanceof BrokerUnfenced r) {
            fence(r.broker(), false);
        } else if (record instanceof BrokerUnregistered r) {
            brokers = brokers.without(r.broker());
            settleAll();
        } else if (record instanceof IsrsChanged r) {
            r.changes().forEach(each -> change(each.id(), partition -> partition.changeIsr(r.broker(), each)));
        } else if (record instanceof ReplicasFailed r) {
            r.partitions().forEach(id -> change(id, partition -> partition.failed(r.broker(), r.failure())));
        } else if (record instanceof LogEndsReported r) {
            r.reports()
                    .forEach(each -> change(
                            each.id(),
                            partition -> partition.reportLogEnd(r.broker(), each.leaderEpoch(), each.end())));
        } else if (record instanceof DirectoriesStamped r) {
            brokers = brokers.with(brokers.node(r.broker())
                    .orElseThrow()
                    .withStamps(r.stamps())
                    .withReplicasMax(r.replicasMax()));
        } else if (record instanceof LostLogsDiscarded r) {
            r.discards()
                    .forEach(each -> change(
                            each.id(), partition -> partition.discardLost(r.broker(), each.partitionEpoch(), index)));
        } else if (record instanceof IncidentsDated r) {
            incidents = incidents.dated(r);
        } else if (record instanceof LeadersElected r) {
            r.partitions()
                    .forEach(id -> change(
                            id, r.unclean() ? PartitionChange::allowUncleanElection : PartitionChange::electPreferred));
        } else if (record instanceof PartitionsReassigned r) {
            r.reassignments().stream()
                    .filter(each ->
                            ReplicationRules.checkReassignment(state, each).isEmpty())
                    .forEach(each -> change(each.id(), partition -> partition.reassign(each.target(), index)));
        } else if (record instanceof LogsTruncated r) {
            r.points()
                    .forEach(each -> replace(
                            each.id(),
                            (topic, partition) -> MirroringRules.truncated(partition, r.broker(), each, index)));
        } else if (record instanceof TruncationsApplied r) {
            r.applied()
                    .forEach(each -> replace(
                            each.id(),
                            (topic, partition) ->
                                    MirroringRules.truncationApplied(partition, r.broker(), each.index())));
        } else if (record instanceof MirrorsReleased r) {
            r.releases()
                    .forEach(each ->
                            replace(each.id(), (topic, partition) -> MirroringRules.released(partition, topic, each)));
        } else {
            throw new AssertionError(record);
        }
    }

    private void fence(int id, boolean fenced) {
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

    private void changeAll(Consumer<PartitionChange> event) {
        state.topics().values().forEach(topic -> changeTopic(topic, event));
    }

    private void changeTopic(TopicImage topic, Consumer<PartitionChange> event) {
        ReplicationPolicy policy = policy(topic);
        for (int i = 0; i < topic.partitions(); i++) {
            change(topic, i, policy, event);
        }
    }

    private void change(PartitionId id, Consumer<PartitionChange> event) {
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
        if (change.lossy() && brokers.tracksDamage()) {
            PartitionImage.LogEnd end = before.logEnds().get(after.leader());
            (change.lostOnlyLog() ? lostLogs : uncleanlyElected)
                    .add(Affected.of(topic, number, after, end == null ? -1 : end.offset()));
        }
    }

    /** For a change that cannot lead to an election. */
    private void replace(PartitionId id, BiFunction<TopicImage, PartitionImage, PartitionImage> rule) {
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
