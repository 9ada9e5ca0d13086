package io.kagami.mirror.sync.acls;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.core.acls.SourceLogins;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.acls.core.MissingRights;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.security.ClientName;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/** Keeps the last listings of the source's ACLs, SCRAM users and listeners, so that a check can use them in an outage. Used on the mirror's loop only. */
public final class SourceAccounts {
    private static final long TIMEOUT_MS = 10_000;

    private final MirrorContext mirror;
    private final SourceCluster cluster;
    private final SourceProtection protection;
    private final Listing<Optional<SourceAcls>> acls;
    private final Listing<Map<String, List<String>>> users;
    private final Listing<List<LoginMethod>> methods;

    /** Null until the source has refused to list its SCRAM users. */
    private Boolean kafka;

    /** An outage leaves the value. A denial drops it, because it would stay outdated. */
    private static final class Listing<T> {
        private final String name;
        private final String right;
        private final Supplier<CompletableFuture<T>> request;
        private T value;
        private boolean denied;

        Listing(String name, String right, Supplier<CompletableFuture<T>> request) {
            this.name = name;
            this.right = right;
            this.request = request;
        }

        CompletableFuture<T> read() {
            return request.get().whenComplete((listed, failure) -> {
                denied = Causes.of(failure) instanceof ClusterAuthorizationException;
                if (failure == null || denied) {
                    value = listed;
                }
            });
        }

        /** Completes with why the listing was not read, if it was not. */
        CompletableFuture<Optional<Notice>> refresh() {
            return Stages.map(
                    read(),
                    listed -> Optional.empty(),
                    failure -> Optional.of(
                            StatusCode.LOGINS_UNKNOWN.of("what", "the source's " + name, "reason", reason(failure))));
        }

        String reason(Throwable failure) {
            Throwable cause = Causes.of(failure);
            if (cause instanceof ClusterAuthorizationException) {
                return "allow the mirror's principal " + right + " on the cluster";
            }
            return cause instanceof UnsupportedVersionException
                    ? "the source does not offer that request"
                    : Texts.reason(failure);
        }
    }

    SourceAccounts(MirrorContext mirror, SourceCluster cluster) {
        this.mirror = mirror;
        this.cluster = cluster;
        SourceSecurity source = new SourceSecurity(cluster);
        this.protection = new SourceProtection(mirror, cluster.asTarget().asSource());
        this.acls = new Listing<>(
                "ACLs",
                "DESCRIBE",
                () -> source.acls(mirror.config()).whenComplete((listed, failure) -> {
                    if (failure == null) {
                        protection.onListing(listed);
                    } else {
                        protection.onFailure(Causes.of(failure));
                    }
                }));
        this.users = new Listing<>(
                "SCRAM users",
                "DESCRIBE",
                () -> mirror.config().prefix().isEmpty()
                        ? source.credentials().thenApply(this::renamed)
                        // The source's applications do not move to a mirror with a prefix.
                        : completedFuture(Map.of()));
        this.methods = new Listing<>("listeners", "DESCRIBE_CONFIGS", source::loginMethods);
    }

    private Map<String, List<String>> renamed(Map<String, List<String>> mechanismsByUser) {
        Map<String, List<String>> renamed = new TreeMap<>();
        mechanismsByUser.forEach(
                (user, mechanisms) -> mirror.config().syncs().principals().apply("User:" + user).stream()
                        .filter(Acl::isUser)
                        .forEach(principal -> renamed.putIfAbsent(SourceLogins.userOf(principal), mechanisms)));
        return renamed;
    }

    public SourceProtection protection() {
        return protection;
    }

    CompletableFuture<Optional<SourceAcls>> listAcls() {
        return acls.read();
    }

