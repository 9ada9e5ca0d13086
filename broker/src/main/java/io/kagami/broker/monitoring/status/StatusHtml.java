package io.kagami.broker.monitoring.status;

import io.kagami.broker.bucket.round.BackupStatus;
import io.kagami.broker.monitoring.metrics.HttpReply;
import io.kagami.broker.monitoring.status.MirrorStatus.Failure;
import io.kagami.broker.monitoring.status.MirrorStatus.Label;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.CommandText;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.MirrorHealth;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.TopicSummary;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Renders the page as one document. Its Content-Security-Policy admits only its own style sheet and script, by their hashes. */
final class StatusHtml {
    static final int TOPICS_MAX = 2_000;
    static final int FAILURES_MAX = 100;
    static final int FORWARDS_MAX = 200;
    static final int KEPT_MAX = 200;
    static final int NOTES_MAX = 10;

    private static final String STYLE = resource("status.css");
    private static final String SCRIPT = resource("status.js");
    private static final Map<String, String> HEADERS = Map.of(
            "content-type",
            "text/html; charset=utf-8",
            "content-security-policy",
            "default-src 'none'; style-src " + hash(STYLE) + "; script-src " + hash(SCRIPT)
                    + "; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            "cache-control",
            "no-store",
            "referrer-policy",
            "no-referrer");

    record Mirror(MirrorStatus status, List<LagHistory.Sample> history) {}

    private final Html html = new Html();

    private StatusHtml() {}

    /** @param elapsedMs the current time on the clock of the histories */
    static HttpReply render(
            ClusterStatus cluster,
            List<Mirror> mirrors,
            List<NodeScrub> scrubs,
            List<MirrorFinding> certificates,
            Optional<BackupStatus> backup,
            Instant now,
            long elapsedMs) {
        StatusHtml page = new StatusHtml();
        page.document(cluster, mirrors, scrubs, certificates, backup, now, elapsedMs);
        return new HttpReply(HttpResponseStatus.OK, HEADERS, page.html.toString());
    }

    private void document(
            ClusterStatus cluster,
            List<Mirror> mirrors,
            List<NodeScrub> scrubs,
            List<MirrorFinding> certificates,
            Optional<BackupStatus> backup,
            Instant now,
            long elapsedMs) {
        html.add(
                """
                <!DOCTYPE html>
                <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
                <title>Kagami node {}</title><noscript><meta http-equiv="refresh" content="10"></noscript>
                """,
                cluster.nodeId());
        html.addTrusted("<style>" + STYLE + "</style></head>\n");
        html.add(
                """
                <body><header><h1>Kagami</h1><p id="identity">{} · node {} · cluster {} · {}</p>
                <input id="filter" type="search" placeholder="Filter topics" aria-label="Filter topics" hidden></header>
                <p id="offline" class="note error" role="alert" hidden>This node does not respond. The values below are out of date.</p>
                <main>
                """,
                BuildInfo.CURRENT.summary(),
                cluster.nodeId(),
                cluster.clusterId() == null ? Figures.UNKNOWN : cluster.clusterId(),
                now.truncatedTo(ChronoUnit.SECONDS));
        if (cluster.notReady() != null) {
            note(Severity.ERROR, "This node is not ready: " + cluster.notReady());
        } else {
            if (!cluster.hasQuorum()) {
                note(
                        Severity.ERROR,
                        "This node has no metadata quorum, so its view of the cluster may be out of date.");
            }
            List<String> errors = new ArrayList<>(findings(scrubs, true));
            List<String> warnings = new ArrayList<>(cluster.troubles());
            certificates.forEach(
                    found -> (found.severity() == MirrorMessages.Severity.ERROR ? errors : warnings).add(found.text()));
            notes(Severity.ERROR, errors);
            notes(
                    Severity.WARNING,
                    warnings.stream()
                            .distinct()
                            .filter(text -> !errors.contains(text))
                            .toList());
            if (mirrors.isEmpty()) {
                html.add(
                        "<section><h2>No mirrors</h2><p>Create one with the <code>mirrors create</code> command.</p></section>\n");
            }
            mirrors.forEach(mirror -> mirror(mirror.status(), LagChart.of(mirror.history(), elapsedMs)));
            backup.ifPresent(this::backup);
            nodes(cluster);
            scrubs(scrubs);
        }
        html.addTrusted("</main><script>" + SCRIPT + "</script></body></html>\n");
    }

