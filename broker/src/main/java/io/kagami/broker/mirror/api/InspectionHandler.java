package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.QuorumHealth;
import io.kagami.broker.metadata.core.ClusterRules;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.PrefixRules;
import io.kagami.broker.network.check.NodeCheck;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.mirror.config.admission.ConfigAdmission;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * PlanClusterMirror, CheckClusterMirror, VerifyMirrorTopics and VerifyMirrorRecords, version 0. VerifyMirrorTopics runs a round of each sync,
 * which can change group offsets, topic configs and ACLs on the destination. VerifyMirrorRecords updates the findings in the ledger. The others change nothing.
 */
public final class InspectionHandler {
    /** An internal topic that is created on first use, and the config that sets its replication factor. */
    public record LazyTopic(String name, String config, int replicationFactor) {}

    /** Applies the patterns of a command, whose previous step may end on a network thread. */
    static final Executor SELECTION = Tasks.blocking("topic-selection");

    private final Cluster cluster;
    private final List<LazyTopic> lazyTopics;
    private final Coordinators coordinators;
    private final Inspections inspections;
    private final ConfigAdmission admission;
    private final Supplier<FullDisks> fullDisks;
    private final NodeCheck nodes;
    private final LoginCheck logins;
    private final ScrubHandler scrubs;
    private final Function<VerifyMirrorRecordsRequest, CompletionStage<VerifyMirrorRecordsResponse>> records;

    public InspectionHandler(
            Cluster cluster,
            List<LazyTopic> lazyTopics,
            Coordinators coordinators,
            Inspections inspections,
            ConfigAdmission admission,
            Supplier<FullDisks> fullDisks,
            NodeCheck nodes,
            LoginCheck logins,
            ScrubHandler scrubs,
            Function<VerifyMirrorRecordsRequest, CompletionStage<VerifyMirrorRecordsResponse>> records) {
        this.cluster = cluster;
        this.lazyTopics = lazyTopics;
        this.coordinators = coordinators;
        this.inspections = inspections;
        this.admission = admission;
        this.fullDisks = fullDisks;
        this.nodes = nodes;
        this.logins = logins;
        this.scrubs = scrubs;
        this.records = records;
    }

    CompletionStage<VerifyMirrorRecordsResponse> verifyRecords(VerifyMirrorRecordsRequest request) {
        return records.apply(request);
    }

