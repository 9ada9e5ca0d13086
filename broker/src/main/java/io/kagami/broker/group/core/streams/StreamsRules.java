package io.kagami.broker.group.core.streams;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.classic.GroupRefusal;
import io.kagami.broker.group.core.consumer.ConsumerRules;
import io.kagami.broker.group.core.consumer.ReconciledGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.consumer.Reconciler;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.StreamsGroupRecord;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.metadata.core.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;
import org.apache.kafka.common.protocol.Errors;

/** The steps of a streams group, on a draft: a change raises the epoch, a new epoch leads to new targets, and each member is led to its target. */
final class StreamsRules {
    private final ConsumerRules rules;

    StreamsRules(ConsumerRules rules) {
        this.rules = rules;
    }

    int setting(String groupId, GroupKey key) {
        return rules.limits().settings().number(key, rules.ownSettings(groupId));
    }

    long recoveryLag(String groupId) {
        return Long.parseLong(
                rules.limits().settings().value(GroupKey.STREAMS_RECOVERY_LAG, rules.ownSettings(groupId)));
    }

    TopologyLayout layout(StreamsGroup group) {
        return derived(group).layout();
    }

    private StreamsGroup.Derived derived(StreamsGroup group) {
        long index = rules.image().index();
        return group.derived(
                index,
                () -> new StreamsGroup.Derived(
                        index,
                        new TopologyLayout(group.topology(), this::partitionsOf),
                        rules.hash(group.topology().topics())));
    }

    private int partitionsOf(String name) {
        TopicImage topic = rules.image().topics().get(name);
        return topic == null ? 0 : topic.partitions();
    }

    /**
     * Kafka never replaces a topology. Here the first member of an empty group does, because the application may have changed on the source since it last ran
     * here, and deleting the group would delete the synced offsets.
     */
    static void adopt(StreamsDraft draft, StreamsTopology offered) {
        StreamsGroup group = draft.group();
        if (offered.equals(group.topology())
                || offered.epoch() < group.topology().epoch()) {
            return;
        }
        if (!group.members().isEmpty()) {
            throw new GroupRefusal(
                    Errors.INVALID_REQUEST,
                    "The group runs another topology. Stop all its members before you start the new one.");
        }
        draft.write(new StreamsGroupRecord.Topology(group.groupId(), offered));
    }

    /** Stores what the member states, and returns whether that calls for a new assignment. */
    static boolean update(StreamsDraft draft, String memberId, StreamsMember next, boolean joining) {
        Seat<StreamsMember, TaskKey> seat = draft.group().member(memberId);
        if (seat != null && seat.profile().equals(next)) {
            return false;
        }
        draft.profile(memberId, next);
        if (seat == null) {
            return true;
        }
        StreamsMember before = seat.profile();
        boolean sameProcess = before.processId().equals(next.processId());
        if (!sameProcess && joining) {
            // Its new process may have one of its tasks in another role.
            draft.hold(memberId, Holding.none());
        }
        // A static member restarts without a rebalance.
        return next.instanceId() == null
                || !sameProcess
                || before.topologyEpoch() != next.topologyEpoch()
                || !Objects.equals(before.rackId(), next.rackId())
                || !before.tags().equals(next.tags());
    }

    /** Raises the epoch if the members, the topics, the admission or the number of standbys have changed. */
    void advance(StreamsDraft draft, TopologyLayout layout, boolean membersChanged) {
        StreamsGroup group = draft.group();
        long hash = rules.mustWait(group)
                ? ReconciledGroup.WITHHELD
                : derived(group).topicsHash();
        int ready = layout.isReady() ? group.topology().epoch() : StreamsEpoch.NOT_READY;
        int standbys = setting(group.groupId(), GroupKey.STREAMS_STANDBYS);
        if (membersChanged
                || hash != group.topicsHash()
                || ready != group.readyTopologyEpoch()
                || standbys != group.standbyReplicas()) {
            draft.raise(hash, ready, standbys);
        }
    }