    private void note(Severity severity, String text) {
        html.add("<p class=\"note {}\">{}</p>\n", severity.cssClass(), text);
    }

    private void notes(Severity severity, List<String> notes) {
        notes.stream().limit(NOTES_MAX).forEach(note -> note(severity, note));
        if (notes.size() > NOTES_MAX) {
            note(severity, "and " + Figures.count(notes.size() - NOTES_MAX) + " more");
        }
    }

    private void badge(Label label) {
        html.add("<span class=\"badge {}\">{}</span>", label.severity().cssClass(), label.text());
    }

    private void mirror(MirrorStatus mirror, LagChart chart) {
        html.add("<section><div class=\"title\"><h2>{}</h2>", mirror.name());
        badge(mirror.verdict());
        html.add("<p>{} {}</p></div>\n", mirror.onlyPushes() ? "to" : "from", mirror.bootstrapServers());
        for (LossSummary loss : mirror.losses()) {
            html.add(
                    "<div class=\"loss {}\"><strong>{}</strong><p>{}</p><code>{}</code></div>\n",
                    loss.severity().cssClass(),
                    loss.headline(),
                    loss.detail(),
                    loss.command());
        }
        notes(Severity.WARNING, mirror.notes());
        if (mirror.onlyPushes()) {
            pushOverview(mirror);
        } else if (!mirror.failedOver()) {
            overview(mirror, chart);
            syncs(mirror.syncs());
        }
        notes(Severity.INACTIVE, mirror.differences());
        if (mirror.kept() != null) {
            kept(mirror.name(), mirror.kept());
        }
        if (!mirror.failures().isEmpty()) {
            failures(mirror);
        }
        if (!mirror.forwards().isEmpty()) {
            forwards(mirror);
        }
        if (!mirror.pushes().isEmpty()) {
            topics(mirror, "Pushed topics", "pushes", mirror.pushes());
        }
        if (mirror.topics() != null && !mirror.topics().isEmpty()) {
            topics(mirror, "Topics", "topics", mirror.topics());
        }
        html.add("</section>\n");
    }

    private void overview(MirrorStatus mirror, LagChart chart) {
        html.add("<div class=\"overview\"><dl>");
        Label source = mirror.source();
        html.add(
                "<div><dt>Source</dt><dd class=\"{}\">{}</dd></div>",
                source.severity().cssClass(),
                source.text());
        if (source.severity() == Severity.ERROR) {
            figure(
                    "Last contact",
                    mirror.contactAgoMs() < 0 ? Figures.UNKNOWN : Figures.duration(mirror.contactAgoMs()) + " ago");
        } else {
            figure(
                    "Topics",
                    mirror.topics() == null
                            ? Figures.UNKNOWN
                            : Figures.count(mirror.topics().size()));
        }
        figure("Lag in records", Figures.lag(mirror.records(), Figures::count));
        figure("Time behind", Figures.timeBehind(mirror.millis(), mirror.loss()));
        html.add("</dl>");
        chart(chart);
        html.add("</div>\n");
    }

    private void pushOverview(MirrorStatus mirror) {
        html.add(
                "<div class=\"overview\"><dl><div><dt>Target</dt><dd class=\"{}\">{}</dd></div>",
                mirror.source().severity().cssClass(),
                mirror.source().text());
        figure("Pushed topics", Figures.count(mirror.pushes().size()));
        html.add("</dl></div>\n");
    }

