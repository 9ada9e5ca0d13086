package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorMeters;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.AclPlan;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclMessages;
import io.kagami.protocol.acl.AclResource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Copies the source's ACLs, and reports what clients would miss after a failover. It runs only while the mirror has a topic that is not stopped,
 * so dismantling the source after a migration changes nothing. Used on the mirror's loop only.
 */
final class AclSync {
    private static final String NO_AUTHORIZER =
            ", but the destination has no authorizer, so every client has full access to it; set authorizer.class.name";

    private final MirrorContext mirror;
    private final SourceSecurity source;
    private final LocalAcls local;
    private final SyncTimer timer;
    private List<String> aclDifferences = List.of();
    private List<SourceSecurity.Credential> sourceCredentials = List.of();
    private boolean closed;

    /** Of the last listing; null before the first. */
    private Set<Acl> sourceAcls;

    AclSync(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = new SourceSecurity(source);
        this.local = mirror.cluster().acls();
        this.timer =
                new SyncTimer(mirror, MirrorMeters.ACLS, () -> mirror.options().refreshIntervalMs(), this::round);
    }

    SyncTimer timer() {
        return timer;
    }

    /** The last sync of a drain. Without an authorizer there is nothing to wait for. */
    void now(Runnable then) {
        if (local.hasAuthorizer()) {
            timer.now(then);
        } else {
            then.run();
        }
    }

    private boolean isEnabled() {
        return mirror.config().syncs().syncsAcls();
    }

    private boolean isActive() {
        return !closed
                && isEnabled()
                && mirror.cluster().topicsOf(mirror.name()).stream()
                        .anyMatch(topic -> topic.desired() != Desired.STOPPED);
    }

    private SyncTimer.Outcome inactive() {
        return notApplicable(
                isEnabled() ? "no topic is being mirrored" : "acls.include and acls.exclude select no ACL");
    }

    private static SyncTimer.Outcome notApplicable(String reason) {
        return new SyncTimer.Outcome(SyncTimer.NOT_APPLICABLE, null, List.of(reason));
    }

    private void round(SyncTimer.Done done) {
        if (!isActive()) {
            done.with(inactive());
            return;
        }
        source.acls(
                listing -> apply(listing, outcome -> listCredentials(outcome, done)),
                failure -> done.with(listingFailed(failure)));
    }

    private SyncTimer.Outcome listingFailed(Throwable failure) {
        boolean denied = failure instanceof ClusterAuthorizationException;
        if (local.hasAuthorizer()) {
            return SyncTimer.Outcome.of(
                    "the source's ACLs cannot be listed, so the destination keeps its current ones: "
                            + (denied
                                    ? "allow the mirror's principal DESCRIBE on the cluster, or set acls.exclude=*"
                                    : Texts.reason(failure)),
                    List.of());
        }
        if (denied) {
            aclDifferences = List.of("the source enforces ACLs" + NO_AUTHORIZER);
        }
        return notApplicable("the destination has no authorizer");
    }

    private void apply(Optional<AclMessages.Listing> listing, SyncTimer.Done done) {
        sourceAcls = listing.map(AclMessages.Listing::acls).orElse(Set.of());
        if (!isActive()) {
            done.with(inactive());
        } else if (listing.isEmpty()) {
            aclDifferences = List.of();
            done.with(notApplicable("the source has no authorizer"));
        } else if (!local.hasAuthorizer()) {
            aclDifferences =
                    listing.get().acls().isEmpty() ? List.of() : List.of("the source has ACLs" + NO_AUTHORIZER);
            done.with(notApplicable("the destination has no authorizer"));
        } else {
            AclPlan plan = plan(listing.get().acls());
            aclDifferences = describe(plan, listing.get().unknown());
            mirror.onLoop(
                    local.alter(mirror.name(), plan.add(), plan.remove()),
                    stored -> done.with(SyncTimer.Outcome.of(
                            null,
                            List.of("synced ACLs: "
                                    + local.ownedBy(mirror.name()).size()))),
                    failure -> done.with(
                            SyncTimer.Outcome.of("the ACLs cannot be stored: " + Texts.reason(failure), List.of())));
        }
    }

