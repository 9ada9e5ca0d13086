package io.kagami.mirror.sync.acls;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.mirror.sync.timer.SyncTimer;
import io.kagami.mirror.sync.timer.SyncTimer.Outcome;
import io.kagami.protocol.MirrorMessages.MirrorSync;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.SyncNotes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/**
 * Copies the source's ACLs, and reports what clients would miss after a failover. It runs only while the mirror has a topic that is not stopped,
 * so dismantling the source after a migration changes nothing. Used on the mirror's loop only.
 */
public final class AclSync implements AclGate {
    private final MirrorContext mirror;
    private final SourceSecurity source;
    private final SourceAccounts accounts;
    private final LocalAcls local;
    private final SyncTimer timer;
    /** The topics whose start waits for the next round. */
    private final Set<String> starting = new HashSet<>();

    private AccessReport access = AccessReport.NONE;
    private boolean closed;
    /** Of the last listing that was stored; null before the first, and if either side has no authorizer. */
    private SourceAcls sourceAcls;

    /** Whether the last listing showed that only the destination has an authorizer. */
    private boolean sourceAllowsAll;

    private List<Acl> stale = List.of();
    private List<Acl> withheld = List.of();
    private List<String> locked = List.of();

    public AclSync(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = new SourceSecurity(source);
        this.accounts = new SourceAccounts(mirror, source);
        this.local = mirror.cluster().acls();
        this.timer =
                new SyncTimer(mirror, MirrorMeters.ACLS, () -> mirror.options().refreshIntervalMs(), this::round);
        if (mirror.isFrozen()) {
            locked = lockedTopics();
        }
    }

    public SourceAccounts accounts() {
        return accounts;
    }

    public SyncTimer timer() {
        return timer;
    }

    /** The last sync of a drain. Without an authorizer there is nothing to wait for. */
    public CompletableFuture<Void> now() {
        return local.hasAuthorizer() ? timer.now() : completedFuture(null);
    }

    @Override
    public CompletableFuture<Boolean> afterRound(Collection<String> topics) {
        if (!local.hasAuthorizer() || !isEnabled()) {
            return completedFuture(true);
        }
        starting.addAll(topics);
        return timer.now().thenApply(done -> problem().isEmpty());
    }

    @Override
    public CompletableFuture<Optional<Notice>> refusal() {
        return accounts.protection().refusal(SourceProtection.Use.READ);
    }

    @Override
    public CompletableFuture<Void> admit() {
        return accounts.protection().admit(SourceProtection.Use.READ);
    }

    static AclScope scope(MirrorContext mirror, String sourceClusterId, Collection<String> topics) {
        MirrorConfig.Syncs config = mirror.config().syncs();
        return new AclScope(
                mirror.name(),
                sourceClusterId,
                Set.copyOf(topics),
                config.groups()::matches,
                acl -> config.aclsInclude().matches(acl)
                        && !config.aclsExclude().matches(acl));
    }

    private boolean isEnabled() {
        return mirror.config().syncs().syncsAcls();
    }

    /** The topics that a round covers; none if the sync has ended. */
    private List<String> covered(Set<String> started) {
        return closed || !isEnabled() ? List.of() : mirroredWith(mirror, started);
    }

    /** The topics that the mirror copies once these have started. */
    static List<String> mirroredWith(MirrorContext mirror, Collection<String> started) {
        return Stream.concat(
                        mirror.cluster().topicsOf(mirror.name()).stream()
                                .filter(topic -> topic.role().isMirrored())
                                .map(LocalTopic::name),
                        started.stream())
                .toList();
    }

    private static Outcome notApplicable(String reason) {
        return new Outcome(SyncTimer.NOT_APPLICABLE, null, List.of(StatusCode.SYNC_NOTE.of("reason", reason)));
    }

    private CompletableFuture<Outcome> round() {
        Set<String> started = Set.copyOf(starting);
        starting.clear();
        return sync(started).thenApply(outcome -> {
            locked = lockedTopics();
            return outcome;
        });
    }

