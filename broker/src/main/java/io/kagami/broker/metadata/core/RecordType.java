package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterRecord.ClusterIdSet;
import io.kagami.broker.metadata.core.ClusterRecord.ProducerIdsAllocated;
import io.kagami.broker.metadata.core.ClusterRecord.ProducerIdsRaised;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.GroupConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.SubscriptionChanged;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorsApplied;
import io.kagami.broker.metadata.core.MirrorRecord.OperationStored;
import io.kagami.broker.metadata.core.MirrorRecord.RestoresFinished;
import io.kagami.broker.metadata.core.MirrorRecord.SourceIdsLearned;
import io.kagami.broker.metadata.core.MirrorRecord.SourcePinned;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.MirrorRecord.TransactionCopied;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerFenced;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnfenced;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerUnregistered;
import io.kagami.broker.metadata.core.ReplicationChange.DirectoriesStamped;
import io.kagami.broker.metadata.core.ReplicationChange.IncidentsDated;
import io.kagami.broker.metadata.core.ReplicationChange.IsrsChanged;
import io.kagami.broker.metadata.core.ReplicationChange.LeadersElected;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.LogsTruncated;
import io.kagami.broker.metadata.core.ReplicationChange.LostLogsDiscarded;
import io.kagami.broker.metadata.core.ReplicationChange.MirrorsReleased;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationsApplied;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Every type of metadata record, with its stored ID and its reader. An ID is never reused; 12 is retired. */
enum RecordType {
    CLUSTER_ID_SET(1, ClusterIdSet::read),
    TOPIC_CREATED(2, in -> TopicCreated.read(in, false)),
    TOPIC_DELETED(3, TopicDeleted::read),
    TOPIC_GROWN_BY_MIRROR(4, in -> TopicGrown.read(in, true)),
    TOPIC_CONFIG_CHANGED(5, TopicConfigChanged::read),
    LEADER_EPOCH_RAISED(6, LeaderEpochRaised::read),
    MIRROR_CREATED(7, MirrorCreated::read),
    SOURCE_PINNED(8, SourcePinned::read),
    MIRROR_DELETED(9, MirrorDeleted::read),
    TOPIC_ADOPTED(10, TopicAdopted::read),
    DESIRED_SET(11, DesiredSet::read),
    PRODUCER_IDS_ALLOCATED(13, ProducerIdsAllocated::read),
    PRODUCER_IDS_RAISED(14, ProducerIdsRaised::read),
    LEADER_EPOCHS_RAISED(15, LeaderEpochsRaised::read),
    TOPIC_GROWN_BY_CLIENT(16, in -> TopicGrown.read(in, false)),
    MIRROR_CONFIG_CHANGED(17, MirrorConfigChanged::read),
    BROKER_CONFIG_CHANGED(18, BrokerConfigChanged::read),
    SOURCE_IDS_LEARNED(19, SourceIdsLearned::read),
    GROUP_CONFIG_CHANGED(20, GroupConfigChanged::read),
    SUBSCRIPTION_CHANGED(21, SubscriptionChanged::read),
    ACLS_CHANGED(22, AclsChanged::read),
    CREDENTIALS_CHANGED(23, CredentialsChanged::read),
    USERS_IMPORTED(72, UsersImported::read),
    QUOTAS_CHANGED(24, QuotasChanged::read),
    TOPIC_CREATED_WITH_REPLICAS(25, in -> TopicCreated.read(in, true)),
    TOPIC_GROWN_WITH_REPLICAS(26, TopicGrown::readWithReplicas),
    OPERATION_STORED(27, OperationStored::read),
    RESTORES_FINISHED(28, RestoresFinished::read),
    MIRRORS_APPLIED(29, MirrorsApplied::read),
    BROKER_REGISTERED(30, BrokerRegistered::read),
    BROKER_FENCED(31, BrokerFenced::read),
    BROKER_UNFENCED(32, BrokerUnfenced::read),
    BROKER_UNREGISTERED(33, BrokerUnregistered::read),
    ISRS_CHANGED(34, IsrsChanged::read),
    REPLICAS_FAILED(35, ReplicasFailed::read),
    LOG_ENDS_REPORTED(36, in -> LogEndsReported.read(in, false)),
    LEADERS_ELECTED(37, LeadersElected::read),
    PARTITIONS_REASSIGNED(38, PartitionsReassigned::read),
    LOGS_TRUNCATED(39, LogsTruncated::read),
    TRUNCATIONS_APPLIED(40, TruncationsApplied::read),
    MIRRORS_RELEASED(41, MirrorsReleased::read),
    LOG_ENDS_REPORTED_WITH_EPOCHS(42, in -> LogEndsReported.read(in, true)),
    DIRECTORIES_STAMPED(43, DirectoriesStamped::read),
    LOST_LOGS_DISCARDED(44, LostLogsDiscarded::read),
    INCIDENTS_DATED(45, IncidentsDated::read),
    PUSH_STARTED(60, PushRecord.Started::read),
    PUSH_STAGES_CHANGED(61, PushRecord.StagesChanged::read),
    PUSH_PROGRESSED(62, PushRecord.Progressed::read),
    PUSH_FINISHED(63, in -> PushRecord.Finished.read(in, false)),
    FORWARDING_SET(64, ForwardingSet::read),
    PUSH_REMEMBERED(69, PushRecord.Remembered::read),
    PUSH_FINISHED_RETAINING(70, in -> PushRecord.Finished.read(in, true)),
    PUSH_RESTORED(71, PushRecord.Restored::read),
    QUOTAS_SYNCED(75, QuotasSynced::read),
    MIRROR_TOPIC_DELETED(76, TopicRecord.MirrorTopicDeleted::read),
    TRANSACTION_COPIED(77, TransactionCopied::read),
    PAIRING_SET(79, MirrorRecord.PairingSet::read),
    BUCKET_ROUND_BEGUN(80, BucketRecord.RoundBegun::read),
    BUCKET_TARGET_SET(81, BucketRecord.TargetSet::read),
    BUCKET_HEADS_COMMITTED(82, BucketRecord.HeadsCommitted::read),
    BUCKET_POINT_CLAIMED(83, BucketRecord.PointClaimed::read),
    BUCKET_ROUND_ENDED(84, BucketRecord.RoundEnded::read),
    BUCKET_OBJECT_LOST(85, BucketRecord.ObjectLost::read),
    BUCKET_POINTS_EXPIRED(86, BucketRecord.PointsExpired::read),
    BUCKET_ONLY_COPY_ENDED(87, BucketRecord.OnlyCopyEnded::read),
    BUCKET_OFFLOAD_ENDED(88, BucketRecord.OffloadEnded::read),
    KEPT_RANGES_CHANGED(95, KeptRangesChanged::read);

    private static final Map<Integer, RecordType> BY_ID =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(RecordType::id, type -> type));

    private final int id;

    @SuppressWarnings("ImmutableEnumChecker") // The readers have no state.
    private final Function<ByteReader, ClusterRecord> reader;

    RecordType(int id, Function<ByteReader, ClusterRecord> reader) {
        this.id = id;
        this.reader = reader;
    }

    static Optional<RecordType> of(int id) {
        return Optional.ofNullable(BY_ID.get(id));
    }

    int id() {
        return id;
    }

    ClusterRecord read(ByteReader in) {
        return reader.apply(in);
    }
}
