package io.kagami.broker.status;

import java.util.List;

/**
 * What to do about a FAILED partition, as in docs/troubleshooting.md.
 *
 * @param error a fragment of the error message
 * @param options of {@code kagami mirrors}; null if the remedy is not a command for the topic
 */
record Remedy(String error, String advice, String options) {
    private static final String RECOVER = "--recover";
    private static final String TRUNCATE = "--recover --truncate-local";

    static final List<Remedy> KNOWN = List.of(
            new Remedy(
                    "the logs diverge",
                    "Fail over to keep the destination's records, or truncate them to follow the source:",
                    TRUNCATE),
            new Remedy("are not on the source", "Move the destination's own records to a salvage file:", TRUNCATE),
            new Remedy(
                    "no alignment position",
                    "In a failback, check cluster.id. Otherwise, copy the topic again:",
                    "--recover --from-scratch"),
            new Remedy("the topic was deleted on the source", "Stop the topic, then keep or delete it:", "--stop"),
            new Remedy(
                    "the topic was recreated on the source",
                    "To mirror the new topic, stop this one, delete it on the destination and start it again:",
                    "--stop"),
            new Remedy("before they were mirrored", "Accept the gap with the command in the error.", null),
            new Remedy(
                    "but this mirror is pinned to",
                    "A new cluster needs a new mirror. Otherwise, correct DNS or bootstrap.servers and retry:",
                    RECOVER),
            new Remedy(
                    "the source leader epoch decreased",
                    "Check whether the source was restored from a backup, then compare the logs again:",
                    RECOVER),
            new Remedy("source leader epoch jumped", "Check the source, then accept the epoch:", RECOVER),
            new Remedy("the reverse mirror is not stopped", "Stop the topic in the other mirror, then retry:", RECOVER),
            new Remedy("would create a loop", "Stop the topic in the other mirror, then retry:", RECOVER),
            new Remedy("the source denies READ on topic", "Grant the ACL on the source, then retry:", RECOVER),
            new Remedy(
                    "the destination log is offline",
                    "Fix the disk or file that the server log names, then retry:",
                    RECOVER),
            new Remedy(
                    "invalid data from the source",
                    "Move the source's leader to a healthy replica, or set bad.batch.policy=quarantine, then retry:",
                    RECOVER),
            new Remedy(
                    "this partition alone is too large",
                    "Raise mirror.fetch.hard.max.bytes, restart, then retry:",
                    RECOVER),
            new Remedy("see the source broker's log", "Fix the source's internal error, then retry:", RECOVER),
            new Remedy(
                    "a source quota has blocked a batch",
                    "Raise the mirror's quota on the source, then retry:",
                    RECOVER),
            new Remedy(
                    "overlaps mirrored records", "A source that changes batch boundaries cannot be mirrored.", null));

    private static final Remedy OTHER = new Remedy("", "Fix the cause of the error, then retry:", RECOVER);

    static Remedy of(String error) {
        return KNOWN.stream()
                .filter(remedy -> error.contains(remedy.error()))
                .findFirst()
                .orElse(OTHER);
    }

    /** Empty if there is none. */
    String command(String mirror, String topic) {
        if (options == null) {
            return "";
        }
        return "kagami mirrors " + options + " --mirror " + mirror + " --topics " + onlyMatching(topic);
    }

    /** {@code --topics} takes patterns, and a remedy that stops or truncates must not select another topic. */
    private static String onlyMatching(String topic) {
        String pattern = topic.equalsIgnoreCase("all") ? "(" + topic + ")" : topic.replace(".", "\\.");
        return pattern.equals(topic) ? topic : "'" + pattern + "'";
    }
}
