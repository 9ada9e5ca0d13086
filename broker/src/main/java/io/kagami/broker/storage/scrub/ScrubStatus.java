package io.kagami.broker.storage.scrub;

import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.DamagedRange;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * This node's scrub and its known damage at one moment. Every report derives from it.
 *
 * @param completed whether any pass has been complete
 * @param ageMs since the last complete pass, or else since the node first ran with a scrub
 */
public record ScrubStatus(
        NodeScrub.State state,
        long pass,
        long endedPass,
        boolean completed,
        long ageMs,
        long intervalMs,
        NodeScrub.Progress progress,
        NodeScrub.Results lastPass,
        String skipReason,
        List<String> unrepairedFiles,
        List<Repairs.Damage> damage) {
    private static final long OVERDUE_MS_MIN = TimeUnit.DAYS.toMillis(1);

    public boolean overdue() {
        return ageMs / 2 > intervalMs && ageMs > OVERDUE_MS_MIN;
    }

    /** The ledger reports the other ranges, because only it knows whether they are acknowledged. */
    public List<Repairs.Damage> unrecorded() {
        return damage.stream()
                .filter(each -> each.range().isPending() || each.range().isUnrecordedLoss())
                .toList();
    }

    public List<NodeFinding> findings() {
        List<NodeFinding> findings = new ArrayList<>();
        unrepairedFiles.forEach(file -> findings.add(
                NodeFinding.ofNode(Severity.ERROR, FindingKind.DAMAGE, StatusCode.FILE_DAMAGED.of("file", file))));
        unrecorded().forEach(each -> findings.add(finding(each)));
        if (lastPass.skippedLogs() > 0) {
            findings.add(NodeFinding.ofNode(
                    Severity.WARNING,
                    FindingKind.SCRUB,
                    StatusCode.SCRUB_INCOMPLETE.of("count", lastPass.skippedLogs(), "reason", skipReason)));
        }
        if (overdue()) {
            findings.add(NodeFinding.ofNode(
                    Severity.WARNING,
                    FindingKind.SCRUB,
                    StatusCode.SCRUB_OVERDUE.of("days", TimeUnit.MILLISECONDS.toDays(ageMs))));
        }
        return findings;
    }

    static NodeFinding finding(Repairs.Damage damage) {
        DamagedRange range = damage.range();
        Notice notice = range.state() == DamagedRange.State.PENDING
                ? StatusCode.DAMAGE_PENDING
                        .of(
                                "firstOffset",
                                range.startOffset(),
                                "lastOffset",
                                range.extent().lastOffset())
                        .with("reason", damage.obstacle().isEmpty() ? null : damage.obstacle())
                : StatusCode.DAMAGE_LOST.of(
                        "firstOffset",
                        range.extent().startOffset(),
                        "lastOffset",
                        range.extent().lastOffset());
        return new NodeFinding(
                Severity.ERROR,
                FindingKind.DAMAGE.name(),
                damage.topic(),
                damage.partition(),
                notice.with("partition", damage.partition()));
    }

    public NodeScrub describe(int node) {
        return describe(node, List.of());
    }

    NodeScrub describe(int node, List<NodeFinding> further) {
        return new NodeScrub(
                node,
                state,
                pass,
                endedPass,
                completed ? ageMs : -1,
                progress,
                lastPass,
                NodeCheck.listed(
                        node,
                        Stream.concat(findings().stream(), further.stream()).toList()));
    }
}
