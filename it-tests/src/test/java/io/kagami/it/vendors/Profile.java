package io.kagami.it.vendors;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/** How a service differs from Apache Kafka, according to its documents, its source code or its clients' logs. */
public enum Profile {
    /** No difference. */
    KAFKA(""),
    /** Version 24.3. */
    REDPANDA("""
            PRODUCE:7 FETCH:11 LIST_OFFSETS:4 METADATA:8 OFFSET_COMMIT:8 OFFSET_FETCH:7 FIND_COORDINATOR:3 JOIN_GROUP:6 HEARTBEAT:4
            LEAVE_GROUP:4 SYNC_GROUP:4 DESCRIBE_GROUPS:5 LIST_GROUPS:4 CREATE_TOPICS:6 DELETE_TOPICS:5 DELETE_RECORDS:2 INIT_PRODUCER_ID:3
            OFFSET_FOR_LEADER_EPOCH:4 ADD_PARTITIONS_TO_TXN:3 ADD_OFFSETS_TO_TXN:1 END_TXN:3 TXN_OFFSET_COMMIT:3 DESCRIBE_ACLS:2 CREATE_ACLS:2
            DELETE_ACLS:2 DESCRIBE_CONFIGS:4 ALTER_CONFIGS:2 DESCRIBE_LOG_DIRS:2 CREATE_PARTITIONS:3 DELETE_GROUPS:2 INCREMENTAL_ALTER_CONFIGS:1
            OFFSET_DELETE:0 DESCRIBE_CLIENT_QUOTAS:1 ALTER_CLIENT_QUOTAS:1 DESCRIBE_PRODUCERS:0 DESCRIBE_TRANSACTIONS:0 LIST_TRANSACTIONS:0
            """, Trait.HIDES_INTERNAL_TOPICS, Trait.KEEPS_TOMBSTONES),
    /** That it builds batches for each fetch is an assumption. */
    EVENT_HUBS("""
            PRODUCE:7 FETCH:6 LIST_OFFSETS:8 METADATA:5 OFFSET_COMMIT:8 OFFSET_FETCH:8 FIND_COORDINATOR:4 JOIN_GROUP:9 HEARTBEAT:4 LEAVE_GROUP:5
            SYNC_GROUP:5 DESCRIBE_GROUPS:1 LIST_GROUPS:1 CREATE_TOPICS:2 DELETE_TOPICS:2 INIT_PRODUCER_ID:1 DESCRIBE_CONFIGS:2 CREATE_PARTITIONS:1
            DELETE_GROUPS:0
            """, Trait.HIDES_INTERNAL_TOPICS, Trait.REBUILDS_BATCHES),
    /** Its documents name no versions. That a read_uncommitted fetch has the aborted records is an assumption. */
    WARPSTREAM("""
            PRODUCE FETCH LIST_OFFSETS METADATA OFFSET_COMMIT OFFSET_FETCH FIND_COORDINATOR JOIN_GROUP HEARTBEAT LEAVE_GROUP SYNC_GROUP
            DESCRIBE_GROUPS LIST_GROUPS CREATE_TOPICS DELETE_TOPICS INIT_PRODUCER_ID ADD_PARTITIONS_TO_TXN ADD_OFFSETS_TO_TXN END_TXN
            TXN_OFFSET_COMMIT DESCRIBE_ACLS CREATE_ACLS DELETE_ACLS DESCRIBE_CONFIGS ALTER_CONFIGS CREATE_PARTITIONS DELETE_GROUPS OFFSET_DELETE
            DESCRIBE_CLUSTER DESCRIBE_TRANSACTIONS LIST_TRANSACTIONS
            """, Trait.HIDES_INTERNAL_TOPICS, Trait.REBUILDS_BATCHES),
    /** As listed in 2022. The APIs from EndTxn on are an assumption. */
    MSK_SERVERLESS("""
            PRODUCE:9 FETCH:12 LIST_OFFSETS:6 METADATA:11 OFFSET_COMMIT:8 OFFSET_FETCH:7 FIND_COORDINATOR:3 JOIN_GROUP:7 HEARTBEAT:4 LEAVE_GROUP:4
            SYNC_GROUP:5 DESCRIBE_GROUPS:5 LIST_GROUPS:4 CREATE_TOPICS:7 DELETE_TOPICS:6 INIT_PRODUCER_ID:4 OFFSET_FOR_LEADER_EPOCH:4
            ADD_PARTITIONS_TO_TXN:3 ADD_OFFSETS_TO_TXN:3 END_TXN:3 TXN_OFFSET_COMMIT:3 DESCRIBE_CONFIGS:4 ALTER_CONFIGS:2 CREATE_PARTITIONS:3
            DELETE_GROUPS:2 INCREMENTAL_ALTER_CONFIGS:1
            """, Trait.HIDES_INTERNAL_TOPICS),
    CONFLUENT_CLOUD("", Trait.HIDES_INTERNAL_TOPICS, Trait.HAS_RESOURCE_IDS, Trait.DENIES_GROUP_CONFIGS),

    /** No particular service: a target that gives a client only its topics and groups. */
    TENANT("", Trait.HIDES_INTERNAL_TOPICS, Trait.DENIES_CLUSTER);

    enum Trait {
        HIDES_INTERNAL_TOPICS,
        /** Every topic has delete.retention.ms=-1, and a config that Kafka does not know. */
        KEEPS_TOMBSTONES,
        /** Each fetch gets one new batch without producer, leader epoch or markers. A read_committed fetch lacks the aborted records. */
        REBUILDS_BATCHES,
        /** The broker's principal User:sa-N is listed as User:N, unless the filter is UserV2:*. */
        HAS_RESOURCE_IDS,
        DENIES_GROUP_CONFIGS,

        /** It does not serve WriteTxnMarkers, and denies each request that needs a right on the cluster. */
        DENIES_CLUSTER
    }

    private static final Set<ApiKeys> COMMON =
            Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    private final String apis;

    @SuppressWarnings("ImmutableEnumChecker")
    private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

    /** @param apis each with its highest version, unless that is the broker's; empty for all of the broker's */
    Profile(String apis, Trait... traits) {
        this.apis = apis;
        this.traits.addAll(List.of(traits));
    }

    boolean has(Trait trait) {
        return traits.contains(trait);
    }

    /** The highest version of each API that is served. */
    Map<ApiKeys, Short> versions() {
        Map<ApiKeys, Short> versions = new EnumMap<>(ApiKeys.class);
        (apis.isEmpty() ? Set.of(ApiKeys.values()) : COMMON).forEach(api -> versions.put(api, Short.MAX_VALUE));
        for (String entry : apis.isEmpty() ? new String[0] : apis.strip().split("\\s+", -1)) {
            String[] parts = entry.split(":", -1);
            versions.put(ApiKeys.valueOf(parts[0]), parts.length == 1 ? Short.MAX_VALUE : Short.parseShort(parts[1]));
        }
        if (has(Trait.DENIES_CLUSTER)) {
            versions.remove(ApiKeys.WRITE_TXN_MARKERS);
        }
        return versions;
    }
}
