package io.kagami.protocol;

import java.util.regex.Pattern;

/**
 * The topics in which a cluster, or what operates it, keeps its own state. They mean nothing on another cluster. Two leading underscores do not tell them,
 * because Kafka Connect and Debezium have such names too.
 */
public final class ClusterTopics {
    /** A regular expression without a comma, so that it is one entry of a list. */
    public static final String PATTERN =
            "__(consumer_offsets|transaction_state|share_group_state|cluster_metadata|remote_log_metadata|mirror_.*"
                    + "|amazon_msk_canary.*|(internal_)?confluent.*|redpanda.*|strimzi.*|(Kafka)?CruiseControl.*)";

    private static final Pattern NAMES = Pattern.compile(PATTERN);

    private ClusterTopics() {}

    public static boolean contains(String topic) {
        return NAMES.matcher(topic).matches();
    }
}