    CompletionStage<PlanClusterMirrorResponse> plan(PlanClusterMirrorRequest request) {
        Freeze.pointOf(cluster.image()).ifPresent(point -> {
            throw new Refused(
                    Errors.POLICY_VIOLATION.code(),
                    StatusCode.CLUSTER_FROZEN.of("point", point).text());
        });
        String mirror = request.start().mirror();
        Set<Flag> permits = MirrorHandler.permits(
                PrivateApi.PLAN_CLUSTER_MIRROR,
                request.start().options(),
                EnumSet.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH, Permit.RECOPY));
        TopicRequest start =
                new TopicRequest(request.start().topics(), request.start().exclude(), permits);
        if (request.configs().isEmpty()) {
            return coordinators
                    .atCoordinator(mirror, coordinator -> coordinator.plan(start))
                    .thenApply(plan -> completed(plan, List.of()));
        }
        ClusterRules.checkNewMirror(cluster.image(), mirror).ifPresent(refusal -> {
            throw new Refused(refusal.errorCode(), refusal.message());
        });
        return admission
                .inOrder(() -> {
                    ConfigAdmission.Admitted admitted = admission.admit(mirror, Map.of(), request.configs(), true);
                    MirrorAlteration.throwIfPresent(
                            PrefixRules.checkConfigs(cluster.image(), Map.of(mirror, request.configs())));
                    return CompletableFuture.completedFuture(admitted);
                })
                .thenCompose(admitted -> inspections
                        .plan(mirror, admitted.config(), start)
                        .thenApply(plan -> completed(plan, admitted.warnings())));
    }

    private PlanClusterMirrorResponse completed(PlanClusterMirrorResponse plan, List<String> warnings) {
        List<MirrorFinding> findings = new ArrayList<>(plan.findings());
        warnings.forEach(warning -> findings.add(
                FindingKind.MIRROR_CONFIG.of(Severity.WARNING, StatusCode.MIRROR_CONFIG.of("warning", warning))));
        return new PlanClusterMirrorResponse(
                plan.errorCode(),
                plan.errorMessage(),
                plan.sourceClusterId(),
                plan.sourceBrokers(),
                plan.replicationFactor(),
                plan.startPosition(),
                plan.topics(),
                findings,
                cluster.image().bucket().isActive(),
                plan.abilities());
    }

    CompletionStage<CheckClusterMirrorResponse> check(MirrorTopicsRequest request) {
        Long maxLagMs = request.normalized().maxLagMs();
        if (maxLagMs == null || maxLagMs < 0 || !request.normalized().options().isEmpty()) {
            throw new Refused(
                    Errors.INVALID_REQUEST.code(), "A check needs a maxLagMs of 0 or more, and takes no other option.");
        }
        TopicRequest topics = selection(request);
        CompletionStage<CheckClusterMirrorResponse> check =
                coordinators.atCoordinator(request.mirror(), coordinator -> coordinator.check(topics, maxLagMs));
        return logins.addTo(check, request.mirror(), topics, SELECTION)
                .thenCombineAsync(
                        nodes.collectWithControllers(),
                        (checked, reports) -> {
                            List<MirrorFinding> findings = new ArrayList<>(checked.findings());
                            if (!cluster.quorum().problem().isEmpty()) {
                                Notice problem = StatusCode.QUORUM_UNAVAILABLE.of(
                                        "reason", cluster.quorum().problem());
                                findings.add(FindingKind.REPLICAS.of(Severity.ERROR, problem));
                            } else {
                                QuorumHealth.of(cluster)
                                        .failoverRisks()
                                        .forEach(risk -> findings.add(FindingKind.QUORUM.of(
                                                Severity.WARNING,
                                                StatusCode.QUORUM_AT_RISK
                                                        .of("reason", risk.text())
                                                        .causedBy(List.of(risk)))));
                            }
                            Predicate<String> selected = TopicSelector.of(topics.topics(), topics.exclude())::matches;
                            FullDisks disks = fullDisks.get();
                            FailoverDisks.check(cluster.image(), disks, request.mirror(), selected)
                                    .ifPresent(findings::add);
                            findings.addAll(FailoverReplicas.check(
                                    cluster.image(),
                                    disks,
                                    QuorumHealth.of(cluster).down(),
                                    request.mirror(),
                                    selected));
                            findings.addAll(FailoverReplicas.checkUncreated(cluster.image(), lazyTopics));
                            findings.addAll(NodeCheck.findings(reports, cluster.image(), request.mirror(), selected));
                            Set<String> names = cluster.image().topicsOf(request.mirror()).keySet().stream()
                                    .filter(selected)
                                    .collect(Collectors.toSet());
                            return scrubs.check(checked.with(null, findings), request.mirror(), names::contains);
                        },
                        SELECTION)
                .thenCompose(Function.identity());
    }

    CompletionStage<VerifyMirrorTopicsResponse> verify(MirrorTopicsRequest request) {
        MirrorHandler.permits(PrivateApi.VERIFY_MIRROR_TOPICS, request.options(), Set.of());
        return coordinators
                .atCoordinator(request.mirror(), coordinator -> coordinator.verify(selection(request)))
                .thenCompose(scrubs::verify);
    }

    private static TopicRequest selection(MirrorTopicsRequest request) {
        return new TopicRequest(
                request.topics().isEmpty() ? List.of(TopicSelector.ALL) : request.topics(),
                request.exclude(),
                Set.of());
    }
}
