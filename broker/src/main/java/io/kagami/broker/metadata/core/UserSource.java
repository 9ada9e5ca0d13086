package io.kagami.broker.metadata.core;

import java.util.regex.Pattern;

/**
 * A cluster whose SCRAM users have been imported.
 *
 * @param asOfMs the time at which it had the credentials of the last finished import, or 0 before one has finished
 * @param position its highest imported log offset, zxid or resource version, or -1
 * @param revision counts its metadata records, so that two imports cannot interleave
 */
public record UserSource(String name, long asOfMs, long position, long revision) {
    /** The capital letter tells Kafka's random IDs from most names of the same length. */
    private static final Pattern CLUSTER_ID = Pattern.compile("(?=.*[A-Z])[\\w-]{22}");

    public static boolean looksLikeClusterId(String name) {
        return CLUSTER_ID.matcher(name).matches();
    }
}
