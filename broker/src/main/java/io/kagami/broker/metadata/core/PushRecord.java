package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleFlags;
import io.kagami.mirror.core.role.RoleRules;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Changes a topic's {@link Push}. A coordinator is fenced by its term and the push's index, and a partition leader by its elected epoch. */
public sealed interface PushRecord extends ClusterRecord {
    /** @param push has the index of the push that it replaces, or 0 */
    record Started(Uuid topicId, int term, Push push) implements PushRecord {
        @Override
        public RecordType type() {
            return RecordType.PUSH_STARTED;
        }

        @Override
        public Refusal check(ClusterState state) {
            boolean current = state.topic(topicId)
                    .filter(topic -> accepts(state, topic, push.mirror())
                            && !topic.role().isHandingOver()
                            && !OwnTopics.contains(topic.name()))
                    .filter(topic -> topic.partitions() == push.partitions().size())
                    .filter(topic -> push.index()
                            == (topic.push() == null ? 0 : topic.push().index()))
                    .isPresent();
            return current ? ClusterRules.checkTerm(state, push.mirror(), term) : stale();
        }

        @Override
        public void apply(Change change) {
            change.put(started(change.topic(topicId), push, change.index));
        }

        /** Generations and owners continue, because a write of the previous push may be in flight. */
        private static TopicImage started(TopicImage topic, Push push, long index) {
            List<PushProgress> partitions = new ArrayList<>(push.partitions());
            List<PushProgress> before =
                    topic.push() == null ? List.of() : topic.push().partitions();
            for (int i = 0; i < before.size(); i++) {
                partitions.set(
                        i,
                        partitions
                                .get(i)
                                .ownedBy(
                                        before.get(i).generation(),
                                        before.get(i).owner()));
            }
            TargetMemory memory = topic.push() == null
                    ? TargetMemory.NONE
                    : topic.push().memory().withRecreation(null);
            return topic.withPush(new Push(
                    push.mirror(), index, index, Push.Stage.PREPARING, false, push.target(), partitions, memory));
        }

        @Override
        public void write(ByteWriter out) {
            PushCodec.write(out.uuid(topicId).int32(term), push);
        }

        static Started read(ByteReader in) {
            return new Started(in.uuid(), in.int32(), PushCodec.readPush(in));
        }
    }

    /** It leaves the push's index as it is. */
    record Remembered(Uuid topicId, String mirror, int term, TargetMemory memory) implements PushRecord {
        @Override
        public RecordType type() {
            return RecordType.PUSH_REMEMBERED;
        }

        @Override
        public Refusal check(ClusterState state) {
            boolean current = state.topic(topicId)
                    .filter(topic -> (!topic.mirrored() || accepts(state, topic, mirror))
                            && (!topic.role().isPushed() || topic.role().isPushedBy(mirror)))
                    .isPresent();
            return current ? ClusterRules.checkTerm(state, mirror, term) : stale();
        }

        @Override
        public void apply(Change change) {
            TopicImage topic = change.topic(topicId);
            Push push = topic.push() == null ? Push.unstarted(mirror) : topic.push();
            change.put(topic.withPush(push.with(memory)));
        }

        @Override
        public void write(ByteWriter out) {
            PushCodec.write(out.uuid(topicId).string(mirror).int32(term), memory);
        }

        static Remembered read(ByteReader in) {
            return new Remembered(in.uuid(), in.string(), in.int32(), PushCodec.readMemory(in));
        }
    }

    record StagesChanged(String mirror, int term, List<StageChange> changes) implements PushRecord {
        @Override
        public RecordType type() {
            return RecordType.PUSH_STAGES_CHANGED;
        }

        @Override
        public Refusal check(ClusterState state) {
            // A leader can store a failure or fillers after the coordinator has decided.
            boolean current = changes.stream()
                    .allMatch(change -> pushAt(state, change.topicId(), change.expectedIndex())
                            .filter(push -> !change.stage().isReadOnly()
                                    || (push.failure().isEmpty() && !push.hasFillers()))
                            .isPresent());
            return current ? ClusterRules.checkTerm(state, mirror, term) : stale();
        }

        @Override
        public void apply(Change change) {
            ClusterState state = change.result();
            changes.forEach(
                    each -> change.put(changed(state.topic(each.topicId()).orElseThrow(), each, change.index)));
        }

