package io.kagami.broker.network.check;

import io.kagami.log.LogDirectory;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.List;

/** Names what recovery has truncated and saved. These are warnings, because another replica or the source usually has the records. */
public final class RecoveryFindings {
    private RecoveryFindings() {}

    public static List<NodeFinding> of(LogDirectory logs) {
        return logs.savedByRecovery().stream()
                .map(file -> NodeFinding.ofNode(
                        Severity.WARNING, FindingKind.DAMAGE, StatusCode.RECOVERY_SALVAGED.of("file", file.toString())))
                .toList();
    }
}
