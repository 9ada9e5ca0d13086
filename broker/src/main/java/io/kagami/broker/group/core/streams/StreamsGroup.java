package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.consumer.ReconciledGroup;
import io.kagami.broker.group.core.consumer.ReconciledGroup.Seat;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Current;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Epoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Profile;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Target;
import io.kagami.broker.group.core.record.StreamsGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Topology;
import io.kagami.broker.group.core.record.StreamsTopology;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A streams group (KIP-1071). Its members hold tasks, and only a member with an active task consumes. */
public final class StreamsGroup extends ReconciledGroup<StreamsMember, TaskKey> {
    /** What follows from the topology and the topics of the image with this index. */
    record Derived(long imageIndex, TopologyLayout layout, long topicsHash) {}

    /** Null until it is needed for this topology. */
    private Derived derived;

    private StreamsTopology topology = StreamsTopology.NONE;
    private int readyTopologyEpoch = StreamsEpoch.NOT_READY;
    private int standbyReplicas;
    /** Null until it is needed after a change. */
    private Integer endpointsEpoch;

    StreamsGroup(String groupId) {
        super(groupId);
    }

    private StreamsGroup(StreamsGroup from) {
        super(from);
        this.topology = from.topology;
        this.derived = from.derived;
        this.readyTopologyEpoch = from.readyTopologyEpoch;
        this.standbyReplicas = from.standbyReplicas;
    }

    StreamsGroup copy() {
        return new StreamsGroup(this);
    }

    @Override
    public void replay(GroupRecord record) {
        endpointsEpoch = null;
        if (record instanceof Epoch row) {
            StreamsEpoch value = row.value();
            setEpoch(value == null ? null : value.group());
            readyTopologyEpoch = value == null ? StreamsEpoch.NOT_READY : value.readyTopologyEpoch();
            standbyReplicas = value == null ? 0 : value.standbyReplicas();
        } else if (record instanceof Topology row) {
            StreamsTopology next = row.value() == null ? StreamsTopology.NONE : row.value();
            grow(Footprint.topology(next) - Footprint.topology(topology));
            topology = next;
            derived = null;
        } else if (record instanceof TargetEpoch row) {
            setTargetEpoch(row.value());
        } else if (record instanceof Profile row) {
            setProfile(row.memberId(), row.value());
        } else if (record instanceof Current row) {
            setHolding(row.memberId(), row.value());
        } else if (record instanceof Target row) {
            setTarget(row.memberId(), row.value());
        }
    }

    @Override
    public long footprint(String memberId, StreamsMember profile) {
        return Footprint.streamsMember(memberId, profile);
    }

    @Override
    public boolean isVoid() {
        return super.isVoid() && topology.equals(StreamsTopology.NONE);
    }

    StreamsTopology topology() {
        return topology;
    }

    Derived derived(long imageIndex, Supplier<Derived> compute) {
        if (derived == null || derived.imageIndex() != imageIndex) {
            derived = compute.get();
        }
        return derived;
    }

    int readyTopologyEpoch() {
        return readyTopologyEpoch;
    }

    int standbyReplicas() {
        return standbyReplicas;
    }

    /** Members get epoch 1 while they wait for the first assignment, because 0 would join again. */
    @Override
    public int targetEpoch() {
        return Math.max(1, super.targetEpoch());
    }

    @Override
    public String state() {
        return members().isEmpty() || readyTopologyEpoch == topology.epoch() ? super.state() : "NotReady";
    }

    @Override
    public NavigableSet<String> topics() {
        return members().isEmpty() ? new TreeSet<>() : topology.topics();
    }

    @Override
    public Set<String> consumedTopics() {
        return members().isEmpty()
                ? Set.of()
                : topology.subtopologies().stream()
                        .flatMap(each -> StreamsTopology.inputs(each).stream())
                        .collect(Collectors.toSet());
    }

    /** Whether the member must wait for the task: it is active elsewhere, or another member of the same process, and so of the same state directory, has it. */
    boolean isBlocked(Seat<StreamsMember, TaskKey> member, TaskKey key, int partition) {
        for (Seat<StreamsMember, TaskKey> other : members()) {
            boolean sameProcess =
                    other.profile().processId().equals(member.profile().processId());
            for (Role role : Role.values()) {
                boolean excludes = sameProcess || (role == Role.ACTIVE && key.role() == Role.ACTIVE);
                if (excludes
                        && !other.memberId().equals(member.memberId())
                        && other.holding().has(key.as(role), partition)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** See {@link QueryEndpoints#epoch}. */
    int endpointsEpoch() {
        if (endpointsEpoch == null) {
            endpointsEpoch = QueryEndpoints.epoch(this);
        }
        return endpointsEpoch;
    }
}