    /** Computes new targets if the epoch calls for them, and the last ones are old enough. */
    void assign(
            StreamsDraft draft, TopologyLayout layout, Function<String, StreamsReports.Progress> progress, long nowMs) {
        StreamsGroup group = draft.group();
        int intervalMs = setting(group.groupId(), GroupKey.STREAMS_ASSIGNMENT_INTERVAL);
        if (!group.needsTargets(intervalMs, nowMs)) {
            return;
        }
        List<TaskAssignment.Client> clients = group.members().stream()
                .map(seat -> new TaskAssignment.Client(
                        seat.memberId(),
                        seat.profile().processId(),
                        group.target(seat.memberId()),
                        progress.apply(seat.memberId()).offsets().stream()
                                .collect(Collectors.toMap(
                                        each -> new TaskAssignment.Task(each.subtopologyId(), each.partition()),
                                        TaskOffset::offset,
                                        Math::max))))
                .toList();
        Set<String> stateful = group.topology().subtopologies().stream()
                .filter(each -> !each.stateChangelogTopics().isEmpty())
                .map(Subtopology::subtopologyId)
                .collect(Collectors.toSet());
        TaskAssignment.assign(clients, group.isRunning() ? layout.tasks() : Map.of(), stateful, group.standbyReplicas())
                .forEach((memberId, target) -> {
                    if (!group.hasTarget(memberId) || !target.equals(group.target(memberId))) {
                        draft.aim(memberId, target);
                    }
                });
        draft.stamp(nowMs);
    }

    /**
     * Leads a member on to its target. A task that only changes its role on the member is never taken away, so that the member keeps the state.
     *
     * @param owned see {@link Reconciler}
     */
    static void reconcile(StreamsDraft draft, String memberId, Map<TaskKey, Set<Integer>> owned) {
        StreamsGroup group = draft.group();
        Seat<StreamsMember, TaskKey> seat = group.member(memberId);
        if (seat.holding().reconciledTo(group.targetEpoch())) {
            return;
        }
        Map<TaskKey, Set<Integer>> goal = withStandbysToPromote(group.target(memberId), seat.holding());
        Reconciler.Others<TaskKey> others = (key, partition) -> group.isBlocked(seat, key, partition);
        Holding<TaskKey> next = new Reconciler<>(
                        new Reconciler.Goal<>(group.targetEpoch(), goal, goal.keySet(), false), others, owned)
                .next(seat.holding());
        next = changeRoles(next, goal, others);
        if (!next.equals(seat.holding())) {
            draft.hold(memberId, next);
        }
    }

    /** A standby goes on restoring until the task's former owner has given it up. */
    private static Map<TaskKey, Set<Integer>> withStandbysToPromote(
            Map<TaskKey, Set<Integer>> target, Holding<TaskKey> now) {
        Map<TaskKey, Set<Integer>> goal = new TreeMap<>();
        target.forEach((key, partitions) -> goal.put(key, new TreeSet<>(partitions)));
        now.assigned()
                .forEach((key, held) -> held.keySet().stream()
                        .filter(partition -> key.role() == Role.STANDBY
                                && target.getOrDefault(key.as(Role.ACTIVE), Set.of())
                                        .contains(partition))
                        .forEach(partition -> goal.computeIfAbsent(key, any -> new TreeSet<>())
                                .add(partition)));
        return goal;
    }

    /** Drops the standby of a task that is now active, and grants that of an active task which is being revoked. */
    private static Holding<TaskKey> changeRoles(
            Holding<TaskKey> next, Map<TaskKey, Set<Integer>> goal, Reconciler.Others<TaskKey> others) {
        Map<TaskKey, Map<Integer, Integer>> assigned = new TreeMap<>();
        next.assigned().forEach((key, held) -> assigned.put(key, new TreeMap<>(held)));
        goal.forEach((key, partitions) -> {
            if (key.role() == Role.STANDBY) {
                Map<Integer, Integer> standbys = assigned.computeIfAbsent(key, any -> new TreeMap<>());
                Map<Integer, Integer> revoked = next.revoking().getOrDefault(key.as(Role.ACTIVE), Map.of());
                partitions.stream()
                        .filter(partition -> revoked.containsKey(partition) && !others.have(key, partition))
                        .forEach(partition -> standbys.putIfAbsent(partition, next.epoch()));
                standbys.keySet()
                        .removeAll(assigned.getOrDefault(key.as(Role.ACTIVE), Map.of())
                                .keySet());
            }
        });
        assigned.values().removeIf(Map::isEmpty);
        return new Holding<>(next.epoch(), next.previousEpoch(), next.step(), assigned, next.revoking());
    }

    static void remove(StreamsDraft draft, Set<String> memberIds) {
        memberIds.forEach(draft::remove);
        StreamsGroup group = draft.group();
        draft.raise(group.topicsHash(), group.readyTopologyEpoch(), group.standbyReplicas());
        if (group.members().isEmpty()) {
            draft.stamp(0);
        }
    }
}
