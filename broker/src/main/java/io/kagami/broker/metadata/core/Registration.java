package io.kagami.broker.metadata.core;

import io.kagami.protocol.BuildInfo;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * What a node declares when it starts.
 *
 * @param directoryId of its metadata directory; a wiped disk has a new one
 * @param broker whether it hosts partitions and serves clients
 * @param endpoints advertised addresses by listener name, without the controller listener
 * @param rack null if it has none
 * @param minIsr its static {@code min.insync.replicas}, or {@link ReplicationPolicy#UNSET}
 * @param uncleanElection its static {@code unclean.leader.election.enable}
 * @param version the highest metadata version that it can apply
 */
public record Registration(
        int id,
        Uuid directoryId,
        boolean broker,
        Map<String, Endpoint> endpoints,
        String rack,
        int minIsr,
        boolean uncleanElection,
        int version) {
    /** The metadata version of this release. */
    public static final int VERSION = 9;

    /** The release with the version before that, from which a rolling upgrade starts. */
    public static final String PREVIOUS_RELEASE = "0.10.0";

    /** The first version with registrations and assignments. Its mirrors need a cluster of one node. */
    static final int VERSION_2 = 2;

    /** Its unclean elections take the first available replica, however far behind. */
    static final int VERSION_3 = 3;

    /** It has no directory stamps and no lost replicas, and its internal topics need two in-sync replicas. */
    static final int VERSION_4 = 4;
    /** That of format version 7. */
    static final int VERSION_5 = 5;
    /** That of format version 8. */
    static final int VERSION_6 = 6;
    /** That of format version 9. */
    static final int VERSION_7 = 7;
    /** That of format version 10. */
    static final int VERSION_8 = 8;

    public record Endpoint(String host, int port) {}

    /** The format version of the node's release; -1 below 7, and for a release after this one. */
    public int formatVersion() {
        return switch (version) {
            case VERSION -> BuildInfo.CURRENT.formatVersion();
            case VERSION_8 -> 10;
            case VERSION_7 -> 9;
            case VERSION_6 -> 8;
            case VERSION_5 -> 7;
            default -> -1;
        };
    }

    public Registration {
        endpoints = Map.copyOf(endpoints);
    }

    /** The error message for a node whose ID another node holds. */
    public static String idInUse(int id) {
        return "Another running node has node.id " + id + ". Give this node an unused node.id, or stop the other one.";
    }
}
