package io.kagami.broker.core.cluster;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/** One proposed change of the cluster's metadata; {@link ClusterRules} says whether it holds, {@link ClusterState} what it does. */
public sealed interface ClusterRecord
        permits ClusterRecord.ClusterIdSet,
                ClusterRecord.TopicCreated,
                ClusterRecord.TopicDeleted,
                ClusterRecord.TopicGrown,
                ClusterRecord.TopicConfigChanged,
                ClusterRecord.LeaderEpochRaised,
                ClusterRecord.LeaderEpochsRaised,
                ClusterRecord.MirrorCreated,
                ClusterRecord.MirrorConfigChanged,
                ClusterRecord.MirrorsApplied,
                ClusterRecord.BrokerConfigChanged,
                ClusterRecord.GroupConfigChanged,
                ClusterRecord.SubscriptionChanged,
                ClusterRecord.SourcePinned,
                ClusterRecord.SourceIdsLearned,
                ClusterRecord.MirrorDeleted,
                ClusterRecord.TopicAdopted,
                ClusterRecord.DesiredSet,
                ClusterRecord.RestoresFinished,
                ClusterRecord.OperationStored,
                ClusterRecord.ProducerIdsAllocated,
                ClusterRecord.ProducerIdsRaised,
                ClusterRecord.SecurityChange,
                PushRecord,
                ForwardingSet,
                ReplicationChange {
    /** Names the cluster; once. */
    record ClusterIdSet(String clusterId) implements ClusterRecord {}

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
            implements ClusterRecord {
        public TopicCreated(
                String name,
                Uuid id,
                List<Integer> leaderEpochs,
                Map<String, String> configs,
                String mirror,
                Uuid sourceTopicId) {
            this(name, id, leaderEpochs, configs, mirror, sourceTopicId, List.of());
        }
    }

    record TopicDeleted(Uuid id) implements ClusterRecord {}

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
            implements ClusterRecord {
        public TopicGrown(Uuid id, int firstPartition, List<Integer> addedLeaderEpochs, boolean byMirror) {
            this(id, firstPartition, addedLeaderEpochs, byMirror, List.of());
        }
    }

    /** @param changes new overrides; a null value removes one */
    record TopicConfigChanged(Uuid id, Map<String, String> changes) implements ClusterRecord {}

    /** Lower or equal epochs change nothing. */
    record LeaderEpochRaised(Uuid id, int partition, int epoch) implements ClusterRecord {}

    /**
     * Many at once; partitions that are gone, and lower or equal epochs, change nothing.
     *
     * @param raises at most {@link ClusterRules#RAISES_MAX}
     */
    record LeaderEpochsRaised(List<LeaderEpochRaised> raises) implements ClusterRecord {}

    record MirrorCreated(String name, Map<String, String> configs) implements ClusterRecord {}

    /** @param changes new values; a null value removes one */
    record MirrorConfigChanged(String mirror, Map<String, String> changes) implements ClusterRecord {}

    /** Creates or reconfigures all of these mirrors, or none. */
    record MirrorsApplied(List<MirrorReplacement> mirrors) implements ClusterRecord {}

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

    /**
     * @param broker id of one broker, or {@link ClusterImage#ALL_BROKERS}
     * @param changes new settings, which that broker has judged; a null value removes one
     */
    record BrokerConfigChanged(String broker, Map<String, String> changes) implements ClusterRecord {}

    /** @param changes new settings of a consumer group, which need not exist; a null value removes one */
    record GroupConfigChanged(String group, Map<String, String> changes) implements ClusterRecord {}

    /** @param changes new settings of a subscription to metrics of clients, which need not exist; a null value removes one */
    record SubscriptionChanged(String name, Map<String, String> changes) implements ClusterRecord {}

    record SourcePinned(String mirror, String sourceClusterId) implements ClusterRecord {}

    /** Topics of a source that had no ids have them now. Those that are gone, or whose id is known, change nothing. */
    record SourceIdsLearned(String mirror, List<SourceId> ids) implements ClusterRecord {}

    /**
     * @param id of the topic here
     * @param sourceTopicId of the same topic at the source
     */
    record SourceId(Uuid id, Uuid sourceTopicId) {}

    record MirrorDeleted(String name) implements ClusterRecord {}

    record TopicAdopted(Uuid id, String mirror, Uuid sourceTopicId, Set<Permit> permits) implements ClusterRecord {}

    /** @param desiredIndex a topic whose desired state was set after this index is left as it is */
    record RestoresFinished(List<Uuid> ids, long desiredIndex) implements ClusterRecord {}

    record DesiredSet(String mirror, List<String> topics, Desired desired, Set<Permit> permits)
            implements ClusterRecord {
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
    }

    /** Hands out the next {@code count} producer ids. */
    record ProducerIdsAllocated(int count) implements ClusterRecord {}

    /** No producer id below this one is handed out any more. Lower or equal ones change nothing. */
    record ProducerIdsRaised(long nextProducerId) implements ClusterRecord {}

    /** A change of the {@link SecurityState}. */
    sealed interface SecurityChange extends ClusterRecord {}

    /** Applied atomically. The owner is a mirror's name or {@link AclTable#MANUAL}. */
    record AclsChanged(String owner, List<Acl> added, List<Acl> removed) implements SecurityChange {}

    /**
     * Changes the SCRAM credentials of a user.
     *
     * @param changes encoded credentials by mechanism name; null deletes one
     * @param decoySeed random; used only if the state has none yet
     */
    record CredentialsChanged(String user, Map<String, String> changes, String decoySeed) implements SecurityChange {
        @Override
        public String toString() {
            return "CredentialsChanged[" + user + ", " + changes.keySet() + "]";
        }
    }

    /** A null value removes the quota with that key. */
    record QuotasChanged(QuotaEntity entity, Map<String, String> changes) implements SecurityChange {}

    /** @param term of the mirror's coordinator that proposes it */
    record OperationStored(String mirror, int term, StoredOperation operation) implements ClusterRecord {}
}