    private CompletableFuture<Outcome> sync(Set<String> started) {
        if (covered(started).isEmpty()) {
            return closed || mirroredWith(mirror, started).isEmpty()
                    ? inactive()
                    : watchProtection().thenCompose(listed -> inactive()).thenCompose(this::listCredentials);
        }
        Predicate<Acl> older = local.existing();
        return Stages.branch(
                accounts.listAcls(),
                listing -> apply(listing, older, covered(started)).thenCompose(this::listCredentials),
                failure -> completedFuture(listingFailed(failure)));
    }

    /** A mirror that syncs no ACLs, as one with a prefix, can still be more open than its source. A failure leaves what is known. */
    private CompletableFuture<Void> watchProtection() {
        return accounts.protection().needsListings()
                ? Stages.accept(accounts.listAcls(), listing -> {}, failure -> {})
                : completedFuture(null);
    }

    private List<String> lockedTopics() {
        return local.hasAuthorizer() ? lockedAmong(mirror.topicNames()) : List.of();
    }

    private List<String> lockedAmong(Collection<String> topics) {
        return topics.stream().filter(local::isLocked).distinct().sorted().toList();
    }

    /** Whoever turns the sync off takes over the ACLs, so the locks end. A failover leaves them. */
    private CompletableFuture<Outcome> inactive() {
        return isEnabled() || closed
                ? completedFuture(notApplicable("no topic is being mirrored"))
                : unlock(
                        mirror.topicNames(),
                        notApplicable("acls.include and acls.exclude select no ACL, or the mirror has topics.prefix"));
    }

    private CompletableFuture<Outcome> unlock(Collection<String> topics, Outcome outcome) {
        List<Acl> locks = local.hasAuthorizer()
                ? lockedAmong(topics).stream().map(AclOwners::lockOf).toList()
                : List.of();
        return Stages.map(store(AclPlan.unlock(locks)), stored -> outcome, AclSync::notStored);
    }

    private Outcome listingFailed(Throwable failure) {
        boolean denied = failure instanceof ClusterAuthorizationException;
        if (local.hasAuthorizer()) {
            return Outcome.of(
                    "the source's ACLs cannot be listed, so the destination keeps its current ones: "
                            + (denied
                                    ? "allow the mirror's principal DESCRIBE on the cluster, or set acls.exclude=*"
                                    : Texts.reason(failure)),
                    List.of());
        }
        return notApplicable("the destination has no authorizer");
    }

    private CompletableFuture<Outcome> apply(Optional<SourceAcls> listing, Predicate<Acl> older, List<String> topics) {
        if (topics.isEmpty()) {
            return inactive();
        } else if (listing.isEmpty()) {
            sourceAcls = null;
            sourceAllowsAll = local.hasAuthorizer();
            access = AccessReport.NONE;
            return unlock(topics, notApplicable("the source has no authorizer"));
        } else if (!local.hasAuthorizer()) {
            return completedFuture(notApplicable("the destination has no authorizer"));
        }
        return follow(listing.get(), older, scope(mirror, listing.get().clusterId(), topics));
    }

    /** The topics are looked up after the listing, so one that was deleted before its ACLs is found missing. */
    private CompletableFuture<Outcome> follow(SourceAcls listed, Predicate<Acl> older, AclScope scope) {
        DestinationAcls destination = local.snapshot();
        Function<Set<String>, AclPlan> planner =
                vanished -> AclPlan.of(listed, destination, scope, new AclPlan.Evidence(older, vanished));
        AclPlan plan = planner.apply(Set.of());
        List<LocalTopic> opened = plan.opened().stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .toList();
        if (plan.changes().isEmpty()) {
            return completedFuture(finish(plan, listed, destination, scope));
        }
        return opened.isEmpty()
                ? store(plan, listed, scope)
                : Stages.branch(
                        source.vanished(opened),
                        vanished -> store(planner.apply(vanished), listed, scope),
                        failure -> completedFuture(listingFailed(failure)));
    }

    private CompletableFuture<Outcome> store(AclPlan plan, SourceAcls listed, AclScope scope) {
        return Stages.map(
                store(plan.changes()), stored -> finish(plan, listed, local.snapshot(), scope), AclSync::notStored);
    }