    private AclPlan plan(Set<Acl> listed) {
        MirrorConfig.Syncs config = mirror.config().syncs();
        return AclPlan.of(
                syncable(listed),
                syncable(local.ownedBy(mirror.name())),
                acl -> config.aclsInclude().matches(acl)
                        && !config.aclsExclude().matches(acl),
                this::isWritable);
    }

    /** A topic that has failed over, from any mirror, or that was created on the destination, is no longer the source's to control. */
    private boolean isWritable(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.mirror() == null || topic.desired() == Desired.STOPPED)
                .isPresent();
    }

    private Set<Acl> syncable(Set<Acl> acls) {
        return acls.stream()
                .filter(acl -> acl.type() != AclResource.CLUSTER_MIRROR && !local.isSuperUser(acl.principal()))
                .collect(Collectors.toSet());
    }

    private static List<String> describe(AclPlan plan, int unknown) {
        List<String> differences = new ArrayList<>();
        if (unknown > 0) {
            differences.add(
                    "ACLs skipped for an unknown resource type, pattern type, operation or permission: " + unknown);
        }
        if (!plan.excludedDenies().isEmpty()) {
            differences.add("the ACL filters leave out DENYs that overlap synced ALLOWs: "
                    + Texts.named(plan.excludedDenies(), Acl::toString));
        }
        if (!plan.stale().isEmpty()) {
            differences.add("ACLs deleted on the source are kept, because of the ACL filters or a writable topic:  "
                    + Texts.named(plan.stale(), Acl::toString));
        }
        return List.copyOf(differences);
    }

    private void listCredentials(SyncTimer.Outcome outcome, SyncTimer.Done done) {
        source.credentials(
                listed -> {
                    sourceCredentials = listed;
                    done.with(outcome);
                },
                failure -> {
                    List<String> notes = new ArrayList<>(outcome.notes());
                    notes.add("the source's SCRAM users cannot be listed: " + Texts.reason(failure));
                    done.with(new SyncTimer.Outcome(outcome.state(), outcome.error(), notes));
                });
    }

    /** Why the last round failed. */
    Optional<String> problem() {
        return Optional.ofNullable(timer.report().errorMessage());
    }

    List<String> differences() {
        return Stream.concat(aclDifferences().stream(), credentialDifferences().stream())
                .toList();
    }

    /** Names the DENYs or the ALLOWs that only the destination has, on these topics or on any group or transactional id. */
    List<String> destinationOnly(Collection<String> topics, boolean denies) {
        if (!isEnabled() || sourceAcls == null) {
            return List.of();
        }
        Set<Acl> synced = local.ownedBy(mirror.name());
        List<Acl> own = local.all().stream()
                .filter(acl -> acl.denies() == denies && !sourceAcls.contains(acl) && !synced.contains(acl))
                .filter(acl -> acl.type() == AclResource.TOPIC
                        ? topics.stream().anyMatch(acl::covers)
                        : acl.type() == AclResource.GROUP || acl.type() == AclResource.TRANSACTIONAL_ID)
                .sorted()
                .toList();
        return own.isEmpty() ? List.of() : List.of("only the destination has " + Texts.named(own, Acl::toString));
    }

    List<String> aclDifferences() {
        return isEnabled() ? aclDifferences : List.of();
    }

    /** Credentials are compared at each call, so a user that was just created is no longer named. */
    List<String> credentialDifferences() {
        if (!isEnabled()) {
            return List.of();
        }
        List<String> differences = new ArrayList<>();
        List<String> missing = sourceCredentials.stream()
                .filter(each -> !local.hasCredential(each.user(), each.mechanism()))
                .map(each -> "User:" + Printable.of(each.user()) + " (" + each.mechanism() + ")")
                .sorted()
                .toList();
        if (!missing.isEmpty()) {
            differences.add(
                    "SCRAM credentials exist on the source only and cannot be mirrored; create them with kafka-configs: "
                            + Texts.named(missing, name -> name));
        }
        return differences;
    }

    MirrorSync report() {
        MirrorSync round = timer.report();
        return new MirrorSync(
                round.name(),
                round.state(),
                round.errorMessage(),
                round.lastSuccessAgoMs(),
                Stream.concat(round.notes().stream(), differences().stream().map(text -> "differs: " + text))
                        .toList());
    }

    void close() {
        closed = true;
        timer.close();
    }
}
