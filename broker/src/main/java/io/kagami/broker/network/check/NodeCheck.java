package io.kagami.broker.network.check;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.check.NodeReports.Report;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.NodeVersionsRequest;
import io.kagami.protocol.MirrorMessages.NodeVersionsResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.PrivateMessage;
import io.kagami.protocol.codec.PrivateMessages;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiMessage;

/** Collects the findings of the nodes for a check, and serves those of this one. Thread-safe; nothing blocks. */
public final class NodeCheck {
    /** Of one severity and kind. The others are counted. */
    static final int LISTED_MAX = 20;

    private static final long TIMEOUT_MS = 3_000;

    private final Cluster cluster;
    private final NodeCalls calls;
    private final NodeFindings own;
    private final BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers;

    public record Response(int node, Report report) {
        private Response only(Predicate<NodeFinding> wanted, CoordinatorLoad load) {
            return new Response(
                    node, new Report(report.findings().stream().filter(wanted).toList(), load));
        }
    }

    private record Category(Severity severity, String kind) {}

    /** @param controllers sends a request to the address of a controller listener */
    public NodeCheck(
            Cluster cluster,
            NodeCalls calls,
            NodeFindings findings,
            Supplier<CoordinatorLoad> coordinators,
            BiFunction<String, ApiMessage, CompletionStage<ApiMessage>> controllers) {
        this.own = findings;
        this.controllers = controllers;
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

    /** As {@link #collect}, with the certificates of the controller-only nodes. The check of the quorum names those that are down. */
    public CompletionStage<List<Response>> collectWithControllers() {
        Set<Integer> down = QuorumHealth.of(cluster).down();
        List<CompletableFuture<Response>> requests = cluster.image().brokers().nodes().stream()
                .filter(node -> !node.registration().broker() && !down.contains(node.id()))
                .flatMap(node -> cluster.quorum().addressOf(node.id()).stream()
                        .map(address -> requestController(node.id(), address)))
                .toList();
        return collect()
                .thenCombine(
                        Tasks.all(requests),
                        (brokers, others) ->
                                Stream.concat(brokers.stream(), others.stream()).toList());
    }

    /** The findings about certificates on all nodes, or only on this one if it is not a broker. */
    public CompletionStage<List<MirrorFinding>> certificates() {
        if (!cluster.image().brokers().isBroker(cluster.nodeId())) {
            return CompletableFuture.completedFuture(ownCertificates());
        }
        return collectWithControllers()
                .thenApply(all -> merge(
                        all.stream()
                                .map(each -> each.only(NodeFinding::isAboutCertificates, null))
                                .toList(),
                        topic -> true));
    }

    public List<MirrorFinding> ownCertificates() {
        return listed(
                cluster.nodeId(),
                own.all().stream().filter(NodeFinding::isAboutCertificates).toList());
    }

    private CompletableFuture<Response> requestController(int node, String address) {
        ApiMessage request = PrivateMessages.request(PrivateApi.DESCRIBE_NODE_VERSIONS, new NodeVersionsRequest(true));
        return Tasks.orTimeout(controllers.apply(address, request).toCompletableFuture(), TIMEOUT_MS)
                .thenApply(message -> report((NodeVersionsResponse) ((PrivateMessage) message).body()))
                .exceptionally(NodeCheck::unchecked)
                .thenApply(report -> new Response(node, report));
    }

    private static Report report(NodeVersionsResponse response) {
        if (response.errorCode() != 0) {
            return unchecked(new Refused(response.errorCode(), response.errorMessage()));
        }
        return new Report(
                response.certificates().stream()
                        .map(found -> NodeFinding.ofNode(found.severity(), FindingKind.CERTIFICATE, found.notice()))
                        .toList(),
                null);
    }

    /** The findings about whole nodes, internal topics and the mirror's selected topics. */
    public static List<MirrorFinding> findings(
            List<Response> responses, ClusterImage image, String mirror, Predicate<String> selected) {
        List<Response> ofMirror = responses.stream()
                .map(each ->
                        each.only(found -> found.concerns(mirror), each.report().coordinators()))
                .toList();
        return merge(ofMirror, name -> {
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

    static Report unchecked(Throwable failure) {
        if (Causes.find(failure, CertificateException.class).isPresent()) {
            Notice rejected = StatusCode.CERTIFICATE_REJECTED.of("reason", Texts.reason(Causes.of(failure)));
            return new Report(List.of(NodeFinding.ofNode(Severity.ERROR, FindingKind.CERTIFICATE, rejected)), null);
        }
        Notice notice = StatusCode.NODE_UNCHECKED.of("reason", Texts.reason(Causes.of(failure)));
        return new Report(List.of(NodeFinding.ofNode(Severity.WARNING, FindingKind.NODE, notice)), null);
    }

    static List<MirrorFinding> merge(List<Response> responses, Predicate<String> relevantTopic) {
        Map<Category, Integer> counts = new LinkedHashMap<>();
        List<MirrorFinding> merged = new ArrayList<>();
        // Every broker reports the backup of the whole cluster, with an age by its own clock.
        Set<Notice> ofBackup = new HashSet<>();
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
                        && (!found.isAboutBackup()
                                || ofBackup.add(found.notice().with("seconds", null)))
                        && counts.merge(new Category(found.severity(), found.kind()), 1, Integer::sum) <= LISTED_MAX) {
                    merged.add(located(response.node(), found));
                }
            }
        }
        counts.forEach((category, count) -> {
            if (count > LISTED_MAX) {
                Notice omitted = StatusCode.FINDINGS_OMITTED.of("count", count - LISTED_MAX);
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
        Notice notice = found.isAboutBackup() ? found.notice() : found.notice().with(Notice.NODE, node);
        if (found.partition() >= 0) {
            notice = notice.with(Notice.SUBJECTS, found.topic() + "-" + found.partition());
        }
        return new MirrorFinding(found.severity(), found.kind(), found.topic(), notice.text(), notice);
    }
}