    /** @param destination has the plan's changes */
    private Outcome finish(AclPlan plan, SourceAcls listed, DestinationAcls destination, AclScope scope) {
        sourceAcls = listed;
        sourceAllowsAll = false;
        stale = plan.stale();
        withheld = plan.withheld();
        access = compare(destination, scope);
        int synced = destination.ownedBy(mirror.name()).size();
        return Outcome.of(null, List.of(StatusCode.SYNC_NOTE.of("reason", "synced ACLs: " + synced)));
    }

    /** It ends at the first failure, because their order matters. */
    private CompletableFuture<Void> store(List<AclPlan.Change> changes) {
        return changes.isEmpty()
                ? completedFuture(null)
                : mirror.flow()
                        .on(local.alter(mirror.name(), changes.get(0)))
                        .thenCompose(stored -> store(changes.subList(1, changes.size())));
    }

    private static Outcome notStored(Throwable failure) {
        return Outcome.of("the ACLs cannot be stored: " + Texts.reason(failure), List.of());
    }

    private AccessReport compare(DestinationAcls destination, AclScope scope) {
        return AccessReport.of(
                sourceAcls, stale, withheld, AccessComparison.of(sourceAcls, destination.seenBy(mirror.name()), scope));
    }

    private CompletableFuture<Outcome> listCredentials(Outcome outcome) {
        return Stages.map(
                isEnabled() ? accounts.listUsers() : accounts.listUsersUnlessDenied(), listed -> outcome, failure -> {
                    List<Notice> notes = new ArrayList<>(outcome.notes());
                    notes.add(accounts.usersNotListed(failure));
                    return new Outcome(outcome.state(), outcome.error(), notes);
                });
    }

    /** Why the last round failed. */
    public Optional<String> problem() {
        return Optional.ofNullable(timer.last().error());
    }

    public List<Notice> differences() {
        return Stream.of(lockDifferences(locked), lastReport().differences(), credentialDifferences())
                .flatMap(List::stream)
                .toList();
    }

    private AccessReport lastReport() {
        return accounts.protection()
                .exposure()
                .map(exposure -> new AccessReport(List.of(exposure), List.of()))
                .orElse(isEnabled() ? access : AccessReport.NONE);
    }

    private static List<Notice> lockDifferences(Collection<String> locked) {
        return locked.isEmpty()
                ? List.of()
                : List.of(StatusCode.TOPICS_LOCKED.of("topics", Texts.named(locked, name -> name)));
    }

    /** Compares the current ACLs for these topics with the last listing. Topics that have failed over no longer follow the source. */
    public AccessReport verify(Collection<String> selected) {
        List<Notice> differences = new ArrayList<>(lockDifferences(
                locked.stream().filter(Set.copyOf(selected)::contains).toList()));
        AccessReport report = lastReport();
        Set<String> topics = new HashSet<>(covered(Set.of()));
        topics.retainAll(new HashSet<>(selected));
        if ((sourceAcls != null || sourceAllowsAll) && !topics.isEmpty()) {
            DestinationAcls destination = local.snapshot();
            AclScope scope = scope(mirror, sourceAllowsAll ? "" : sourceAcls.clusterId(), topics);
            report = sourceAllowsAll ? report : compare(destination, scope);
            Set<Acl> synced = destination.ownedBy(mirror.name());
            List<Acl> denies = destination.owners().keySet().stream()
                    .filter(acl -> acl.denies() && !synced.contains(acl))
                    .filter(acl -> sourceAllowsAll || !sourceAcls.acls().contains(acl))
                    .filter(acl -> !destination.owners().get(acl).contains(AclOwners.LOCK))
                    .filter(acl -> acl.type() != AclResource.CLUSTER && scope.touches(acl))
                    .sorted()
                    .toList();
            AccessReport.add(differences, StatusCode.EXTRA_DENIES, denies, Acl::toString);
        }
        differences.addAll(report.differences());
        return new AccessReport(differences, report.warnings());
    }

    public List<Notice> credentialDifferences() {
        return accounts.missingCredentials();
    }

    public MirrorSync report() {
        if (problem().isPresent() || mirror.isFrozen()) {
            locked = lockedTopics();
        }
        return timer.report(
                new SyncNotes(timer.last().notes(), differences(), lastReport().warnings()));
    }

    public void close() {
        closed = true;
        timer.close();
    }
}
