package io.kagami.mirror.sync.acls;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.acls.core.Restriction;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.protocol.Errors;

/**
 * Without an authorizer, every client of this cluster can read the copies, and can act on the source with the mirror's rights. This class finds
 * out whether the source restricts its own clients, and then refuses both. Used on the mirror's loop only.
 */
public final class SourceProtection {
    private static final long TIMEOUT_MS = 3_000;

    /** What a command does on the source. {@code acls.exclude=*} accepts open copies, but not that every client can change the source. */
    enum Use {
        READ,
        WRITE
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final LocalAcls local;

    /** Null until the source has answered. An outage leaves it. */
    private Restriction known;

    SourceProtection(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
        this.local = mirror.cluster().acls();
    }

    private boolean guards(Use use) {
        boolean waived =
                use == Use.READ && mirror.config().syncs().aclsExclude().matchesAll();
        return !local.hasAuthorizer() && mirror.policy().copy().servesClients() && !waived;
    }

    private Use currentUse() {
        return mirror.cluster().hasForwardedTopic(mirror.name()) ? Use.WRITE : Use.READ;
    }

    /** Whether {@link #exposure} needs listings of the source's ACLs. */
    boolean needsListings() {
        return guards(currentUse());
    }

    /** @param listing empty if the source has no authorizer */
    void onListing(Optional<SourceAcls> listing) {
        known = Restriction.of(listing, SourceAccounts.ownMethod(mirror).authenticates());
    }

    void onFailure(Throwable failure) {
        if (failure instanceof ClusterAuthorizationException) {
            known = Restriction.HIDDEN_ACLS;
        }
    }

    /** Says that the running mirror is more open than its source, according to the last listing. */
    Optional<Notice> exposure() {
        return exposure(currentUse(), source);
    }

    private Optional<Notice> exposure(Use use, SourceCluster cluster) {
        boolean exposed = known != null && guards(use) && !known.isMetWithoutAuthorizer(local.requiresLogins());
        return exposed
                ? Optional.of(StatusCode.ACLS_NOT_ENFORCED.of("evidence", known.evidence(cluster.side())))
                : Optional.empty();
    }

    /** Asks the source again. A source that has never answered may be protected, so that is a refusal too. */
    CompletableFuture<Optional<Notice>> refusal(Use use) {
        return refusal(use, source);
    }

    private CompletableFuture<Optional<Notice>> refusal(Use use, SourceCluster cluster) {
        if (!guards(use) || (known != null && !source.isReachable())) {
            return completedFuture(exposure(use, cluster));
        }
        CompletableFuture<Optional<String>> failed = Stages.map(
                new SourceSecurity(cluster).acls(mirror.config()),
                listing -> {
                    onListing(listing);
                    return Optional.empty();
                },
                failure -> {
                    onFailure(failure);
                    return Optional.of(Texts.reason(failure));
                });
        return mirror.flow()
                .within(
                        TIMEOUT_MS,
                        mirror.flow().resume(failed),
                        Optional.of("the " + cluster.side() + " does not respond"))
                .thenApply(reason -> known == null
                        ? reason.map(why -> StatusCode.NOT_CHECKED.of(
                                "reason", "the " + cluster.side() + "'s ACLs cannot be listed: " + why))
                        : exposure(use, cluster));
    }

    /** Fails with {@link Refused} unless a command may change the source. */
    public CompletableFuture<Void> admitWrites() {
        return admit(Use.WRITE);
    }

    /** As {@link #admitWrites}, for a command to which the cluster is the target. */
    public CompletableFuture<Void> admitPush() {
        return admit(Use.WRITE, source.asTarget());
    }

    CompletableFuture<Void> admit(Use use) {
        return admit(use, source);
    }

    private CompletableFuture<Void> admit(Use use, SourceCluster cluster) {
        return refusal(use, cluster)
                .thenAccept(refusal -> refusal.ifPresent(cause -> {
                    throw new Refused(errorOf(cause).code(), explain(cause, use, cluster.side()));
                }));
    }

    /** The error code of a refusal. A command that could not ask the source can be repeated as it is. */
    public static Errors errorOf(Notice refusal) {
        return refusal.is(StatusCode.ACLS_NOT_ENFORCED) ? Errors.POLICY_VIOLATION : Errors.NETWORK_EXCEPTION;
    }

    private String explain(Notice refusal, Use use, String side) {
        String waiver = use == Use.READ
                ? "To accept that every client can read the copies, set the mirror config acls.exclude=* instead."
                : "This command changes the " + side
                        + " with the mirror's rights, so acls.exclude=* does not allow it.";
        if (!refusal.is(StatusCode.ACLS_NOT_ENFORCED)) {
            return refusal.cause()
                    + ". Without an authorizer, this cluster must know that the " + side + " is open to everyone."
                    + " Repeat the command, or set up an authorizer; see docs/operate/security.md.\n" + waiver;
        }
        return refusal.cause() + ". " + local.remedy(known != Restriction.LOGIN) + "\n" + waiver;
    }
}
