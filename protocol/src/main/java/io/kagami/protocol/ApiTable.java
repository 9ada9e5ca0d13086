package io.kagami.protocol;

import io.kagami.protocol.Api.Visibility;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The one table of APIs and versions that this broker speaks. */
public final class ApiTable {
    public static final short PRODUCE = 0;
    public static final short FETCH = 1;
    public static final short API_VERSIONS = 18;

    /** Ascending by key. */
    public static final List<Api> SUPPORTED = build();

    private static final Map<Short, Api> BY_KEY = byKey();

    private static final Set<Short> LISTINGS = SUPPORTED.stream()
            .filter(api -> api.visibility() == Visibility.PUBLIC)
            .filter(api ->
                    api.name().matches("Metadata|OffsetFetch|JoinGroup|SyncGroup|.*Describe.*|List(?!Offsets).*"))
            .map(Api::key)
            .collect(Collectors.toUnmodifiableSet());

    private ApiTable() {}

    /** Whether the size of the response follows the broker's state, however small the request is. */
    public static boolean isListing(short key) {
        return LISTINGS.contains(key);
    }

    /** The row of a key, or null when this broker does not speak it. */
    public static Api find(short key) {
        return BY_KEY.get(key);
    }

    private static List<Api> build() {
        List<Api> rows = new ArrayList<>();
        // Produce 0-2 is advertised but not spoken: librdkafka stops compressing when the range does not start at 0.
        rows.add(new Api(PRODUCE, "Produce", (short) 3, (short) 13, (short) 0, Visibility.PUBLIC));
        open(rows, FETCH, "Fetch", 4, 18);
        open(rows, 2, "ListOffsets", 1, 11);
        open(rows, 3, "Metadata", 0, 13);
        open(rows, 8, "OffsetCommit", 2, 10);
        open(rows, 9, "OffsetFetch", 1, 10);
        open(rows, 10, "FindCoordinator", 0, 6);
        open(rows, 11, "JoinGroup", 0, 9);
        open(rows, 12, "Heartbeat", 0, 4);
        open(rows, 13, "LeaveGroup", 0, 5);
        open(rows, 14, "SyncGroup", 0, 5);
        open(rows, 15, "DescribeGroups", 0, 6);
        open(rows, 16, "ListGroups", 0, 5);
        open(rows, 17, "SaslHandshake", 0, 1);
        open(rows, API_VERSIONS, "ApiVersions", 0, 5);
        open(rows, 19, "CreateTopics", 2, 7);
        open(rows, 20, "DeleteTopics", 1, 6);
        open(rows, 21, "DeleteRecords", 0, 2);
        // Version 6 (two-phase commit) exists in the schema but is not stable.
        open(rows, 22, "InitProducerId", 0, 5);
        open(rows, 23, "OffsetForLeaderEpoch", 2, 4);
        open(rows, 24, "AddPartitionsToTxn", 0, 5);
        open(rows, 25, "AddOffsetsToTxn", 0, 4);
        open(rows, 26, "EndTxn", 0, 5);
        open(rows, 27, "WriteTxnMarkers", 1, 2);
        open(rows, 28, "TxnOffsetCommit", 0, 6);
        open(rows, 29, "DescribeAcls", 1, 3);
        open(rows, 30, "CreateAcls", 1, 3);
        open(rows, 31, "DeleteAcls", 1, 3);
        open(rows, 32, "DescribeConfigs", 1, 4);
        open(rows, 33, "AlterConfigs", 0, 2);
        open(rows, 34, "AlterReplicaLogDirs", 1, 2);
        open(rows, 35, "DescribeLogDirs", 1, 5);
        open(rows, 36, "SaslAuthenticate", 0, 2);
        open(rows, 37, "CreatePartitions", 0, 3);
        open(rows, 42, "DeleteGroups", 0, 3);
        open(rows, 43, "ElectLeaders", 0, 2);
        open(rows, 44, "IncrementalAlterConfigs", 0, 1);
        open(rows, 45, "AlterPartitionReassignments", 0, 1);
        open(rows, 46, "ListPartitionReassignments", 0, 0);
        open(rows, 47, "OffsetDelete", 0, 0);
        open(rows, 48, "DescribeClientQuotas", 0, 1);
        open(rows, 49, "AlterClientQuotas", 0, 1);
        open(rows, 50, "DescribeUserScramCredentials", 0, 0);
        open(rows, 51, "AlterUserScramCredentials", 0, 0);
        open(rows, 55, "DescribeQuorum", 0, 2);
        open(rows, 57, "UpdateFeatures", 0, 2);
        open(rows, 60, "DescribeCluster", 0, 2);
        open(rows, 61, "DescribeProducers", 0, 0);
        open(rows, 64, "UnregisterBroker", 0, 0);
        open(rows, 65, "DescribeTransactions", 0, 0);
        open(rows, 66, "ListTransactions", 0, 2);
        open(rows, 68, "ConsumerGroupHeartbeat", 0, 1);
        open(rows, 69, "ConsumerGroupDescribe", 0, 1);
        open(rows, 74, "ListConfigResources", 0, 1);
        open(rows, 75, "DescribeTopicPartitions", 0, 0);
        open(rows, 76, "ShareGroupHeartbeat", 1, 1);
        open(rows, 77, "ShareGroupDescribe", 1, 1);
        open(rows, 78, "ShareFetch", 1, 2);
        open(rows, 79, "ShareAcknowledge", 1, 2);
        open(rows, 80, "AddRaftVoter", 0, 1);
        open(rows, 81, "RemoveRaftVoter", 0, 0);
        open(rows, 84, "ReadShareGroupState", 0, 0);
        open(rows, 85, "WriteShareGroupState", 0, 1);
        open(rows, 88, "StreamsGroupHeartbeat", 0, 1);
        open(rows, 89, "StreamsGroupDescribe", 0, 1);
        open(rows, 90, "DescribeShareGroupOffsets", 0, 1);
        open(rows, 91, "AlterShareGroupOffsets", 0, 0);
        open(rows, 92, "DeleteShareGroupOffsets", 0, 0);
        for (PrivateApi api : PrivateApi.values()) {
            rows.add(new Api(api.key(), api.wireName(), (short) 0, api.latestVersion(), (short) 0, Visibility.KAGAMI));
        }
        return List.copyOf(rows);
    }

    private static void open(List<Api> rows, int key, String name, int min, int max) {
        rows.add(new Api((short) key, name, (short) min, (short) max, (short) min, Visibility.PUBLIC));
    }

    private static Map<Short, Api> byKey() {
        Map<Short, Api> map = new HashMap<>();
        for (Api api : SUPPORTED) {
            if (map.put(api.key(), api) != null) {
                throw new IllegalStateException("api key " + api.key() + " is listed twice");
            }
        }
        return Map.copyOf(map);
    }
}