    private void figure(String name, String value) {
        html.add("<div><dt>{}</dt><dd>{}</dd></div>", name, value);
    }

    private void chart(LagChart chart) {
        if (chart.area().isEmpty()) {
            html.add("<figure class=\"empty\">No lag has been measured</figure>");
            return;
        }
        html.add(
                """
                <figure><figcaption><span>{} records</span><span>{}</span></figcaption>
                <svg viewBox="0 0 {} {}" preserveAspectRatio="none" role="img" aria-label="Lag over time">
                """,
                Figures.count(chart.top()),
                chart.lowerBound().isEmpty() ? "Lag over time" : "Lag over time (amber: lower bound)",
                LagChart.WIDTH,
                LagChart.HEIGHT);
        html.addTrusted("<path class=\"area\" d=\"" + chart.area() + "\"/><path class=\"exact\" d=\"" + chart.exact()
                + "\"/><path class=\"bound\" d=\"" + chart.lowerBound() + "\"/>");
        html.add(
                "</svg><div class=\"axis\"><span>{} ago</span><span>now</span></div></figure>",
                Figures.duration(chart.spanMs()));
    }

    private void syncs(List<MirrorSync> syncs) {
        html.add("<p class=\"syncs\">");
        for (MirrorSync sync : syncs) {
            if (!sync.name().equals(MirrorSync.DRAIN) && !sync.state().equals("NOT_APPLICABLE")) {
                long agoMs = sync.lastSuccessAgoMs();
                html.add(
                        "<span>Sync of {}: <b>{}</b>{}</span>",
                        sync.name(),
                        sync.state(),
                        agoMs < 0 ? "" : ", last success " + Figures.duration(agoMs) + " ago");
            }
        }
        html.add("</p>\n");
    }

    private void kept(String mirror, MirrorHealth.Kept kept) {
        notes(Severity.INACTIVE, kept.gaps().stream().map(Notice::text).toList());
        if (kept.items().isEmpty()) {
            return;
        }
        html.add(
                """
        <h3>Kept, although the source no longer has them</h3><div class="scroll" id="kept-{}" tabindex="0"><table class="kept">
        <thead><tr><th>Topic</th><th>Why</th><th>Records</th><th>Size</th><th>Until</th></tr></thead><tbody>
        """,
                mirror);
        for (KeptItem item : kept.items().subList(0, Math.min(kept.items().size(), KEPT_MAX))) {
            html.add(
                    "<tr data-topic=\"{}\"><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
                    item.topic(),
                    item.topic(),
                    item.cause().text(),
                    item.recordsText(),
                    Figures.bytes(item.bytes()),
                    item.untilText());
        }
        String command = CommandText.of("kagami mirrors kept {mirror}", mirror);
        endTable(kept.items().size() - KEPT_MAX, command);
        html.add("<p>To decide on a change, begin with <code>{}</code></p>\n", command);
    }

    private void failures(MirrorStatus mirror) {
        List<Failure> failures = mirror.failures();
        html.add(
                """
                <h3>Failed partitions ({})</h3><div class="scroll" id="failures-{}" tabindex="0"><table class="failures">
                <thead><tr><th>Partition</th><th>Retry</th><th>Error</th><th>Remedy</th></tr></thead><tbody>
                """,
                Figures.count(failures.size()),
                mirror.name());
        for (Failure failure : failures.subList(0, Math.min(failures.size(), FAILURES_MAX))) {
            Remedy remedy = failure.error().remedy().orElse(Remedy.RECOVER);
            html.add(
                    "<tr data-topic=\"{}\"><td>{}-{}</td><td>{}</td><td>{}</td><td>{} <code>{}</code></td></tr>\n",
                    failure.topic(),
                    failure.topic(),
                    failure.partition(),
                    failure.attempts(),
                    failure.error().cause()
                            + (failure.notes().isEmpty()
                                    ? ""
                                    : "; "
                                            + Notice.join(
                                                    failure.notes(),
                                                    CommandContext.NONE
                                                            .withMirror(mirror.name())
                                                            .withTopic(failure.topic()))),
                    remedy.text(failure.error().values()),
                    remedy.command(mirror.name(), failure.topic()));
        }
        endTable(
                failures.size() - FAILURES_MAX,
                CommandText.of("kagami mirrors describe {mirror} --failed", mirror.name()));
    }

