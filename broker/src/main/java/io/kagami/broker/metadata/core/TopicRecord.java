package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.StartedTopics;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Creates, grows or deletes a topic, or raises its leader epochs. */
public sealed interface TopicRecord extends ClusterRecord {
    /**
     * @param mirror null for an ordinary topic
     * @param replicas of each partition; if empty, the broker with the lowest id gets them all
     */
    record TopicCreated(
            String name,
            Uuid id,
            List<Integer> leaderEpochs,
            Map<String, String> configs,
            String mirror,
            Uuid sourceTopicId,
            List<List<Integer>> replicas)
            implements TopicRecord {
        public TopicCreated(
                String name,
                Uuid id,
                List<Integer> leaderEpochs,
                Map<String, String> configs,
                String mirror,
                Uuid sourceTopicId) {
            this(name, id, leaderEpochs, configs, mirror, sourceTopicId, List.of());
        }

        @Override
        public RecordType type() {
            return replicas.isEmpty() ? RecordType.TOPIC_CREATED : RecordType.TOPIC_CREATED_WITH_REPLICAS;
        }

        @Override
        public Refusal check(ClusterState state) {
            return orBadReplicas(checkTopic(state), state, replicas);
        }

        @Override
        public void apply(Change change) {
            change.put(new TopicImage(
                    name,
                    id,
                    change.index,
                    Map.copyOf(configs),
                    mirror,
                    mirror == null ? null : Desired.MIRRORING,
                    mirror == null ? Uuid.ZERO_UUID : sourceTopicId,
                    mirror == null ? 0 : change.index,
                    Set.of(),
                    created(change, aboveThoseBefore(change), replicas, mirror != null),
                    null,
                    Forwarding.NONE));
            change.assign(assignments -> assignments.settle(change.topic(id)));
        }

        private Refusal checkTopic(ClusterState state) {
            Refusal badName = ClusterRules.newName(state, name);
            if (badName != null) {
                return badName;
            }
            Refusal partitions = ClusterRules.epochs(leaderEpochs, leaderEpochs.size());
            if (partitions != null) {
                return partitions;
            }
            if (mirror != null && !state.mirrors().containsKey(mirror)) {
                return ClusterRules.unknownMirror(mirror);
            }
            if (id.equals(Uuid.ZERO_UUID) || state.topic(id).isPresent()) {
                String holder = state.topic(id).map(TopicImage::name).orElse("no topic, it is reserved");
                return Refusal.of(
                        Errors.INCONSISTENT_TOPIC_ID,
                        "Topic '" + name + "' cannot have the id " + id + ": it belongs to " + holder + ".");
            }
            return mirror == null
                    ? null
                    : PrefixRules.checkTopic(state, mirror, name).orElse(null);
        }

        /** First leader epochs of a topic; one that comes back with its id goes on above those that clients have seen. */
        private List<Integer> aboveThoseBefore(Change change) {
            RetiredTopic before = change.retired.byId().get(id);
            if (before == null) {
                return List.copyOf(leaderEpochs);
            }
            change.retired = change.retired.without(id);
            return leaderEpochs.stream()
                    .map(epoch -> Math.max(epoch, before.leaderEpoch() + 1))
                    .toList();
        }

        @Override
        public void write(ByteWriter out) {
            out.string(name).uuid(id).list(leaderEpochs, out::int32).strings(configs);
            out.string(mirror).uuid(sourceTopicId);
            if (!replicas.isEmpty()) {
                out.list(replicas, ids -> out.list(ids, out::int32));
            }
        }

        static TopicCreated read(ByteReader in, boolean withReplicas) {
            return new TopicCreated(
                    in.string(),
                    in.uuid(),
                    in.list(in::int32),
                    in.strings(),
                    in.string(),
                    in.uuid(),
                    withReplicas ? in.list(() -> in.list(in::int32)) : List.of());
        }
    }

    record TopicDeleted(Uuid id) implements TopicRecord {
        @Override
        public RecordType type() {
            return RecordType.TOPIC_DELETED;
        }

        @Override
        public Refusal check(ClusterState state) {
            TopicImage topic = state.topic(id).orElse(null);
            if (topic == null) {
                return ClusterRules.unknownTopic(id);
            }
            return ClusterRules.checkDeleteOrGrow(topic, ClusterRules.replayedRole(state, topic))
                    .orElse(null);
        }

        @Override
        public void apply(Change change) {
            TopicImage topic = change.topic(id);
            int epoch = topic.leaderEpochs().stream().max(Integer::compare).orElse(0);
            change.retired = change.retired.with(topic.id(), new RetiredTopic(topic.name(), change.index, epoch));
            change.delete(topic);
            if (topic.role().isStopped() && topic.mirror() != null) {
                leaveOut(change, change.mirrors.get(topic.mirror()), topic.name());
            }
        }

