package io.kagami.broker.security.audit;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.AclTable;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasChanged;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.broker.metadata.core.SecurityState;
import io.kagami.broker.security.core.AclBatches;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.security.ScramCredentials;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** Commits changes of ACLs, credentials and quotas to the metadata log, and audits those that took effect. */
public final class SecurityWriter {
    private final Cluster cluster;
    private final AuditLog audit;

    public SecurityWriter(Cluster cluster, AuditLog audit) {
        this.cluster = cluster;
        this.audit = audit;
    }

    public ClusterImage image() {
        return cluster.image();
    }

    public SecurityState state() {
        return cluster.image().security();
    }

    /** A large change takes several records. Each waits for the one before it, so a failure cannot skip a DENY. */
    public CompletionStage<Void> alterAcls(AuditLog.Actor actor, AclsChanged change) {
        CompletionStage<Void> done = CompletableFuture.completedFuture(null);
        for (AclsChanged batch : AclBatches.split(change)) {
            done = done.thenCompose(previous -> cluster.alterSecurity(batch))
                    .thenCompose(before -> auditAcls(actor, batch, before.acls()));
        }
        return done;
    }

    private CompletionStage<Void> auditAcls(AuditLog.Actor actor, AclsChanged change, AclTable before) {
        boolean manual = change.owner().equals(AclTable.MANUAL);
        Stream<Acl> created = change.added().stream()
                .filter(acl -> manual
                        ? !before.owners(acl).contains(AclTable.MANUAL)
                        : before.owners(acl).isEmpty());
        Stream<Acl> deleted = change.removed().stream()
                .filter(acl -> manual
                        ? !before.owners(acl).isEmpty()
                        : before.owners(acl).equals(Set.of(change.owner())));
        return audit.recordAll("acl.created", actor, details(created))
                .runAfterBoth(audit.recordAll("acl.deleted", actor, details(deleted)), () -> {});
    }

    private static List<Map<String, Map<String, String>>> details(Stream<Acl> acls) {
        return acls.map(acl -> Map.of("acl", acl.fields())).toList();
    }

    public CompletionStage<Void> importUsers(AuditLog.Actor actor, UsersImported part) {
        return cluster.alterSecurity(part).thenCompose(before -> {
            List<Map<String, String>> set = new ArrayList<>();
            List<Map<String, String>> deleted = new ArrayList<>();
            for (UsersImported.User user : part.users()) {
                user.changes()
                        .forEach((mechanism, credential) -> (credential == null ? deleted : set)
                                .add(Map.of(
                                        "user",
                                        user.name(),
                                        "mechanism",
                                        mechanism,
                                        "source",
                                        part.source().name())));
            }
            return audit.recordAll("credential.set", actor, set)
                    .runAfterBoth(audit.recordAll("credential.deleted", actor, deleted), () -> {});
        });
    }

    /** A null credential deletes the user's credential for the mechanism. */
    public CompletionStage<Void> alterCredential(
            AuditLog.Actor actor, String user, String mechanism, String credential) {
        return cluster.alterSecurity(new CredentialsChanged(
                        user, Collections.singletonMap(mechanism, credential), ScramCredentials.randomSeed()))
                .thenCompose(before -> audit.record(
                        credential == null ? "credential.deleted" : "credential.set",
                        actor,
                        Map.of("user", user, "mechanism", mechanism)));
    }

    public CompletionStage<Void> alterQuotas(AuditLog.Actor actor, QuotasChanged change) {
        return cluster.alterSecurity(change)
                .thenCompose(before -> audit.record("quota.altered", actor, quotaDetails(change)));
    }

    public CompletionStage<Void> syncQuotas(AuditLog.Actor actor, QuotasSynced synced) {
        return cluster.alterSecurity(synced)
                .thenCompose(before -> audit.recordAll(
                        "quota.altered",
                        actor,
                        synced.quotas().stream()
                                .map(SecurityWriter::quotaDetails)
                                .toList()));
    }

    private static Map<String, Object> quotaDetails(QuotasChanged change) {
        Map<String, Object> details = new HashMap<>();
        details.put("user", change.entity().user());
        details.put("clientId", change.entity().clientId());
        details.put("ip", change.entity().ip());
        details.put("quotas", change.changes());
        return details;
    }
}
