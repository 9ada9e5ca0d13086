package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.Brokers;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.mirror.ledger.KnownDamage;
import io.kagami.broker.storage.scrub.ClusterScrub;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.ScrubRequest;
import io.kagami.protocol.MirrorMessages.ScrubResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** StartScrub and DescribeScrub, version 0, and the damage that a check or a verification reports. */
public final class ScrubHandler {
    private static final long TIMEOUT_MS = 5_000;

    private final Cluster cluster;
    private final ClusterScrub scrub;
    private final KnownDamage damage;

    public ScrubHandler(Cluster cluster, ClusterScrub scrub, KnownDamage damage) {
        this.cluster = cluster;
        this.scrub = scrub;
        this.damage = damage;
    }

    CompletionStage<ScrubResponse> handle(PrivateApi api, ScrubRequest request) {
        if (request.bytesPerSecond() != 0 && request.bytesPerSecond() < ScrubRequest.BYTES_PER_SECOND_MIN) {
            throw invalid("The rate must be at least " + ScrubRequest.BYTES_PER_SECOND_MIN
                    + " bytes per second, or 0 for the configured rate.");
        }
        Brokers brokers = cluster.image().brokers();
        if ((request.forwarded() || !brokers.isBroker(cluster.nodeId()))
                && !request.nodes().equals(List.of(cluster.nodeId()))) {
            throw invalid("This is the controller listener of node " + cluster.nodeId()
                    + ". For other nodes, connect to a broker.");
        }
        List<BrokerImage> nodes = request.nodes().isEmpty()
                ? List.copyOf(brokers.nodes())
                : request.nodes().stream()
                        .distinct()
                        .map(id -> brokers.node(id)
                                .orElseThrow(() -> invalid("Node " + id + " is not registered. Choose from "
                                        + brokers.nodes().stream()
                                                .map(BrokerImage::id)
                                                .toList() + ".")))
                        .toList();
        return scrub.send(api, nodes, request.bytesPerSecond(), TIMEOUT_MS)
                .thenCompose(statuses -> request.forwarded()
                        ? CompletableFuture.completedFuture(new ScrubResponse((short) 0, null, statuses, List.of()))
                        : damage.losses(loss -> true)
                                .thenApply(losses -> new ScrubResponse((short) 0, null, statuses, losses)));
    }

    private static Refused invalid(String message) {
        return new Refused(Errors.INVALID_REQUEST.code(), message);
    }

    /** Adds the ledger's losses and the controller-only nodes. It follows the brokers' findings, because a loss moves from them to the ledger. */
    CompletionStage<CheckClusterMirrorResponse> check(
            CheckClusterMirrorResponse checked, String mirror, Predicate<String> selected) {
        ClusterImage image = cluster.image();
        boolean unreadable = checked.findings().stream()
                .anyMatch(found -> found.notice() != null && found.notice().is(StatusCode.LEDGER_UNREADABLE));
        CompletionStage<List<MirrorFinding>> losses = unreadable
                ? CompletableFuture.completedFuture(List.of())
                : damage.losses(loss -> image.topic(loss.topicId())
                        .filter(topic -> OwnTopics.contains(topic.name())
                                || (mirror.equals(topic.mirror()) && selected.test(topic.name())))
                        .isPresent());
        return losses.thenCombine(scrub.controllerFindings(), ScrubHandler::concat)
                .thenApply(more -> checked.with(null, concat(checked.findings(), more)));
    }

    /** Scrubs the internal topics, and reports their damage. The comparison with the source covers the mirror's own topics. */
    CompletionStage<VerifyMirrorTopicsResponse> verify(VerifyMirrorTopicsResponse verified) {
        return scrub.scrubInternalTopics().thenCompose(scrubbed -> damage.ofInternalTopics()
                .thenApply(known -> new VerifyMirrorTopicsResponse(
                        verified.errorCode(),
                        verified.errorMessage(),
                        verified.ranges(),
                        concat(verified.findings(), concat(scrubbed, known)))));
    }

    private static List<MirrorFinding> concat(List<MirrorFinding> first, List<MirrorFinding> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
