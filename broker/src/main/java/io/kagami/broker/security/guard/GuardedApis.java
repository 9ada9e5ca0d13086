package io.kagami.broker.security.guard;

import static io.kagami.protocol.acl.AclResource.GROUP;
import static io.kagami.protocol.acl.AclResource.TRANSACTIONAL_ID;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CLUSTER_ACTION;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.network.Session;
import io.kagami.broker.network.api.Handler;
import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Request;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** Passes every request through the guard of its API. */
public final class GuardedApis implements Handler {
    private final Map<Short, Guard> guards;
    private final Handler next;
    private final Supplier<ClusterImage> image;

    public GuardedApis(Handler next, Supplier<ClusterImage> image, Function<PrivateApi, Guard> privateGuards) {
        this.guards = guardsOf(ApiTable.SUPPORTED, privateGuards);
        this.next = next;
        this.image = image;
    }

    @Override
    public CompletionStage<ApiMessage> handle(Request request, Session session) {
        return guards.get(request.api().key()).check(new Call(request, session, session.access(), image.get(), next));
    }

    /** Throws IllegalStateException if one of the APIs declares no check. */
    static Map<Short, Guard> guardsOf(List<Api> apis, Function<PrivateApi, Guard> privateGuards) {
        return apis.stream().collect(Collectors.toUnmodifiableMap(Api::key, api -> {
            PrivateApi mirrorApi = PrivateApi.find(api.key());
            return mirrorApi == null ? guardOf(ApiKeys.forId(api.key())) : privateGuards.apply(mirrorApi);
        }));
    }

    private static Guard guardOf(ApiKeys api) {
        return switch (api) {
            case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> Guard.OPEN;
            case FETCH, METADATA, DESCRIBE_TOPIC_PARTITIONS, DESCRIBE_CLUSTER, DESCRIBE_SHARE_GROUP_OFFSETS ->
                Guard.IN_HANDLER;
            case PRODUCE -> PartitionGuards::produce;
            case LIST_OFFSETS -> PartitionGuards::listOffsets;
            case OFFSET_FOR_LEADER_EPOCH -> PartitionGuards::offsetForLeaderEpoch;
            case DELETE_RECORDS -> PartitionGuards::deleteRecords;
            case DESCRIBE_PRODUCERS -> PartitionGuards::describeProducers;
            case CREATE_TOPICS -> TopicGuards::create;
            case DELETE_TOPICS -> TopicGuards::delete;
            case CREATE_PARTITIONS -> TopicGuards::createPartitions;
            case DESCRIBE_CONFIGS -> ConfigGuards::describe;
            case ALTER_CONFIGS -> ConfigGuards::alter;
            case INCREMENTAL_ALTER_CONFIGS -> ConfigGuards::alterIncrementally;
            case FIND_COORDINATOR -> GroupGuards::findCoordinator;
            case JOIN_GROUP -> Guard.single(READ, GROUP, JoinGroupRequestData.class, JoinGroupRequestData::groupId);
            case SYNC_GROUP -> Guard.single(READ, GROUP, SyncGroupRequestData.class, SyncGroupRequestData::groupId);
            case HEARTBEAT -> Guard.single(READ, GROUP, HeartbeatRequestData.class, HeartbeatRequestData::groupId);
            case LEAVE_GROUP -> Guard.single(READ, GROUP, LeaveGroupRequestData.class, LeaveGroupRequestData::groupId);
            case CONSUMER_GROUP_HEARTBEAT -> GroupGuards::consumerHeartbeat;
            case CONSUMER_GROUP_DESCRIBE -> GroupGuards::describeConsumerGroups;
            case STREAMS_GROUP_HEARTBEAT -> StreamsGuards::heartbeat;
            case STREAMS_GROUP_DESCRIBE -> StreamsGuards::describe;
            case SHARE_GROUP_HEARTBEAT -> ShareGuards::heartbeat;
            case SHARE_GROUP_DESCRIBE -> ShareGuards::describe;
            case SHARE_FETCH -> ShareGuards::fetch;
            case SHARE_ACKNOWLEDGE -> ShareGuards::acknowledge;
            case ALTER_SHARE_GROUP_OFFSETS ->
                Guard.single(
                        READ,
                        GROUP,
                        AlterShareGroupOffsetsRequestData.class,
                        AlterShareGroupOffsetsRequestData::groupId);
            case DELETE_SHARE_GROUP_OFFSETS ->
                Guard.single(
                        DELETE,
                        GROUP,
                        DeleteShareGroupOffsetsRequestData.class,
                        DeleteShareGroupOffsetsRequestData::groupId);
            case READ_SHARE_GROUP_STATE, WRITE_SHARE_GROUP_STATE -> Guard.cluster(CLUSTER_ACTION);
            case DESCRIBE_GROUPS -> GroupGuards::describe;
            case LIST_GROUPS -> GroupGuards::list;
            case DELETE_GROUPS -> GroupGuards::delete;
            case OFFSET_COMMIT -> OffsetGuards::commit;
            case OFFSET_FETCH -> OffsetGuards::fetch;
            case OFFSET_DELETE -> OffsetGuards::delete;
            case INIT_PRODUCER_ID -> TransactionGuards::initProducerId;
            case ADD_PARTITIONS_TO_TXN -> TransactionGuards::addPartitions;
            case ADD_OFFSETS_TO_TXN -> TransactionGuards::addOffsets;
            case TXN_OFFSET_COMMIT -> TransactionGuards::commitOffsets;
            case END_TXN ->
                Guard.single(WRITE, TRANSACTIONAL_ID, EndTxnRequestData.class, EndTxnRequestData::transactionalId);
            case WRITE_TXN_MARKERS -> TransactionGuards::writeMarkers;
            case DESCRIBE_TRANSACTIONS -> TransactionGuards::describe;
            case LIST_TRANSACTIONS -> TransactionGuards::list;
            case DESCRIBE_ACLS,
                    DESCRIBE_LOG_DIRS,
                    DESCRIBE_QUORUM,
                    DESCRIBE_USER_SCRAM_CREDENTIALS,
                    LIST_PARTITION_REASSIGNMENTS -> Guard.cluster(DESCRIBE);
            case CREATE_ACLS,
                    DELETE_ACLS,
                    ALTER_USER_SCRAM_CREDENTIALS,
                    ALTER_REPLICA_LOG_DIRS,
                    ALTER_PARTITION_REASSIGNMENTS,
                    ELECT_LEADERS,
                    UPDATE_FEATURES,
                    ADD_RAFT_VOTER,
                    REMOVE_RAFT_VOTER,
                    UNREGISTER_BROKER -> Guard.cluster(ALTER);
            case DESCRIBE_CLIENT_QUOTAS, LIST_CONFIG_RESOURCES -> Guard.cluster(DESCRIBE_CONFIGS);
            case ALTER_CLIENT_QUOTAS -> Guard.cluster(ALTER_CONFIGS);
            default -> throw new IllegalStateException(api.name + " declares no authorization check");
        };
    }
}
