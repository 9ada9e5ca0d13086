package io.kagami.broker.check;

import io.kagami.broker.check.NodeReports.Report;
import io.kagami.broker.cluster.Cluster;
import io.kagami.broker.core.cluster.ClusterImage;
import io.kagami.broker.core.cluster.OwnTopics;
import io.kagami.broker.core.cluster.TopicImage;
import io.kagami.broker.rpc.NodeCalls;
import io.kagami.mirror.Texts;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Collects the findings of all active brokers for a check, and serves those of this one. Thread-safe; nothing blocks. */
public final class NodeCheck {
    /** Of one severity and kind. The others are counted. */
    static final int LISTED_MAX = 20;

    private static final long TIMEOUT_MS = 3_000;

    private final Cluster cluster;
    private final NodeCalls calls;

    public record Response(int node, Report report) {}

    private record Category(Severity severity, String kind) {}

    public NodeCheck(Cluster cluster, NodeCalls calls, NodeFindings findings, Supplier<CoordinatorLoad> coordinators) {
        this.cluster = cluster;
        this.calls = calls;
        calls.serve(
                NodeReports.class,
                key -> () -> CompletableFuture.completedFuture(new Report(findings.all(), coordinators.get())));
    }

    /** Never fails: a broker that does not report yields a warning. */
    public CompletionStage<List<Response>> collect() {
        return Tasks.all(cluster.image().brokers().active().stream()
                .map(broker -> request(broker.id()))
                .toList());
    }

    /** The findings about whole nodes, internal topics and the mirror's selected topics. */
    public static List<MirrorFinding> findings(
            List<Response> responses, ClusterImage image, String mirror, Predicate<String> selected) {
        return merge(responses, name -> {
            TopicImage topic = image.topics().get(name);
            return OwnTopics.contains(name) || (topic != null && mirror.equals(topic.mirror()) && selected.test(name));
        });
    }

    private CompletableFuture<Response> request(int node) {
        return calls.on(node, NodeReports.class, "", TIMEOUT_MS)
                .report()
                .exceptionally(NodeCheck::unchecked)
                .thenApply(report -> new Response(node, report))
                .toCompletableFuture();
    }

    /** Also for a node of an earlier release, which refuses the call. */
    static Report unchecked(Throwable failure) {
        Notice notice = StatusCode.NODE_UNCHECKED.of(Texts.reason(Causes.of(failure)));
        return new Report(List.of(NodeFinding.ofNode(Severity.WARNING, FindingKind.NODE, notice)), null);
    }

    static List<MirrorFinding> merge(List<Response> responses, Predicate<String> relevantTopic) {
        Map<Category, Integer> counts = new LinkedHashMap<>();
        List<MirrorFinding> merged = new ArrayList<>();
        Map<Integer, CoordinatorLoad> loads = new TreeMap<>();
        responses.stream()
                .filter(response -> response.report().coordinators() != null)
                .forEach(
                        response -> loads.put(response.node(), response.report().coordinators()));
        for (Response response : responses) {
            List<NodeFinding> ofNode = new ArrayList<>(response.report().findings());
            if (loads.containsKey(response.node())) {
                loads.get(response.node()).finding(response.node(), loads).ifPresent(ofNode::add);
            }
            for (NodeFinding found : ofNode) {
                if ((found.topic() == null || relevantTopic.test(found.topic()))
                        && counts.merge(new Category(found.severity(), found.kind()), 1, Integer::sum) <= LISTED_MAX) {
                    merged.add(located(response.node(), found));
                }
            }
        }
        counts.forEach((category, count) -> {
            if (count > LISTED_MAX) {
                Notice omitted = StatusCode.FINDINGS_OMITTED.of(count - LISTED_MAX);
                merged.add(new MirrorFinding(category.severity(), category.kind(), null, omitted.text(), omitted));
            }
        });
        return merged;
    }

    /** One node's findings, with the same limits as in a check. */
    public static List<MirrorFinding> listed(int node, List<NodeFinding> findings) {
        return merge(List.of(new Response(node, new Report(findings, null))), topic -> true);
    }

    public static MirrorFinding located(int node, NodeFinding found) {
        Notice notice = found.notice().with(Notice.NODE, node);
        if (found.partition() >= 0) {
            notice = notice.with(Notice.SUBJECTS, found.topic() + "-" + found.partition());
        }
        return new MirrorFinding(found.severity(), found.kind(), found.topic(), notice.text(), notice);
    }
}
