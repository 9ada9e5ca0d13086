package io.kagami.mirror.sync.acls;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.AclPlan;
import io.kagami.mirror.core.acls.AclScope;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.mirror.core.acls.SourceAcls;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.acls.core.AccessComparison;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ClusterAuthorizationException;

/** The part of a plan that is about ACLs: what the destination would allow after the start, beyond the source. It changes nothing. */
public record AclPreview(MirrorContext mirror, SourceCluster source, Collection<String> topics) {
    public CompletableFuture<List<MirrorFinding>> run() {
        if (!mirror.cluster().acls().hasAuthorizer()) {
            return new SourceProtection(mirror, source)
                    .refusal(SourceProtection.Use.READ)
                    .thenApply(refusal -> refusal.stream()
                            .map(cause -> FindingKind.ACLS.of(
                                    cause.is(StatusCode.ACLS_NOT_ENFORCED) ? Severity.ERROR : Severity.UNKNOWN, cause))
                            .toList());
        } else if (!mirror.config().syncs().syncsAcls()) {
            return completedFuture(List.of());
        }
        SourceSecurity security = new SourceSecurity(source);
        // Without the right to list them, the source is taken to have logins.
        return Stages.map(security.loginMethods(), methods -> methods, unlisted -> List.<LoginMethod>of())
                .thenCompose(methods -> Stages.map(
                        security.acls(mirror.config()), listing -> findings(listing, methods), this::listingFailed));
    }

    private List<MirrorFinding> findings(Optional<SourceAcls> listing, List<LoginMethod> methods) {
        DestinationAcls destination = mirror.cluster().acls().snapshot().withSource(mirror.name(), source.pinned());
        List<MirrorFinding> findings = new ArrayList<>();
        if (listing.isPresent()) {
            SourceAcls listed = listing.get();
            AclScope scope = AclSync.scope(mirror, listed.clusterId(), AclSync.mirroredWith(mirror, topics));
            AclPlan plan = AclPlan.of(listed, destination, scope, AclPlan.Evidence.CURRENT);
            destination = destination.after(plan.changes());
            findings.addAll(warnings(AccessReport.of(
                    listed,
                    plan.stale(),
                    plan.withheld(),
                    AccessComparison.of(listed, destination.seenBy(mirror.name()), scope))));
        }
        if (!mirror.config().loginsExclude().includes("")) {
            SourceAccounts.unusableTopics(mirror, source, destination.seenBy(mirror.name()), Set.of(), methods, topics)
                    .forEach(found -> findings.add(FindingKind.LOGINS.of(Severity.WARNING, found.notice())));
        }
        return findings;
    }

    private List<MirrorFinding> listingFailed(Throwable failure) {
        boolean denied = failure instanceof ClusterAuthorizationException;
        Notice notice = denied
                ? StatusCode.ACLS_WOULD_NOT_SYNC.of()
                : StatusCode.NOT_CHECKED.of("reason", "the source's ACLs cannot be listed: " + Texts.reason(failure));
        return List.of(FindingKind.MISSING_ACL.of(denied ? Severity.WARNING : Severity.UNKNOWN, notice));
    }

    private static List<MirrorFinding> warnings(AccessReport report) {
        return Stream.concat(report.differences().stream(), report.warnings().stream())
                .map(notice -> FindingKind.ACLS.of(Severity.WARNING, notice))
                .toList();
    }
}
