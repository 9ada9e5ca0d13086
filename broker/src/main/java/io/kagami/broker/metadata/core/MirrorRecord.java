package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.role.Command;
import io.kagami.mirror.core.role.RoleFlags;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Changes a mirror, its operations, or the desired state of its topics. */
public sealed interface MirrorRecord extends ClusterRecord {
    record MirrorCreated(String name, Map<String, String> configs) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.MIRROR_CREATED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return ReplicationRules.checkMirrorsPossible(state)
                    .or(() -> ClusterRules.checkNewMirror(state, name))
                    .or(() -> PrefixRules.checkConfigs(state, Map.of(name, configs)))
                    .orElse(null);
        }

        @Override
        public void apply(Change change) {
            change.put(new MirrorSpec(name, null, Map.copyOf(configs)));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(name).strings(configs);
        }

        static MirrorCreated read(ByteReader in) {
            return new MirrorCreated(in.string(), in.strings());
        }
    }

    /** @param changes new values; a null value removes one */
    record MirrorConfigChanged(String mirror, Map<String, String> changes) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.MIRROR_CONFIG_CHANGED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.mirrors().containsKey(mirror)
                    ? PrefixRules.checkChanges(state, mirror, changes).orElse(null)
                    : ClusterRules.unknownMirror(mirror);
        }

        @Override
        public void apply(Change change) {
            MirrorSpec was = change.mirrors.get(mirror);
            change.put(was.withConfigs(Change.changed(was.configs(), changes)));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).strings(changes);
        }

        static MirrorConfigChanged read(ByteReader in) {
            return new MirrorConfigChanged(in.string(), in.strings());
        }
    }

    /** Creates or reconfigures all of these mirrors, or none. */
    record MirrorsApplied(List<MirrorReplacement> mirrors) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.MIRRORS_APPLIED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return checkAgainst(state).orElse(null);
        }

        @Override
        public void apply(Change change) {
            for (MirrorReplacement mirror : mirrors) {
                MirrorSpec was = change.mirrors.get(mirror.name());
                Map<String, String> configs = Map.copyOf(mirror.configs());
                change.put(was == null ? new MirrorSpec(mirror.name(), null, configs) : was.withConfigs(configs));
            }
        }

        /** The check of this record, for a caller that has only an image. */
        public Optional<Refusal> checkAgainst(ClusterImage state) {
            if (!state.brokers().supports(PastFeature.OPERATIONS)) {
                return Optional.of(Refusal.of(
                        Errors.UNSUPPORTED_VERSION,
                        "Applying a file needs the same release on every node; finish the upgrade first."));
            }
            return mirrors.stream()
                    .filter(each -> !Objects.equals(
                            each.expected(),
                            MirrorReplacement.digest(state.mirrors().get(each.name()))))
                    .findFirst()
                    .map(each -> Refusal.of(
                            Errors.INVALID_UPDATE_VERSION,
                            "Another request has just changed mirror '" + each.name()
                                    + "', so nothing was applied. Apply the file again."))
                    .or(() -> PrefixRules.checkConfigs(
                            state,
                            mirrors.stream()
                                    .collect(Collectors.toMap(
                                            MirrorReplacement::name,
                                            MirrorReplacement::configs,
                                            (first, last) -> last))));
        }

        @Override
        public void write(ByteWriter out) {
            out.list(
                    mirrors,
                    each -> out.string(each.name()).string(each.expected()).strings(each.configs()));
        }

        static MirrorsApplied read(ByteReader in) {
            return new MirrorsApplied(in.list(() -> new MirrorReplacement(in.string(), in.string(), in.strings())));
        }
    }

    /** @param expected the {@link #digest} of the mirror that the configs were validated against */
    record MirrorReplacement(String name, String expected, Map<String, String> configs) {
        /** Null for a mirror that does not exist. Replaying the log recomputes it, so it is part of the format. */
        public static String digest(MirrorSpec mirror) {
            if (mirror == null) {
                return null;
            }
            StringBuilder text = new StringBuilder();
            new TreeMap<>(mirror.configs())
                    .forEach((key, value) -> text.append(Printable.digest(key)).append(Printable.digest(value)));
            return Printable.digest(text.toString());
        }
    }

    record SourcePinned(String mirror, String sourceClusterId) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.SOURCE_PINNED;
        }

        @Override
        public Refusal check(ClusterState state) {
            MirrorSpec spec = state.mirrors().get(mirror);
            if (spec == null) {
                return ClusterRules.unknownMirror(mirror);
            }
            if (sourceClusterId == null || sourceClusterId.isEmpty()) {
                return Refusal.of(
                        Errors.INVALID_REQUEST, "The source of mirror '" + mirror + "' returned no cluster id.");
            }
            String pinned = spec.sourceClusterId();
            return pinned == null || pinned.equals(sourceClusterId)
                    ? null
                    : Refusal.of(
                            Errors.INCONSISTENT_CLUSTER_ID,
                            "Mirror '" + mirror + "' is pinned to the source cluster " + pinned + "; its source is now "
                                    + sourceClusterId + ".");
        }

        @Override
        public void apply(Change change) {
            change.put(change.mirrors.get(mirror).pinnedTo(sourceClusterId));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).string(sourceClusterId);
        }

        static SourcePinned read(ByteReader in) {
            return new SourcePinned(in.string(), in.string());
        }
    }

    /** Sets {@link MirrorSpec#transactional}. */
    record TransactionCopied(String mirror) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.TRANSACTION_COPIED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return checkMark(state, mirror);
        }

        @Override
        public void apply(Change change) {
            change.put(change.mirrors.get(mirror).withTransactions());
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror);
        }

        static TransactionCopied read(ByteReader in) {
            return new TransactionCopied(in.string());
        }
    }

    /** Sets {@link MirrorSpec#paired}. */
    record PairingSet(String mirror, boolean paired) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.PAIRING_SET;
        }

        @Override
        public Refusal check(ClusterState state) {
            return checkMark(state, mirror);
        }

        @Override
        public void apply(Change change) {
            change.put(change.mirrors.get(mirror).withPairing(paired));
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).int8(paired ? 1 : 0);
        }

        static PairingSet read(ByteReader in) {
            return new PairingSet(in.string(), in.int8() != 0);
        }
    }

    private static Refusal checkMark(ClusterState state, String mirror) {
        if (!state.brokers().supports(Feature.FORMAT_11)) {
            return Refusal.of(Errors.UNSUPPORTED_VERSION, "This record needs the same release on every node.");
        }
        return state.mirrors().containsKey(mirror) ? null : ClusterRules.unknownMirror(mirror);
    }

    /** Topics of a source that had no ids have them now. Those that are gone, or whose id is known, change nothing. */
    record SourceIdsLearned(String mirror, List<SourceId> ids) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.SOURCE_IDS_LEARNED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.mirrors().containsKey(mirror) ? null : ClusterRules.unknownMirror(mirror);
        }

        @Override
        public void apply(Change change) {
            ids.stream().filter(each -> change.names.containsKey(each.id())).forEach(each -> learn(change, each));
        }

        private void learn(Change change, SourceId learned) {
            TopicImage topic = change.topic(learned.id());
            if (mirror.equals(topic.mirror()) && topic.sourceTopicId().equals(Uuid.ZERO_UUID)) {
                change.put(withMirror(
                        topic,
                        mirror,
                        topic.desired(),
                        learned.sourceTopicId(),
                        topic.desiredIndex(),
                        topic.permits()));
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).list(ids, each -> out.uuid(each.id()).uuid(each.sourceTopicId()));
        }

        static SourceIdsLearned read(ByteReader in) {
            return new SourceIdsLearned(in.string(), in.list(() -> new SourceId(in.uuid(), in.uuid())));
        }
    }

    /**
     * @param id of the topic here
     * @param sourceTopicId of the same topic at the source
     */
    record SourceId(Uuid id, Uuid sourceTopicId) {}

    record MirrorDeleted(String name) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.MIRROR_DELETED;
        }

        @Override
        public Refusal check(ClusterState state) {
            if (!state.mirrors().containsKey(name)) {
                return ClusterRules.unknownMirror(name);
            }
            // A recreate has no active push yet while it deletes the target's topic.
            if (state.brokers().supports(PastFeature.ROLE_RULES) && runs(state, MirrorOperation.Kind.PUSH)) {
                return busy("starting a push");
            }
            // The topics are writable before their receipts are written, and those are the only record of the loss.
            boolean stops = state.brokers().supports(Feature.FORMAT_11)
                    && (runs(state, MirrorOperation.Kind.STOP) || runs(state, MirrorOperation.Kind.DRAIN));
            return ClusterRules.checkEmpty(state, name, topic -> ClusterRules.replayedRole(state, topic))
                    .orElse(stops ? busy("finishing a failover or a drain") : null);
        }

        private boolean runs(ClusterState state, MirrorOperation.Kind kind) {
            return state.operations().of(name).stream()
                    .anyMatch(each -> !each.hasEnded() && each.status().kind() == kind);
        }

        private Refusal busy(String work) {
            return Refusal.of(
                    MirrorError.CLUSTER_MIRROR_NOT_EMPTY,
                    "Mirror '" + name + "' is " + work
                            + ". Retry when that operation has ended; the mirrors operations command shows its state.");
        }

        @Override
        public void apply(Change change) {
            String source = change.mirrors.get(name).sourceClusterId();
            String heir = source != null && change.brokers.supports(PastFeature.REPLICA_LOSS)
                    ? AclOwners.deletedMirrorOf(source)
                    : AclOwners.MANUAL;
            String formerSource = change.brokers.supports(Feature.FORMAT_11) ? source : null;
            deleteMirror(change, formerSource);
            change.operations = change.operations.replace(name, null);
            Map<String, MirrorSpec> others = change.mirrors;
            Predicate<Set<String>> takeOver = owners -> formerSource == null
                    ? !owners.isEmpty()
                    : AclOwners.speakForSource(owners, formerSource, other -> MirrorSpec.sourceOf(others.get(other)));
            change.security = change.security.with(change.security.acls().withoutMirror(name, heir, takeOver));
        }

        private void deleteMirror(Change change, String formerSource) {
            for (TopicImage topic : change.topicIndex.topicsOf(name).values()) {
                Set<Flag> permits =
                        topic.flags().afterDeletionOfMirror(change.brokers.supports(PastFeature.ROLE_RULES));
                change.put(withMirror(topic, null, null, Uuid.ZERO_UUID, 0, permits)
                        .withFormerSource(formerSource)
                        .withForwarding(Forwarding.NONE)
                        .mapPartitions(partition -> partition.with(partition
                                .mirroring()
                                .released(partition.mirroring().releasedAtMs()))));
            }
            Map<String, MirrorSpec> changed = new HashMap<>(change.mirrors);
            changed.remove(name);
            change.mirrors = Map.copyOf(changed);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(name);
        }

        static MirrorDeleted read(ByteReader in) {
            return new MirrorDeleted(in.string());
        }
    }

    record TopicAdopted(Uuid id, String mirror, Uuid sourceTopicId, Set<Flag> permits) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.TOPIC_ADOPTED;
        }

        @Override
        public Refusal check(ClusterState state) {
            TopicImage topic = state.topic(id).orElse(null);
            if (topic == null) {
                return ClusterRules.unknownTopic(id);
            }
            if (!state.mirrors().containsKey(mirror)) {
                return ClusterRules.unknownMirror(mirror);
            }
            // Before format version 8, the second of two concurrent starts was applied too.
            boolean repeated =
                    topic.role().isMirroredBy(mirror) && !state.brokers().supports(PastFeature.ROLE_RULES);
            Optional<Refusal> refusal = ClusterRules.checkStart(topic, ClusterRules.replayedRole(state, topic), mirror)
                    .or(() -> PrefixRules.checkTopic(state, mirror, topic.name()));
            if (refusal.isPresent() && !repeated) {
                return refusal.get();
            }
            Optional<Notice> push = state.operations().startingPushOf(topic.name());
            if (push.isPresent() && state.brokers().supports(PastFeature.ROLE_RULES)) {
                return Refusal.of(
                        MirrorError.INVALID_CLUSTER_MIRROR_STATE, push.get().text());
            }
            boolean here = mirror.equals(topic.mirror());
            Uuid source = sourceTopicId;
            boolean hadNone = here && topic.sourceTopicId().equals(Uuid.ZERO_UUID);
            boolean same = source.equals(Uuid.ZERO_UUID)
                    ? hadNone
                    : source.equals(topic.id()) || (here && source.equals(topic.sourceTopicId())) || hadNone;
            return same
                    ? null
                    : Refusal.of(
                            Errors.INCONSISTENT_TOPIC_ID,
                            "Topic '" + topic.name() + "' has the id " + topic.id() + " on the destination and "
                                    + (source.equals(Uuid.ZERO_UUID) ? "none" : source)
                                    + " on the source, so they may be different topics.");
        }

        @Override
        public void apply(Change change) {
            TopicImage topic = change.topic(id);
            change.put(withMirror(topic, mirror, Desired.MIRRORING, sourceTopicId, change.index, permits)
                    .mapPartitions(MirroringRules::started)
                    .withPush(null)
                    .withForwarding(Forwarding.NONE));
        }

        @Override
        public void write(ByteWriter out) {
            ClusterRecordCodec.write(out.uuid(id).string(mirror).uuid(sourceTopicId), permits);
        }

        static TopicAdopted read(ByteReader in) {
            return new TopicAdopted(in.uuid(), in.string(), in.uuid(), ClusterRecordCodec.readPermits(in));
        }
    }

    record DesiredSet(String mirror, List<String> topics, Desired desired, Set<Flag> permits) implements MirrorRecord {
        /** Leaves room for the other fields in a Raft entry of 4 MiB. Topic names are ASCII. */
        private static final int TOPIC_BYTES_MAX = (4 << 20) - 1024;

        /** The same change as records that each fit into a Raft entry. */
        public List<DesiredSet> split() {
            List<DesiredSet> parts = new ArrayList<>();
            int from = 0;
            long bytes = 0;
            for (int i = 0; i < topics.size(); i++) {
                int size = Integer.BYTES + topics.get(i).length();
                if (bytes + size > TOPIC_BYTES_MAX) {
                    parts.add(new DesiredSet(mirror, topics.subList(from, i), desired, permits));
                    from = i;
                    bytes = 0;
                }
                bytes += size;
            }
            parts.add(new DesiredSet(mirror, topics.subList(from, topics.size()), desired, permits));
            return parts;
        }

        @Override
        public RecordType type() {
            return RecordType.DESIRED_SET;
        }

        @Override
        public Refusal check(ClusterState state) {
            if (!state.mirrors().containsKey(mirror)) {
                return ClusterRules.unknownMirror(mirror);
            }
            for (String name : topics) {
                TopicImage topic = state.topics().get(name);
                if (topic == null || !mirror.equals(topic.mirror())) {
                    return Refusal.of(
                            MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR,
                            "Topic '" + name + "' does not belong to the mirror '" + mirror + "'.");
                }
                Command command = RoleFlags.commandOf(desired, permits);
                if (command == Command.DRAIN
                        && topic.role().isForwarded()
                        && !topic.role().holdsWrites()) {
                    return Refusal.of(
                            MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                            "Topic '" + name + "' has begun to forward writes during the drain. Repeat the drain.");
                }
                // A push uses another record for the commands that it shares with mirroring.
                if (topic.role().isStopped() && desired != Desired.STOPPED) {
                    return Refusal.of(
                            MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                            "Topic '" + name + "' is stopped in the mirror '" + mirror + "': start it again.");
                }
                // Another command may have changed the role since the coordinator decided.
                Optional<Notice> cause = state.brokers().supports(PastFeature.ROLE_RULES)
                        ? ClusterRules.refusal(topic, topic.role(), command, mirror)
                        : Optional.empty();
                if (cause.isPresent()) {
                    return Refusal.of(
                            MirrorError.INVALID_CLUSTER_MIRROR_STATE,
                            cause.get().text());
                }
            }
            return null;
        }

        @Override
        public void apply(Change change) {
            topics.forEach(name -> {
                TopicImage topic = change.topics.get(name);
                if (topic.role().isStopped()) {
                    return; // two commands at once: one stop, so one stop id
                }
                Set<Flag> next = topic.flags().after(desired, permits, change.brokers.supports(PastFeature.ROLE_RULES));
                change.put(withMirror(topic, topic.mirror(), desired, topic.sourceTopicId(), change.index, next));
            });
        }

        @Override
        public void write(ByteWriter out) {
            out.string(mirror).list(topics, out::string).int8(ClusterRecordCodec.desiredValue(desired));
            ClusterRecordCodec.write(out, permits);
        }

        static DesiredSet read(ByteReader in) {
            return new DesiredSet(
                    in.string(),
                    in.list(in::string),
                    ClusterRecordCodec.desired(in.int8()),
                    ClusterRecordCodec.readPermits(in));
        }
    }

    /** @param desiredIndex a topic whose desired state was set after this index is left as it is */
    record RestoresFinished(List<Uuid> ids, long desiredIndex) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.RESTORES_FINISHED;
        }

        @Override
        public void apply(Change change) {
            for (Uuid id : ids) {
                TopicImage topic = change.topic(id);
                if (topic != null && topic.desiredIndex() <= desiredIndex) {
                    change.put(withMirror(
                                    topic,
                                    topic.mirror(),
                                    topic.desired(),
                                    topic.sourceTopicId(),
                                    topic.desiredIndex(),
                                    topic.flags().afterRefill(change.brokers.supports(PastFeature.ROLE_RULES)))
                            .mapPartitions(partition ->
                                    partition.with(partition.mirroring().with(null))));
                }
            }
        }

        @Override
        public void write(ByteWriter out) {
            out.list(ids, out::uuid).int64(desiredIndex);
        }

        static RestoresFinished read(ByteReader in) {
            return new RestoresFinished(in.list(in::uuid), in.int64());
        }
    }

    /** @param term of the mirror's coordinator that proposes it */
    record OperationStored(String mirror, int term, StoredOperation operation) implements MirrorRecord {
        @Override
        public RecordType type() {
            return RecordType.OPERATION_STORED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.mirrors().containsKey(mirror)
                    ? OperationTable.check(state, this)
                    : ClusterRules.unknownMirror(mirror);
        }

        @Override
        public void apply(Change change) {
            change.operations = change.operations.with(mirror, operation, change.index);
        }

        @Override
        public void write(ByteWriter out) {
            OperationTable.write(out.string(mirror).int32(term), operation);
        }

        static OperationStored read(ByteReader in) {
            return new OperationStored(in.string(), in.int32(), OperationTable.readOperation(in));
        }
    }

    private static TopicImage withMirror(
            TopicImage topic,
            String mirror,
            Desired desired,
            Uuid sourceTopicId,
            long desiredIndex,
            Set<Flag> permits) {
        return new TopicImage(
                topic.name(),
                topic.id(),
                topic.incarnation(),
                topic.configs(),
                mirror,
                desired,
                sourceTopicId,
                desiredIndex,
                permits,
                topic.partitionImages(),
                topic.push(),
                topic.forwarding());
    }
}