    /** The caller has verified the cluster ID. */
    CompletableFuture<Void> listUsers() {
        return Stages.branch(users.read(), listed -> completedFuture(null), failure -> {
            Throwable cause = Causes.of(failure);
            boolean refused =
                    cause instanceof UnsupportedVersionException || cause instanceof ClusterAuthorizationException;
            CompletableFuture<Void> known = refused && kafka == null
                    ? new SourceSecurity(cluster).isKafka().thenAccept(found -> kafka = found)
                    : completedFuture(null);
            return known.thenCompose(done -> hasNoScram() ? completedFuture(null) : failedFuture(failure));
        });
    }

    Notice usersNotListed(Throwable failure) {
        return StatusCode.CREDENTIALS_UNKNOWN.of("reason", users.reason(failure));
    }

    /** Apache Kafka can have SCRAM users that it does not list. Another implementation has them only if it shows a SCRAM login. */
    private boolean hasNoScram() {
        return Boolean.FALSE.equals(kafka)
                && !ownMethod(mirror).isScram()
                && (methods.value == null || methods.value.stream().noneMatch(LoginMethod::isScram));
    }

    /** For a mirror without an ACL sync, which need not have the right. After a denial, only a check asks again. */
    CompletableFuture<Void> listUsersUnlessDenied() {
        return users.denied
                ? completedFuture(null)
                : cluster.metadata(List.of()).thenCompose(verified -> listUsers());
    }

    /** Credentials are compared at each call, so a user that was just created is no longer named. */
    List<Notice> missingCredentials() {
        List<String> missing = new ArrayList<>();
        if (users.value != null) {
            users.value.forEach((user, mechanisms) -> mechanisms.stream()
                    .filter(mechanism -> !mirror.cluster().acls().hasCredential(user, mechanism))
                    .filter(mechanism -> !isExempt(mirror, cluster, "User:" + user))
                    .forEach(mechanism -> missing.add(Printable.of("User:" + user) + " (" + mechanism + ")")));
        }
        missing.sort(null);
        return missing.isEmpty()
                ? List.of()
                : List.of(StatusCode.MISSING_CREDENTIALS.of("principals", Texts.named(missing, name -> name)));
    }

    /** Tells a failover of a secured mirror that {@link #missingCredentials} cannot name anyone. */
    public Optional<Notice> unknownCredentials() {
        return users.value == null
                        && !hasNoScram()
                        && (mirror.cluster().acls().hasAuthorizer()
                                || ownMethod(mirror).authenticates())
                        && !mirror.config().loginsExclude().includes("")
                ? Optional.of(StatusCode.CREDENTIALS_UNKNOWN.of(
                        "reason", "some may be missing on the destination, so check the mirror's logins"))
                : Optional.empty();
    }

    static LoginMethod ownMethod(MirrorContext mirror) {
        return LoginMethod.ofClient(
                String.join(",", mirror.config().bootstrapServers()),
                mirror.config().security());
    }

    /** Whether the principal is the mirror's own, or need not log in. */
    private static boolean isExempt(MirrorContext mirror, SourceCluster cluster, String principal) {
        return SourceLogins.isExempt(
                principal, ownName(cluster), mirror.config().loginsExclude());
    }

    private static ClientName ownName(SourceCluster cluster) {
        return cluster.client().name().orElse(null);
    }

    /** Reads all listings again. The result names those that have failed or taken too long. */
    public CompletionStage<SourceLogins> read(List<String> topics) {
        List<Notice> outage = List.of(StatusCode.LOGINS_UNKNOWN.of(
                "what", "the source", "reason", "its earlier listings are used, if there are any"));
        List<Listing<?>> listings = List.of(acls, users, methods);
        CompletableFuture<List<Notice>> read = Stages.branch(
                cluster.metadata(List.of()),
                verified -> mirror.flow()
                        .each(listings, 1, listing -> listing.refresh())
                        .thenApply(unread ->
                                unread.stream().flatMap(Optional::stream).toList()),
                failure -> completedFuture(outage));
        return mirror.flow().within(TIMEOUT_MS, read, outage).thenApply(unread -> logins(topics, unread, false));
    }