        private static TopicImage changed(TopicImage topic, StageChange change, long index) {
            Push push = topic.push();
            List<PushProgress> partitions = change.recovers()
                    ? push.partitions().stream().map(each -> each.failed(null)).toList()
                    : push.partitions();
            return topic.withPush(new Push(
                    push.mirror(),
                    push.id(),
                    index,
                    change.stage(),
                    change.paused(),
                    push.target(),
                    partitions,
                    push.memory()));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).int32(term);
            out.list(
                    changes,
                    each -> out.uuid(each.topicId())
                            .int64(each.expectedIndex())
                            .string(each.stage().name())
                            .int8(each.paused() ? 1 : 0)
                            .int8(each.recovers() ? 1 : 0));
        }

        static StagesChanged read(ByteReader in) {
            return new StagesChanged(
                    in.string(),
                    in.int32(),
                    in.list(() -> new StageChange(
                            in.uuid(), in.int64(), Push.Stage.valueOf(in.string()), in.int8() != 0, in.int8() != 0)));
        }
    }

    /** A stale report changes nothing. */
    record Progressed(List<Report> reports) implements PushRecord {
        @Override
        public RecordType type() {
            return RecordType.PUSH_PROGRESSED;
        }

        @Override
        public void apply(Change change) {
            ClusterState state = change.result();
            Map<Uuid, List<Report>> byTopic = new LinkedHashMap<>();
            for (Report report : reports) {
                byTopic.computeIfAbsent(report.partition().topicId(), id -> new ArrayList<>())
                        .add(report);
            }
            byTopic.keySet().stream()
                    .flatMap(id -> state.topic(id).stream())
                    .filter(topic -> topic.push() != null)
                    .map(topic -> progressed(topic, byTopic.get(topic.id())))
                    .forEach(change::put);
        }

        private static TopicImage progressed(TopicImage topic, List<Report> reports) {
            List<PushProgress> partitions = new ArrayList<>(topic.push().partitions());
            for (Report report : reports) {
                int number = report.partition().partition();
                if (report.pushId() != topic.push().id() || number >= partitions.size()) {
                    continue;
                }
                PushProgress stored = partitions.get(number);
                boolean byLeader = report.progress().generation() == stored.generation() + 1
                        && report.electedEpoch() == topic.partition(number).electedEpoch()
                        && topic.push().stage() != Push.Stage.HANDED_OVER;
                boolean byOwner = report.progress().generation() == stored.generation()
                        && report.electedEpoch() == stored.owner();
                boolean fillsTooLate = topic.push().stage().isReadOnly()
                        && !report.progress().fillers().isSettled();
                if (stored.failure() == null && (byLeader || byOwner) && !fillsTooLate) {
                    partitions.set(number, report.progress());
                }
            }
            return topic.withPush(topic.push().with(partitions));
        }

        @Override
        public void write(ByteWriter out) {
            out.list(reports, each -> {
                out.uuid(each.partition().topicId()).int32(each.partition().partition());
                PushCodec.write(out.int64(each.pushId()).int32(each.electedEpoch()), each.progress());
            });
        }

        static Progressed read(ByteReader in) {
            return new Progressed(in.list(() -> new Report(
                    new PartitionId(in.uuid(), in.int32()), in.int64(), in.int32(), PushCodec.readProgress(in))));
        }
    }

    record Report(PartitionId partition, long pushId, int electedEpoch, PushProgress progress) {}

    record Finished(Uuid topicId, long expectedIndex, List<KeptPrefix> prefixes) implements PushRecord {
        @Override
        public RecordType type() {
            return prefixes.stream().anyMatch(each -> each.copyBack() != null)
                    ? RecordType.PUSH_FINISHED_RETAINING
                    : RecordType.PUSH_FINISHED;
        }

        @Override
        public Refusal check(ClusterState state) {
            boolean current = pushAt(state, topicId, expectedIndex)
                    .filter(push -> push.stage() == Push.Stage.HANDED_OVER
                            && push.partitions().size() == prefixes.size())
                    .isPresent();
            if (!current) {
                return stale();
            }
            // An election in progress compares the log ends from before the truncation.
            boolean led = state.topic(topicId).orElseThrow().partitionImages().stream()
                    .allMatch(partition -> partition.leader() != PartitionImage.NO_LEADER);
            return led ? null : Refusal.of(Errors.LEADER_NOT_AVAILABLE, "a partition has no leader");
        }

        @Override
        public void apply(Change change) {
            change.put(finished(change.topic(topicId), prefixes, change.index));
            for (int number = 0; number < prefixes.size(); number++) {
                change.bucket = change.bucket.truncated(
                        new PartitionId(topicId, number), truncationTo(prefixes.get(number)), change.index);
            }
        }

        private static Truncation truncationTo(KeptPrefix prefix) {
            return prefix.endOffset() == 0
                    ? Truncation.restartAt(0)
                    : new Truncation(prefix.endOffset(), prefix.lastEpoch());
        }

        /** The pushed range has higher leader epochs here than on the target, so mirroring could not continue behind it. */
        private static TopicImage finished(TopicImage topic, List<KeptPrefix> prefixes, long index) {
            List<PartitionImage> partitions = new ArrayList<>();
            for (KeptPrefix prefix : prefixes) {
                PartitionImage partition = topic.partition(partitions.size());
                partitions.add(partition
                        .withLeaderEpoch(partition.leaderEpoch() + 1)
                        .with(partition
                                .mirroring()
                                .started(false)
                                .with(prefix.copyBack())
                                .truncate(partition.replicas(), truncationTo(prefix), index)));
            }
            return new TopicImage(
                    topic.name(),
                    topic.id(),
                    topic.incarnation(),
                    topic.configs(),
                    topic.push().mirror(),
                    Desired.MIRRORING,
                    topic.push().target().topicId(),
                    index,
                    RoleFlags.AFTER_HANDOVER,
                    partitions,
                    null,
                    Forwarding.NONE);
        }

        @Override
        public void write(ByteWriter out) {
            boolean retains = type() == RecordType.PUSH_FINISHED_RETAINING;
            out.uuid(topicId).int64(expectedIndex);
            out.list(prefixes, each -> {
                out.int64(each.endOffset()).int32(each.lastEpoch());
                if (retains) {
                    PushCodec.write(out, each.copyBack());
                }
            });
        }

        static Finished read(ByteReader in, boolean retains) {
            return new Finished(
                    in.uuid(),
                    in.int64(),
                    in.list(() -> new KeptPrefix(in.int64(), in.int32(), retains ? PushCodec.readCopyBack(in) : null)));
        }
    }

    /** A stale entry changes nothing. */
    record Restored(List<RestoredLog> logs) implements PushRecord {
        @Override
        public RecordType type() {
            return RecordType.PUSH_RESTORED;
        }

        @Override
        public void apply(Change change) {
            restored(change.result(), logs).forEach(change::put);
        }

        private static List<TopicImage> restored(ClusterState state, List<RestoredLog> logs) {
            Map<Uuid, List<PartitionImage>> changed = new LinkedHashMap<>();
            for (RestoredLog log : logs) {
                state.partition(log.partition())
                        .filter(partition -> partition.electedEpoch() == log.electedEpoch()
                                && partition.mirroring().copiesBack())
                        .ifPresent(partition -> changed.computeIfAbsent(
                                        log.partition().topicId(),
                                        id -> new ArrayList<>(
                                                state.topic(id).orElseThrow().partitionImages()))
                                .set(
                                        log.partition().partition(),
                                        partition.with(partition
                                                .mirroring()
                                                .with(partition
                                                        .mirroring()
                                                        .copyBack()
                                                        .restored(log.stopId(), log.endOffset())))));
            }
            return changed.entrySet().stream()
                    .map(topic -> state.topic(topic.getKey()).orElseThrow().withPartitions(topic.getValue()))
                    .toList();
        }

        @Override
        public void write(ByteWriter out) {
            out.list(
                    logs,
                    each -> out.uuid(each.partition().topicId())
                            .int32(each.partition().partition())
                            .int32(each.electedEpoch())
                            .int64(each.stopId())
                            .int64(each.endOffset()));
        }

        static Restored read(ByteReader in) {
            return new Restored(in.list(
                    () -> new RestoredLog(new PartitionId(in.uuid(), in.int32()), in.int32(), in.int64(), in.int64())));
        }
    }

    /** A stop has restored the handed-over records below the offset. */
    record RestoredLog(PartitionId partition, int electedEpoch, long stopId, long endOffset) {}

    /** Whether the topic is writable, or may be relayed by this mirror. */
    private static boolean accepts(ClusterState state, TopicImage topic, String mirror) {
        return !topic.role().isWrittenByMirror()
                || topic.role().isPushedBy(mirror)
                || (state.brokers().supports(PastFeature.RELAY)
                        && RoleRules.decide(topic.role(), Command.PUSH, mirror).proceeds());
    }

    private static Optional<Push> pushAt(ClusterState state, Uuid topicId, long index) {
        return state.topic(topicId).map(TopicImage::push).filter(push -> push.index() == index);
    }

    /** It has no remedy, because the coordinator repeats the step and shows this as the reason of its wait. */
    private static Refusal stale() {
        return Refusal.of(Errors.INVALID_UPDATE_VERSION, "another command has just changed the topic");
    }
}
