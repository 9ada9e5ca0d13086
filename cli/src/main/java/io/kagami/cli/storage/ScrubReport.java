package io.kagami.cli.storage;

import io.kagami.cli.view.Bar;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Json;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.NodeScrub;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The latest status of each node's scrub, as text and as JSON. */
final class ScrubReport {
    private static final int BAR_WIDTH = 20;

    private final Map<Integer, NodeScrub> nodes = new TreeMap<>();
    private List<MirrorFinding> losses = List.of();

    void update(ScrubResponse response) {
        response.nodes().forEach(node -> nodes.put(node.node(), node));
        losses = response.losses();
    }

    private List<MirrorFinding> findings() {
        return Stream.concat(nodes.values().stream().flatMap(node -> node.findings().stream()), losses.stream())
                .distinct()
                .toList();
    }

    boolean isClean() {
        return findings().isEmpty();
    }

    List<String> progress(boolean unicode) {
        return nodes.values().stream()
                .map(node ->
                        "node " + node.node() + "  " + Bar.of(node.progress().fraction(), BAR_WIDTH, unicode) + "  "
                                + read(node) + "  " + node.state())
                .toList();
    }

    private static String read(NodeScrub node) {
        NodeScrub.Progress progress = node.progress();
        return progress.totalLogs() == 0
                ? "-"
                : Numbers.bytes(progress.bytes())
                        + (node.running() ? " of " + Numbers.bytes(progress.totalBytes()) : "");
    }

    List<String> lines(CommandContext context) {
        Table table = new Table("NODE", "STATE", "READ", "COMPLETED", "REPAIRED", "REBUILT", "LOST", "SKIPPED");
        for (NodeScrub node : nodes.values()) {
            NodeScrub.Results last = node.lastPass();
            if (node.endedPass() == 0) {
                table.row(node.node(), node.state(), read(node), "-", "-", "-", "-", "-");
            } else {
                table.row(
                        node.node(),
                        node.state(),
                        read(node),
                        ago(node.completeAgoMs()),
                        last.repairedSegments(),
                        last.rebuiltSegments() + last.repairedFiles(),
                        last.lostRanges(),
                        last.skippedLogs());
            }
        }
        List<String> lines = new ArrayList<>(table.lines());
        lines.addAll(FindingLines.section("Damage", findings(), Severity.ERROR, context));
        lines.addAll(FindingLines.section("Not verified", findings(), Severity.WARNING, context));
        if (isClean()) {
            lines.addAll(List.of("", "No unrepaired damage or unacknowledged loss is known."));
        }
        return lines;
    }

    private static String ago(long ms) {
        Duration age = Duration.ofMillis(ms);
        if (ms < 0) {
            return "never";
        }
        if (age.toHours() >= 2) {
            return age.toDays() >= 2 ? age.toDays() + " days ago" : age.toHours() + " h ago";
        }
        return age.toMinutes() >= 2 ? age.toMinutes() + " min ago" : age.toSeconds() + " s ago";
    }

    ScrubJson json() {
        return new ScrubJson(
                isClean(), nodes.values().stream().map(ScrubReport::json).toList(), FindingLines.json(findings()));
    }

    record ScrubJson(boolean clean, List<NodeJson> nodes, List<FindingLines.FindingJson> findings) {}

    private static NodeJson json(NodeScrub node) {

        return new NodeJson(
                node.node(),
                node.state().name(),
                node.pass(),
                node.endedPass(),
                Json.known(node.completeAgoMs()),
                node.progress().bytes(),
                node.progress().totalBytes(),
                node.progress().logs(),
                node.progress().totalLogs(),
                node.endedPass() == 0 ? null : node.lastPass());
    }

    record NodeJson(
            int node,
            String state,
            long pass,
            long endedPass,
            Long completeAgoMs,
            long bytes,
            long totalBytes,
            long logs,
            long totalLogs,
            NodeScrub.Results lastPass) {}
}
