package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.metadata.core.UserImports;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.security.auth.LoginOffers;
import io.kagami.broker.security.core.ImportOwners;
import io.kagami.broker.security.core.LoginOffer;
import io.kagami.broker.security.core.LoginReview;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.status.StatusCode;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;

/** Collects the inputs of a {@link LoginReview} from a mirror's coordinator and all active brokers. Thread-safe; nothing blocks. */
public record LoginCheck(Cluster cluster, NodeCalls calls, Coordinators coordinators, InstantSource clock) {
    private static final long TIMEOUT_MS = 3_000;

    /** Adds the logins to the result of a check, on the executor. Both run at once, so that a hung source is waited for only once. */
    public CompletionStage<CheckClusterMirrorResponse> addTo(
            CompletionStage<CheckClusterMirrorResponse> check, String mirror, TopicRequest topics, Executor executor) {
        ClusterImage image = cluster.image();
        MirrorSpec spec = image.mirrors().get(mirror);
        if (spec == null) {
            return check;
        }
        ImportOwners owners = ImportOwners.of(image);
        CompletionStage<LoginReview.Destination> destination = Tasks.all(image.brokers().active().stream()
                        .map(broker -> offers(broker.registration()))
                        .toList())
                .thenCombineAsync(
                        upstream(spec, owners),
                        (offers, upstream) ->
                                destination(image, owners, owners.ofSource(spec.sourceClusterId(), upstream), offers),
                        executor);
        CompletionStage<Optional<LoginReview>> review = coordinators
                .atCoordinator(mirror, coordinator -> coordinator.logins(topics))
                .thenCombineAsync(
                        destination,
                        (source, local) -> source.map(known -> new LoginReview(
                                known,
                                local,
                                MirrorConfig.stored(spec.configs()).loginsExclude())),
                        executor);
        return check.thenCombineAsync(
                review,
                (checked, found) -> found.map(logins -> merge(checked, logins, MirrorConfig.stored(spec.configs())))
                        .orElse(checked),
                executor);
    }

    /** The clusters that the topics have come through. They are requested only if the users have another owner than the source. */
    private CompletionStage<Set<String>> upstream(MirrorSpec spec, ImportOwners owners) {
        if (owners.owners().stream()
                .noneMatch(owner -> owners.isClusterId(owner) && !owner.equals(spec.sourceClusterId()))) {
            return CompletableFuture.completedFuture(Set.of());
        }
        return coordinators
                .atCoordinator(spec.name(), coordinator -> coordinator.describe(false))
                .thenApply(described -> described.topics().stream()
                        .flatMap(topic -> topic.originPath().stream())
                        .collect(Collectors.toSet()));
    }

    /** The review replaces the sync's warning about missing users. */
    private static CheckClusterMirrorResponse merge(
            CheckClusterMirrorResponse checked, LoginReview review, MirrorConfig config) {
        List<MirrorFinding> others = checked.findings().stream()
                .filter(finding -> finding.notice() == null || !finding.notice().is(StatusCode.MISSING_CREDENTIALS))
                .toList();
        LoginReport.Renames renames = new LoginReport.Renames(
                config.prefix().text(), config.syncs().principals().newNames());
        return checked.with(null, others).withLogins(review.report().withRenames(renames), review.findings());
    }

    /** Empty if the broker does not respond, which the review reports. */
    private CompletableFuture<List<LoginOffer>> offers(Registration broker) {
        return calls.on(broker.id(), LoginOffers.class, "", TIMEOUT_MS)
                .offers()
                .exceptionally(failure -> List.of())
                .thenApply(offers ->
                        offers.stream().map(offer -> advertised(offer, broker)).toList())
                .toCompletableFuture();
    }

    private static LoginOffer advertised(LoginOffer offer, Registration broker) {
        String address = broker.endpoints().entrySet().stream()
                .filter(each -> each.getKey().equalsIgnoreCase(offer.method().listener()))
                .map(each -> Utils.formatAddress(
                        each.getValue().host(), each.getValue().port()))
                .findFirst()
                .orElse("");
        return new LoginOffer(offer.method().at(address), offer.users(), offer.validity());
    }

    /** @param ofSource the owners whose users are this source's */
    private LoginReview.Destination destination(
            ClusterImage image, ImportOwners owners, Set<String> ofSource, List<List<LoginOffer>> responses) {
        List<LoginOffer> offers = responses.stream().flatMap(List::stream).toList();
        SecurityState security = image.security();
        Map<String, Long> agesMs = new HashMap<>();
        Set<String> former = new HashSet<>();
        Set<String> foreign = new HashSet<>();
        Map<String, String> otherClusters = new HashMap<>();
        security.imports().origins().forEach((user, origin) -> {
            if (origin.standing() == UserImports.Standing.LOCAL) {
                return;
            }
            String owner = origin.source();
            if (ofSource.contains(owner)) {
                former.add(user);
                return;
            }
            if (owners.isClusterId(owner)) {
                otherClusters.put(user, owner);
            }
            // The users of a cluster that no mirror copies may be there by mistake.
            if (!owners.isClusterId(owner) || owners.sources().contains(owner)) {
                foreign.add(user);
            }
        });
        for (String user : former) {
            security.origin(user).ifPresent(origin -> agesMs.put(user, Math.max(0, clock.millis() - origin.asOfMs())));
        }
        List<Integer> silent = image.brokers().active().stream()
                .map(BrokerImage::id)
                .filter(id -> offers.stream().noneMatch(offer -> offer.method().node() == id))
                .toList();
        return new LoginReview.Destination(
                offers, silent, agesMs, former, foreign, otherClusters, security.deletedUsers(ofSource));
    }
}
