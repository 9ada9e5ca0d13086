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
import java.util.LinkedHashMap;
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

    Map<String, Object> json() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("clean", isClean());
        map.put("nodes", nodes.values().stream().map(ScrubReport::json).toList());
        map.put("findings", FindingLines.json(findings()));
        return map;
    }

    private static Map<String, Object> json(NodeScrub node) {
        Map<String, Object> last = new LinkedHashMap<>();
        last.put("rebuiltSegments", node.lastPass().rebuiltSegments());
        last.put("repairedSegments", node.lastPass().repairedSegments());
        last.put("repairedFiles", node.lastPass().repairedFiles());
        last.put("lostRanges", node.lastPass().lostRanges());
        last.put("skippedLogs", node.lastPass().skippedLogs());

        Map<String, Object> map = new LinkedHashMap<>();
        map.put("node", node.node());
        map.put("state", node.state().name());
        map.put("pass", node.pass());
        map.put("endedPass", node.endedPass());
        map.put("completeAgoMs", Json.known(node.completeAgoMs()));
        map.put("bytes", node.progress().bytes());
        map.put("totalBytes", node.progress().totalBytes());
        map.put("logs", node.progress().logs());
        map.put("totalLogs", node.progress().totalLogs());
        map.put("lastPass", node.endedPass() == 0 ? null : last);
        return map;
    }
}