        /** If the list has no room, it is removed: the mirror then starts nothing by it, and its check asks for a new choice. */
        private static void leaveOut(Change change, MirrorSpec mirror, String topic) {
            if (mirror != null && mirror.configs().containsKey(StartedTopics.CONFIG)) {
                Map<String, String> configs = new HashMap<>(mirror.configs());
                configs.compute(
                        StartedTopics.CONFIG,
                        (key, stored) -> StartedTopics.parse(stored)
                                .without(topic)
                                .text()
                                .orElse(null));
                change.put(mirror.withConfigs(Map.copyOf(configs)));
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.uuid(id);
        }

        static TopicDeleted read(ByteReader in) {
            return new TopicDeleted(in.uuid());
        }
    }

    /**
     * Deletes the copy of a topic that the source has deleted or recreated, without making it writable first. It is stored from format version 10.
     *
     * @param term of the mirror's coordinator that proposes it
     * @param desiredIndex of the topic when the deletion was decided
     */
    record MirrorTopicDeleted(String mirror, int term, Uuid id, long desiredIndex) implements TopicRecord {
        @Override
        public RecordType type() {
            return RecordType.MIRROR_TOPIC_DELETED;
        }

        @Override
        public Refusal check(ClusterState state) {
            TopicImage topic = state.topic(id).orElse(null);
            if (topic == null) {
                return ClusterRules.unknownTopic(id);
            }
            if (!topic.role().isMirroredBy(mirror)
                    || topic.role().isForwarded()
                    || topic.role().isPushed()
                    || topic.desiredIndex() != desiredIndex) {
                return Refusal.of(
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                        StatusCode.SUPERSEDED.of().text());
            }
            return ClusterRules.checkTerm(state, mirror, term);
        }

        @Override
        public void apply(Change change) {
            new TopicDeleted(id).apply(change);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).int32(term).uuid(id).int64(desiredIndex);
        }

        static MirrorTopicDeleted read(ByteReader in) {
            return new MirrorTopicDeleted(in.string(), in.int32(), in.uuid(), in.int64());
        }
    }

    /**
     * @param firstPartition number of the first new partition, so that two growths that race do not add up
     * @param byMirror with the source's topic; a client's growth is refused while the topic is mirrored
     */
    record TopicGrown(
            Uuid id,
            int firstPartition,
            List<Integer> addedLeaderEpochs,
            boolean byMirror,
            List<List<Integer>> replicas)
            implements TopicRecord {
        public TopicGrown(Uuid id, int firstPartition, List<Integer> addedLeaderEpochs, boolean byMirror) {
            this(id, firstPartition, addedLeaderEpochs, byMirror, List.of());
        }

        @Override
        public RecordType type() {
            if (!replicas.isEmpty()) {
                return RecordType.TOPIC_GROWN_WITH_REPLICAS;
            }
            return byMirror ? RecordType.TOPIC_GROWN_BY_MIRROR : RecordType.TOPIC_GROWN_BY_CLIENT;
        }

        @Override
        public Refusal check(ClusterState state) {
            return orBadReplicas(checkTopic(state), state, replicas);
        }

        @Override
        public void apply(Change change) {
            List<PartitionImage> partitions = new ArrayList<>(change.topic(id).partitionImages());
            partitions.addAll(created(
                    change,
                    addedLeaderEpochs,
                    replicas,
                    byMirror && change.topic(id).mirror() != null));
            TopicImage grown = change.topic(id).withPartitions(partitions);
            change.put(
                    grown.role().isPushed()
                            ? grown.withPush(grown.push().grownTo(partitions.size(), indexOf(grown.push(), change)))
                            : grown);
            change.assign(assignments -> assignments.settle(change.topic(id)));
        }

        /** The index of a decided handover identifies its receipt, and a second one would take what applications have done since for the handover's work. */
        private static long indexOf(Push push, Change change) {
            return push.stage() == Push.Stage.HANDED_OVER && change.brokers.supports(Feature.FORMAT_11)
                    ? push.index()
                    : change.index;
        }

        private Refusal checkTopic(ClusterState state) {
            TopicImage topic = state.topic(id).orElse(null);
            if (topic == null) {
                return ClusterRules.unknownTopic(id);
            }
            Optional<Refusal> inUse = ClusterRules.checkDeleteOrGrow(topic, ClusterRules.replayedRole(state, topic));
            if (inUse.isPresent() && (!byMirror || (topic.role().isPushed() && !topic.mirrored()))) {
                return inUse.get();
            }
            if (firstPartition != topic.partitions()) {
                return Refusal.of(
                        Errors.INVALID_REQUEST,
                        "Topic '" + topic.name() + "' has " + topic.partitions() + " partitions, not " + firstPartition
                                + " as the request assumed.");
            }
            return ClusterRules.epochs(addedLeaderEpochs, topic.partitions() + addedLeaderEpochs.size());
        }

        @Override
        public void write(ByteWriter out) {
            out.uuid(id).int32(firstPartition).list(addedLeaderEpochs, out::int32);
            if (!replicas.isEmpty()) {
                out.int8(byMirror ? 1 : 0).list(replicas, ids -> out.list(ids, out::int32));
            }
        }

        static TopicGrown read(ByteReader in, boolean byMirror) {
            return new TopicGrown(in.uuid(), in.int32(), in.list(in::int32), byMirror);
        }

        static TopicGrown readWithReplicas(ByteReader in) {
            return new TopicGrown(
                    in.uuid(), in.int32(), in.list(in::int32), in.int8() != 0, in.list(() -> in.list(in::int32)));
        }
    }

