package io.kagami.protocol;

import java.util.Locale;

/** Api keys that Kafka has not assigned: the RPCs of mirrors and of the metadata quorum. Version 0 only; flexible headers. */
public enum PrivateApi {
    CREATE_CLUSTER_MIRROR(10000),
    DELETE_CLUSTER_MIRROR(10001),
    START_MIRROR_TOPICS(10002),
    STOP_MIRROR_TOPICS(10003),
    PAUSE_MIRROR_TOPICS(10004),
    RESUME_MIRROR_TOPICS(10005),
    LIST_CLUSTER_MIRRORS(10006),
    DESCRIBE_CLUSTER_MIRRORS(10007),
    RECOVER_MIRROR_TOPICS(10008),
    READ_MIRROR_LEDGER(10009),
    /** Between brokers, as the next three. */
    READ_MIRROR_STATES(10010),
    WRITE_MIRROR_STATES(10011),
    READ_MIRROR_OFFSETS(10012),
    BUMP_LEADER_EPOCHS(10013),
    /** From clients. As IncrementalAlterConfigs on a mirror, without Kafka's limit of 32,767 bytes per value. */
    ALTER_CLUSTER_MIRROR(10014),
    /** Between nodes, on the controller listener only. */
    NODE_MESSAGES(10015),
    /** Between brokers, on the inter-broker listener only. It has the body of NodeMessages. */
    NODE_CALLS(10016),
    /** From clients, as the next three. None of them changes a mirror, except that VerifyMirrorTopics runs a round of each sync. */
    PLAN_CLUSTER_MIRROR(10017),
    CHECK_CLUSTER_MIRROR(10018),
    VERIFY_MIRROR_TOPICS(10019),
    /** Served by the partition's leader only. */
    VERIFY_MIRROR_RECORDS(10020),
    /** From a broker without a controller listener, to the controller listener of another node. */
    POLL_NODE_MESSAGES(10021);

    private static final PrivateApi[] VALUES = values();

    private final short key;

    PrivateApi(int key) {
        this.key = (short) key;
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
        int at = key - CREATE_CLUSTER_MIRROR.key;
        return at >= 0 && at < VALUES.length ? VALUES[at] : null;
    }
}
