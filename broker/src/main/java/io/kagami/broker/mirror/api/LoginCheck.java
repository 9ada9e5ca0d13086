package io.kagami.broker.mirror.api;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BrokerImage;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.metadata.core.UserImports;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.security.auth.LoginOffers;
import io.kagami.broker.security.core.LoginOffer;
import io.kagami.broker.security.core.LoginReview;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.peer.Coordinators;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.StatusCode;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.utils.Utils;

/** Collects the inputs of a {@link LoginReview} from a mirror's coordinator and all active brokers. Thread-safe; nothing blocks. */
public record LoginCheck(Cluster cluster, NodeCalls calls, Coordinators coordinators, InstantSource clock) {
    private static final long TIMEOUT_MS = 3_000;

    /** Adds the logins to the result of a check, on the executor. Both run at once, so that a hung source is waited for only once. */
    public CompletionStage<CheckClusterMirrorResponse> addTo(
            CompletionStage<CheckClusterMirrorResponse> check, String mirror, TopicRequest topics, Executor executor) {
        ClusterImage image = cluster.image();
        MirrorSpec spec = image.mirrors().get(mirror);
        if (spec == null || !image.brokers().supports(Feature.LOGIN_CHECK)) {
            return check;
        }
        CompletionStage<Optional<LoginReview>> review = coordinators
                .atCoordinator(mirror, coordinator -> coordinator.logins(topics))
                .thenCombineAsync(
                        Tasks.all(image.brokers().active().stream()
                                .map(broker -> offers(broker.registration()))
                                .toList()),
                        (source, offers) -> source.map(known -> new LoginReview(
                                known,
                                destination(image, spec, offers),
                                MirrorConfig.stored(spec.configs()).loginsExclude())),
                        executor);
        return check.thenCombineAsync(
                review,
                (checked, found) -> found.map(logins -> merge(checked, logins)).orElse(checked),
                executor);
    }

    /** The review replaces the sync's warning about missing users. */
    private static CheckClusterMirrorResponse merge(CheckClusterMirrorResponse checked, LoginReview review) {
        List<MirrorFinding> others = checked.findings().stream()
                .filter(finding -> finding.notice() == null || !finding.notice().is(StatusCode.MISSING_CREDENTIALS))
                .toList();
        return checked.with(null, others).withLogins(review.report(), review.findings());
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

    private LoginReview.Destination destination(ClusterImage image, MirrorSpec spec, List<List<LoginOffer>> responses) {
        List<LoginOffer> offers = responses.stream().flatMap(List::stream).toList();
        SecurityState security = image.security();
        Map<String, Long> agesMs = new HashMap<>();
        Set<String> former = new HashSet<>();
        Set<String> foreign = new HashSet<>();
        boolean onlySource = security.imports().activeSources().size() == 1
                && image.mirrors().values().stream()
                        .allMatch(other -> Objects.equals(other.sourceClusterId(), spec.sourceClusterId()));
        security.imports().origins().forEach((user, origin) -> {
            if (origin.standing() != UserImports.Standing.LOCAL) {
                (LoginReview.isImportOf(origin.source(), spec.sourceClusterId(), onlySource) ? former : foreign)
                        .add(user);
            }
        });
        for (String user : former) {
            security.origin(user).ifPresent(origin -> agesMs.put(user, Math.max(0, clock.millis() - origin.asOfMs())));
        }
        List<Integer> silent = image.brokers().active().stream()
                .map(BrokerImage::id)
                .filter(id -> offers.stream().noneMatch(offer -> offer.method().node() == id))
                .toList();
        return new LoginReview.Destination(offers, silent, agesMs, former, foreign);
    }
}
