package io.kagami.broker.network.check;

import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;

/**
 * What a node reports to a check. The check adds the node and the partition to the notice.
 *
 * @param kind the name of a {@link FindingKind}, possibly one of a later release
 * @param topic null if it concerns the whole node
 * @param partition -1 if it concerns no single partition
 */
public record NodeFinding(Severity severity, String kind, String topic, int partition, Notice notice) {
    /** The value of a notice that limits a finding about certificates to the check of one mirror. */
    public static final String MIRROR = "mirror";

    /** Sets a value of the notice. */
    public NodeFinding with(String name, String value) {
        return new NodeFinding(severity, kind, topic, partition, notice.with(name, value));
    }

    boolean isAboutCertificates() {
        return kind.equals(FindingKind.CERTIFICATE.name());
    }

    boolean isAboutBackup() {
        return kind.equals(FindingKind.BACKUP.name());
    }

    boolean concerns(String mirror) {
        return !isAboutCertificates()
                || notice.values().getOrDefault(MIRROR, mirror).equals(mirror);
    }

    public static NodeFinding ofNode(Severity severity, FindingKind kind, Notice notice) {
        return new NodeFinding(severity, kind.name(), null, -1, notice);
    }
}