    /** Lower or equal epochs change nothing. */
    record LeaderEpochRaised(Uuid id, int partition, int epoch) implements TopicRecord {
        @Override
        public RecordType type() {
            return RecordType.LEADER_EPOCH_RAISED;
        }

        @Override
        public Refusal check(ClusterState state) {
            TopicImage topic = state.topic(id).orElse(null);
            if (topic == null) {
                return ClusterRules.unknownTopic(id);
            }
            if (partition < 0 || partition >= topic.partitions()) {
                return Refusal.of(
                        Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        "Topic '" + topic.name() + "' has no partition " + partition + ".");
            }
            return epoch >= 0
                    ? null
                    : Refusal.of(Errors.INVALID_REQUEST, "A leader epoch must not be negative: " + epoch + ".");
        }

        @Override
        public void apply(Change change) {
            raise(change, change.topic(id), List.of(this));
        }

        @Override
        public void write(ByteWriter out) {
            out.uuid(id).int32(partition).int32(epoch);
        }

        static LeaderEpochRaised read(ByteReader in) {
            return new LeaderEpochRaised(in.uuid(), in.int32(), in.int32());
        }
    }

    /**
     * Many at once; partitions that are gone, and lower or equal epochs, change nothing.
     *
     * @param raises at most {@link ClusterRules#RAISES_MAX}
     */
    record LeaderEpochsRaised(List<LeaderEpochRaised> raises) implements TopicRecord {
        @Override
        public RecordType type() {
            return RecordType.LEADER_EPOCHS_RAISED;
        }

        @Override
        public Refusal check(ClusterState state) {
            if (raises.size() > ClusterRules.RAISES_MAX) {
                return Refusal.of(
                        Errors.INVALID_REQUEST,
                        "At most " + ClusterRules.RAISES_MAX + " leader epochs can be bumped in one request, not "
                                + raises.size() + ".");
            }
            for (LeaderEpochRaised each : raises) {
                if (each.epoch() < 0 || each.partition() < 0) {
                    return Refusal.of(
                            Errors.INVALID_REQUEST,
                            "Leader epoch and partition must not be negative: epoch " + each.epoch() + " of partition "
                                    + each.partition() + ".");
                }
            }
            return null;
        }

        @Override
        public void apply(Change change) {
            Map<Uuid, List<LeaderEpochRaised>> byTopic = new LinkedHashMap<>();
            raises.forEach(each ->
                    byTopic.computeIfAbsent(each.id(), id -> new ArrayList<>()).add(each));
            byTopic.forEach((id, ofTopic) -> {
                if (change.names.containsKey(id)) {
                    raise(change, change.topic(id), ofTopic);
                }
            });
        }

        @Override
        public void write(ByteWriter out) {
            out.list(raises, each -> each.write(out));
        }

        static LeaderEpochsRaised read(ByteReader in) {
            return new LeaderEpochsRaised(in.list(() -> LeaderEpochRaised.read(in)));
        }
    }

    private static Refusal orBadReplicas(Refusal refusal, ClusterState state, List<List<Integer>> replicas) {
        return refusal != null
                ? refusal
                : replicas.stream()
                        .flatMap(ids -> ReplicationRules.checkReplicas(state, ids).stream())
                        .findFirst()
                        .orElse(null);
    }

    private static List<PartitionImage> created(
            Change change, List<Integer> leaderEpochs, List<List<Integer>> replicas, boolean mirrored) {
        return TopicImage.created(leaderEpochs, replicas).stream()
                .map(partition ->
                        mirrored ? MirroringRules.created(partition, change.brokers, change.index) : partition)
                .toList();
    }

    private static void raise(Change change, TopicImage topic, List<LeaderEpochRaised> raises) {
        List<PartitionImage> partitions = new ArrayList<>(topic.partitionImages());
        boolean changed = false;
        for (LeaderEpochRaised each : raises) {
            int number = each.partition();
            if (number < partitions.size()
                    && each.epoch() > partitions.get(number).leaderEpoch()) {
                partitions.set(number, partitions.get(number).withLeaderEpoch(each.epoch()));
                changed = true;
            }
        }
        if (changed) {
            change.put(topic.withPartitions(partitions));
        }
    }
}
