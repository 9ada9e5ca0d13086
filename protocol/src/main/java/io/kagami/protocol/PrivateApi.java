package io.kagami.protocol;

import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.AcknowledgeMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.AlterClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.Body;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DeleteClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesRequest;
import io.kagami.protocol.MirrorMessages.DescribeKeptRangesResponse;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsRequest;
import io.kagami.protocol.MirrorMessages.DescribeMirrorOperationsResponse;
import io.kagami.protocol.MirrorMessages.ImportUsersRequest;
import io.kagami.protocol.MirrorMessages.ImportUsersResponse;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsRequest;
import io.kagami.protocol.MirrorMessages.ListClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.NodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsResponse;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesRequest;
import io.kagami.protocol.MirrorMessages.PollNodeMessagesResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeResponse;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.MirrorMessages.ReadProduceJournalsResponse;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Kagami's own APIs, each with its key, latest version, request and response. Keys are consecutive, and all versions are flexible. */
public enum PrivateApi {
    CREATE_CLUSTER_MIRROR(10000, 0, CreateClusterMirrorRequest.class, MirrorResponse.class),
    DELETE_CLUSTER_MIRROR(10001, 0, DeleteClusterMirrorRequest.class, MirrorResponse.class),
    START_MIRROR_TOPICS(10002, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    STOP_MIRROR_TOPICS(10003, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    PAUSE_MIRROR_TOPICS(10004, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    RESUME_MIRROR_TOPICS(10005, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    LIST_CLUSTER_MIRRORS(10006, 0, ListClusterMirrorsRequest.class, ListClusterMirrorsResponse.class),
    DESCRIBE_CLUSTER_MIRRORS(10007, 0, DescribeClusterMirrorsRequest.class, DescribeClusterMirrorsResponse.class),
    RECOVER_MIRROR_TOPICS(10008, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    READ_MIRROR_LEDGER(10009, 0, ReadMirrorLedgerRequest.class, ReadMirrorLedgerResponse.class),
    /** From clients. As IncrementalAlterConfigs on a mirror, without Kafka's limit of 32,767 bytes per value. */
    ALTER_CLUSTER_MIRROR(10014, 0, AlterClusterMirrorRequest.class, MirrorResponse.class),
    /** Between nodes, on the controller listener only. */
    NODE_MESSAGES(10015, 0, NodeMessagesRequest.class, NodeMessagesResponse.class),
    /** Between brokers, on the inter-broker listener only. It has the body of NodeMessages. */
    NODE_CALLS(10016, 0, NodeMessagesRequest.class, NodeMessagesResponse.class),
    /** From clients, as the next three. None of them changes a mirror, except that VerifyMirrorTopics runs a round of each sync. */
    PLAN_CLUSTER_MIRROR(10017, 0, PlanClusterMirrorRequest.class, PlanClusterMirrorResponse.class),
    CHECK_CLUSTER_MIRROR(10018, 0, MirrorTopicsRequest.class, CheckClusterMirrorResponse.class),
    VERIFY_MIRROR_TOPICS(10019, 0, MirrorTopicsRequest.class, VerifyMirrorTopicsResponse.class),
    /** Served by the partition's leader only. */
    VERIFY_MIRROR_RECORDS(10020, 0, VerifyMirrorRecordsRequest.class, VerifyMirrorRecordsResponse.class),
    /** From a broker without a controller listener, to the controller listener of another node. */
    POLL_NODE_MESSAGES(10021, 0, PollNodeMessagesRequest.class, PollNodeMessagesResponse.class),
    DESCRIBE_MIRROR_OPERATIONS(10022, 0, DescribeMirrorOperationsRequest.class, DescribeMirrorOperationsResponse.class),
    RESTORE_MIRROR_TOPICS(10023, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    APPLY_CLUSTER_MIRRORS(10024, 0, ApplyClusterMirrorsRequest.class, ApplyClusterMirrorsResponse.class),
    ACKNOWLEDGE_MIRROR_LEDGER(10025, 0, AcknowledgeMirrorLedgerRequest.class, AcknowledgeMirrorLedgerResponse.class),
    PUSH_MIRROR_TOPICS(10026, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    HAND_OVER_MIRROR_TOPICS(10027, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    FORWARD_MIRROR_TOPICS(10028, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    /** Also on the controller listener, as the next two. */
    START_SCRUB(10029, 0, ScrubRequest.class, ScrubResponse.class),
    DESCRIBE_SCRUB(10030, 0, ScrubRequest.class, ScrubResponse.class),
    DESCRIBE_NODE_VERSIONS(10031, 0, NodeVersionsRequest.class, NodeVersionsResponse.class),
    SALVAGE_MIRROR_TOPICS(10032, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    IMPORT_USERS(10033, 0, ImportUsersRequest.class, ImportUsersResponse.class),
    UNDO_MIRROR_TOPICS(10034, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    LIST_KEPT_RECORDS(10035, 0, MirrorTopicsRequest.class, ListKeptRecordsResponse.class),
    ACCEPT_MIRROR_TOPICS(10036, 0, MirrorTopicsRequest.class, MirrorResponse.class),
    DESCRIBE_KEPT_RANGES(10037, 0, DescribeKeptRangesRequest.class, DescribeKeptRangesResponse.class),
    READ_KEPT_RANGE(10038, 0, ReadKeptRangeRequest.class, ReadKeptRangeResponse.class),
    READ_PRODUCE_JOURNALS(10039, 0, ReadKeptRangeRequest.class, ReadProduceJournalsResponse.class),
    WRITE_PRODUCE_JOURNAL(10040, 0, WriteProduceJournalRequest.class, MirrorResponse.class);

    private static final Map<Short, PrivateApi> BY_KEY =
            Stream.of(values()).collect(Collectors.toUnmodifiableMap(PrivateApi::key, api -> api));

    private final short key;
    private final short latestVersion;
    private final Class<? extends Body> requestType;
    private final Class<? extends Body> responseType;

    PrivateApi(int key, int latestVersion, Class<? extends Body> requestType, Class<? extends Body> responseType) {
        this.key = (short) key;
        this.latestVersion = (short) latestVersion;
        this.requestType = requestType;
        this.responseType = responseType;
    }

    public short latestVersion() {
        return latestVersion;
    }

    public Class<? extends Body> requestType() {
        return requestType;
    }

    public Class<? extends Body> responseType() {
        return responseType;
    }

    public short key() {
        return key;
    }

    /** The name as printed, in the way Kafka spells its own: {@code CreateClusterMirror}. */
    public String wireName() {
        StringBuilder name = new StringBuilder();
        for (String word : name().split("_")) {
            name.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
        }
        return name.toString();
    }

    /** The api of a key, or null when the key is not private. */
    public static PrivateApi find(short key) {
        return BY_KEY.get(key);
    }

    /** Whether the response waits for a {@code MirrorOperation}. */
    public static boolean isOperation(short key) {
        return key == START_MIRROR_TOPICS.key
                || key == STOP_MIRROR_TOPICS.key
                || key == RESTORE_MIRROR_TOPICS.key
                || key == PUSH_MIRROR_TOPICS.key
                || key == HAND_OVER_MIRROR_TOPICS.key
                || key == UNDO_MIRROR_TOPICS.key
                || key == ACCEPT_MIRROR_TOPICS.key;
    }
}