    /** Uses the earlier listings, because the source may be fenced or dismantled by now. */
    public SourceLogins afterFailover(List<String> topics) {
        return logins(topics, List.of(), true);
    }

    /** The synced ACLs outlast a restart, so they replace a missing listing. Null if there are none either. */
    private Set<Acl> sourceAcls(DestinationAcls destination) {
        if (acls.value != null) {
            return acls.value.map(SourceAcls::acls).orElse(MissingRights.ALLOW_ALL);
        }
        Set<Acl> synced = destination == null ? Set.of() : destination.ownedBy(mirror.name());
        return synced.isEmpty() ? null : synced;
    }

    private Set<String> withUsers(Set<String> grantees) {
        Set<String> principals = new HashSet<>(grantees);
        if (principals.remove(Acl.ANY_USER) && users.value != null) {
            users.value.keySet().forEach(user -> principals.add("User:" + user));
        }
        return principals;
    }

    private SourceLogins logins(List<String> topics, List<Notice> unread, boolean failedOver) {
        LocalAcls local = mirror.cluster().acls();
        DestinationAcls destination = local.hasAuthorizer() ? local.snapshot().seenBy(mirror.name()) : null;
        Set<Acl> source = sourceAcls(destination);
        Set<String> grantees = source == null ? null : SourceLogins.granteesOf(source, topics, false);
        return new SourceLogins(
                grantees,
                acls.value == null || acls.value.isPresent(),
                destination == null
                        ? Set.of(Acl.ANY_USER)
                        : SourceLogins.granteesOf(destination.owners().keySet(), topics, destination.allowIfNoAcl()),
                source == null || destination == null
                        ? Map.of()
                        : MissingRights.of(
                                withUsers(grantees), source, destination, AclSync.scope(mirror, null, topics)),
                destination == null ? Set.of() : destination.superUsers(),
                users.value,
                methods.value,
                ownMethod(mirror),
                ownName(cluster),
                unread,
                failedOver,
                destination == null
                        ? List.of()
                        : unusableTopics(
                                mirror,
                                cluster,
                                destination,
                                Objects.requireNonNullElse(acls.value, Optional.<SourceAcls>empty())
                                        .map(SourceAcls::acls)
                                        .orElse(Set.of()),
                                methods.value,
                                topics),
                source == null || destination == null ? null : denied(source, destination, topics));
    }

    /** The synced ACLs count too, because a corrected map protects nothing before the next sync. */
    private SourceLogins.Denied denied(Set<Acl> source, DestinationAcls destination, List<String> topics) {
        Set<Acl> both = new HashSet<>(source);
        both.addAll(destination.ownedBy(mirror.name()));
        return SourceLogins.Denied.of(both, topics, mirror.config().syncs().principals());
    }

    private static boolean hasNoLogins(List<LoginMethod> methods) {
        return methods != null && !methods.isEmpty() && methods.stream().noneMatch(LoginMethod::authenticates);
    }

    /** If the mirror reads the source without a login, so may the applications. They then need no ACL if such clients are super users. */
    private static boolean admitsAnonymous(MirrorContext mirror, DestinationAcls destination) {
        return !ownMethod(mirror).authenticates()
                && destination.superUsers().contains(KafkaPrincipal.ANONYMOUS.toString());
    }

    /**
     * An application that logs in is no super user, whatever the others are.
     *
     * @param methods those of the source's listeners; null or empty if they are unknown
     */
    static List<MirrorFinding> unusableTopics(
            MirrorContext mirror,
            SourceCluster cluster,
            DestinationAcls destination,
            Set<Acl> source,
            List<LoginMethod> methods,
            Collection<String> topics) {
        return admitsAnonymous(mirror, destination)
                        && (hasNoLogins(methods) || !mirror.cluster().acls().offersLogins())
                ? List.of()
                : UnusableTopics.find(destination, source, topics, principal -> isExempt(mirror, cluster, principal));
    }
}