    private void topics(MirrorStatus mirror, String title, String id, List<TopicSummary> topics) {
        html.add(
                """
                <h3>{}, worst first</h3><div class="scroll" id="{}-{}" tabindex="0"><table class="topics">
                <thead><tr><th>Topic</th><th>State</th><th>Partitions</th><th>Lag in records</th><th>Time behind</th></tr></thead><tbody>
                """,
                title,
                id,
                mirror.name());
        for (TopicSummary topic : topics.subList(0, Math.min(topics.size(), TOPICS_MAX))) {
            html.add("<tr data-topic=\"{}\"><td>{}</td><td>", topic.name(), topic.name());
            badge(new Label(Figures.states(topic), MirrorStatus.severity(topic)));
            html.add(
                    "</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
                    topic.partitions() == 0 ? Figures.UNKNOWN : Figures.count(topic.partitions()),
                    Figures.recordsBehind(topic.records(), topic.loss()),
                    Figures.timeBehind(topic.millis(), topic.loss()));
        }
        endTable(topics.size() - TOPICS_MAX, CommandText.of("kagami mirrors describe {mirror}", mirror.name()));
    }

    private void forwards(MirrorStatus mirror) {
        List<ForwardedTopic> topics = mirror.forwards();
        html.add(
                """
                <h3>Forwarded topics, worst first</h3><div class="scroll" id="forwards-{}" tabindex="0"><table class="forwards">
                <thead><tr><th>Topic</th><th>State</th><th>Applications</th>
                <th>Direct records</th><th>Direct producers</th><th>Transactional producers</th><th>Groups on the source</th></tr></thead><tbody>
                """,
                mirror.name());
        for (ForwardedTopic topic : topics.subList(0, Math.min(topics.size(), FORWARDS_MAX))) {
            html.add("<tr data-topic=\"{}\"><td>{}</td><td>", topic.topic(), topic.topic());
            Severity severity = topic.faults().isEmpty() ? Severity.OK : Severity.WARNING;
            badge(new Label(topic.shownState(), topic.has(StatusCode.FORWARD_UNAVAILABLE) ? Severity.ERROR : severity));
            html.add("</td><td>");
            badge(topic.moved()
                    .map(moved -> moved ? new Label("moved", Severity.OK) : new Label("not moved", Severity.WARNING))
                    .orElse(new Label(Figures.UNKNOWN, Severity.WARNING)));
            html.add(
                    "</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
                    topic.writersKnown()
                            ? topic.directPercent() + "% of "
                                    + Figures.count(topic.directRecords() + topic.forwardedRecords())
                            : Figures.UNKNOWN,
                    Figures.producers(topic.directProducers(), topic.writersKnown()),
                    Figures.producers(topic.transactionalProducers(), topic.writersKnown()),
                    Figures.names(topic.sourceGroups(), topic.groupsKnown()));
        }
        endTable(
                topics.size() - FORWARDS_MAX,
                CommandText.of("kagami mirrors describe {mirror} --by-partition", mirror.name()));
    }

    private void endTable(int omitted, String command) {
        html.add("</tbody></table></div>\n");
        if (omitted > 0) {
            html.add("<p>{} more are not shown. Run <code>{}</code></p>\n", Figures.count(omitted), command);
        }
    }

