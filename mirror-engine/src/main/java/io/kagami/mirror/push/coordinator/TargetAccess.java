package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.push.coordinator.TargetTopics.Topic;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclDecision;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/** Compares what both authorizers decide for pushed topics and their groups. It changes nothing. Used on the mirror's loop only. */
final class TargetAccess {
    private final PushPeers peers;
    private final LocalAcls local;
    private final List<String> topics;

    /** The target's ACLs, or empty if it has no authorizer. Null until they are first needed. */
    private CompletableFuture<Optional<SourceAcls>> listing;

    /** This cluster's DENYs for readers. Null until they are first needed. */
    private AclIndex denies;

    TargetAccess(PushPeers peers, List<String> topics) {
        this.peers = peers;
        this.local = peers.mirror().cluster().acls();
        this.topics = topics;
    }

    /** One listing serves the whole command, unless it has failed. */
    private CompletableFuture<Optional<SourceAcls>> listing() {
        if (listing == null || listing.isCompletedExceptionally()) {
            listing = new SourceSecurity(peers.client().cluster())
                    .acls(peers.mirror().config());
        }
        return listing;
    }

    /** Never fails. */
    CompletableFuture<List<Notice>> differences() {
        if (!local.hasAuthorizer()) {
            return CompletableFuture.completedFuture(List.of());
        }
        return listing()
                .thenApply(listed -> listed.map(target -> compare(target, local.snapshot()))
                        .orElse(List.of(StatusCode.TARGET_ALLOWS_MORE.of("differences", "it has no authorizer"))))
                .exceptionally(
                        failure -> List.of(StatusCode.TARGET_ACLS_NOT_LISTED.of("reason", Texts.reason(failure))));
    }

    /** Fails with a {@link Halt} if the push would give the topic's records to a reader that this cluster keeps from them. */
    CompletableFuture<Void> requireProtection(String topic) {
        return exposure(topic)
                .thenAccept(found -> found.ifPresent(cause -> {
                    throw new Halt(cause);
                }));
    }

    /** The refusal of the first such topic. The ACLs of either cluster may have changed since its push began. */
    CompletableFuture<Optional<Notice>> exposure() {
        return peers.flow()
                .each(
                        topics,
                        PushPeers.TOPICS_AT_ONCE,
                        topic -> exposure(topic)
                                .thenApply(found -> found.map(cause -> cause.with(Notice.SUBJECTS, topic))))
                .thenApply(all -> all.stream().flatMap(Optional::stream).findFirst());
    }

    private CompletableFuture<Optional<Notice>> exposure(String topic) {
        if (!local.hasAuthorizer() || !peers.mirror().config().syncs().syncsAcls()) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return peers.flow()
                .retry(PushPeers.RETRY_MS, () -> peers.topics().describe(topic))
                .thenCompose(target -> Stages.map(
                        listing(),
                        listed -> listed.map(acls -> missingDenies(topic, acls)).orElseGet(() -> openTarget(target)),
                        failure -> unknownTarget(target, failure)))
                .thenApply(leak -> leak.map(StatusCode.PUSH_TARGET_OPEN::about));
    }

    private Optional<String> missingDenies(String topic, SourceAcls target) {
        List<Acl> there = target.acls().stream()
                .filter(acl -> acl.type() == AclResource.TOPIC && acl.covers(topic))
                .toList();
        return naming(
                "it lacks ",
                deniesOf(topic).stream()
                        .filter(deny -> AclDecision.allowsDespite(deny, AclOperation.READ, there))
                        .toList());
    }

    /** Without a DENY, a topic that the target already has is no more open than before. */
    private Optional<String> openTarget(Topic target) {
        return target.exists()
                ? naming("it has no authorizer to enforce ", deniesOf(target.name()))
                : Optional.of("it has no authorizer");
    }

    /** A target that denies the listing has an authorizer. */
    private Optional<String> unknownTarget(Topic target, Throwable failure) {
        String cause = "its ACLs cannot be listed (" + Texts.reason(failure) + ")";
        return target.exists() || failure instanceof ClusterAuthorizationException
                ? naming(cause + ", so it may lack ", deniesOf(target.name()))
                : Optional.of(cause);
    }

    private static Optional<String> naming(String cause, List<Acl> denies) {
        return denies.isEmpty() ? Optional.empty() : Optional.of(cause + Texts.named(denies, Acl::toString));
    }

    /** A DENY for writers may be the fence of a failback. A lock only says that the source's ACLs were never synced. */
    private List<Acl> deniesOf(String topic) {
        if (denies == null) {
            Map<Acl, Set<String>> owners = local.snapshot().owners();
            denies = new AclIndex(
                    AclResource.TOPIC,
                    owners.keySet().stream()
                            .filter(acl -> acl.denies() && AclDecision.appliesTo(acl, AclOperation.READ))
                            .filter(acl -> !owners.get(acl).equals(Set.of(AclOwners.LOCK)))
                            .toList());
        }
        return denies.covering(topic).sorted().toList();
    }

    private List<Notice> compare(SourceAcls target, DestinationAcls own) {
        AclScope scope = new AclScope(
                peers.mirror().name(),
                target.clusterId(),
                Set.copyOf(topics),
                peers.mirror().config().syncs().groups()::matches,
                acl -> true);
        DestinationAcls targetAsDestination = new DestinationAcls(
                own.superUsers(),
                false,
                target.acls().stream().collect(Collectors.toMap(acl -> acl, acl -> Set.of(AclOwners.MANUAL))),
                new TreeMap<>(),
                Map.of());
        List<Notice> notices = new ArrayList<>();
        describe(
                        AccessComparison.of(
                                new SourceAcls(null, own.owners().keySet(), List.of(), 0, List.of()),
                                targetAsDestination,
                                scope),
                        "has",
                        "lacks")
                .map(StatusCode.TARGET_ALLOWS_MORE::about)
                .ifPresent(notices::add);
        describe(AccessComparison.of(target, own, scope), "lacks", "has")
                .map(StatusCode.TARGET_ALLOWS_LESS::about)
                .ifPresent(notices::add);
        return notices;
    }

    private static Optional<String> describe(AccessComparison found, String ofAllow, String ofDeny) {
        List<Acl> acls = Stream.of(found.missingDenies(), found.extraAllows(), found.revokedAllows())
                .flatMap(Set::stream)
                .toList();
        return acls.isEmpty()
                ? Optional.empty()
                : Optional.of(Texts.named(acls, acl -> "it " + (acl.denies() ? ofDeny : ofAllow) + " " + acl));
    }
}