    private void nodes(ClusterStatus cluster) {
        html.add(
                """
                <section><h2>Nodes</h2><div class="scroll" id="nodes" tabindex="0"><table class="nodes">
                <thead><tr><th>Node</th><th>State</th><th>Quorum</th><th>Listeners</th><th>Rack</th><th>Leaders</th><th>Replicas</th></tr></thead><tbody>
                """);
        for (ClusterStatus.Node node : cluster.nodes()) {
            html.add("<tr><td>{}{}</td><td>", node.id(), node.id() == cluster.nodeId() ? " (this node)" : "");
            badge(state(node, cluster.hasQuorum()));
            html.add(
                    "</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
                    node.quorumRole(),
                    node.broker() ? String.join(", ", node.listeners()) : Figures.NOT_APPLICABLE,
                    node.rack() == null ? Figures.NOT_APPLICABLE : node.rack(),
                    cluster.hasQuorum() ? Figures.count(node.leaders()) : Figures.UNKNOWN,
                    Figures.count(node.replicas()));
        }
        html.add("</tbody></table></div></section>\n");
    }

    private static List<String> findings(List<NodeScrub> scrubs, boolean ofDamage) {
        return scrubs.stream()
                .flatMap(node -> node.findings().stream())
                .filter(found -> found.is(FindingKind.DAMAGE) == ofDamage)
                .map(MirrorFinding::text)
                .toList();
    }

    /** Its findings are among the node's troubles, at the top of the page. */
    private void backup(BackupStatus status) {
        html.add("<section><div class=\"title\"><h2>Backup</h2>");
        if (status.ageMs() < 0) {
            badge(new Label("Frozen", Severity.INACTIVE));
        } else if (status.findings().stream().anyMatch(found -> found.severity() == MirrorMessages.Severity.ERROR)) {
            badge(new Label("Failing", Severity.ERROR));
        } else {
            badge(new Label("Current", status.findings().isEmpty() ? Severity.OK : Severity.WARNING));
        }
        html.add("<p>{}</p></div></section>\n", status.summary().cause());
    }

    private void scrubs(List<NodeScrub> scrubs) {
        html.add("<section><h2>Scrub</h2>");
        notes(Severity.WARNING, findings(scrubs, false));
        html.add(
                """
                <div class="scroll" id="scrub" tabindex="0"><table>
                <thead><tr><th>Node</th><th>Last complete pass</th><th>Running pass</th><th>Repairs in the last pass</th></tr></thead><tbody>
                """);
        for (NodeScrub node : scrubs) {
            String never = node.running() || node.state() == NodeScrub.State.IDLE ? "none yet" : Figures.UNKNOWN;
            NodeScrub.Results last = node.lastPass();
            html.add(
                    "<tr><td>{}</td><td>{}</td><td>{}</td><td>{}</td></tr>\n",
                    node.node(),
                    node.completeAgoMs() < 0 ? never : Figures.duration(node.completeAgoMs()) + " ago",
                    node.running() ? (int) (100 * node.progress().fraction()) + " %" : Figures.NOT_APPLICABLE,
                    node.endedPass() == 0
                            ? Figures.NOT_APPLICABLE
                            : Figures.count(last.repairedSegments() + last.rebuiltSegments() + last.repairedFiles()));
        }
        html.add("</tbody></table></div></section>\n");
    }

    /** Only the quorum fences a node, so without one a dead node would stay active. */
    private static Label state(ClusterStatus.Node node, boolean hasQuorum) {
        if (!hasQuorum) {
            return new Label("Unknown", Severity.WARNING);
        }
        if (!node.broker()) {
            return new Label("Controller only", Severity.INACTIVE);
        }
        return node.fenced() ? new Label("Fenced", Severity.ERROR) : new Label("Active", Severity.OK);
    }

    /** Browsers normalize line ends before they hash an inline element. */
    private static String resource(String name) {
        try (InputStream in = StatusHtml.class.getResourceAsStream(name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the resource " + name, e);
        }
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return "'sha256-" + Base64.getEncoder().encodeToString(digest) + "'";
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
