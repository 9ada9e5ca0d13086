package io.kagami.broker.mirror;

import io.kagami.broker.audit.AuditLog;
import io.kagami.broker.audit.SecurityWriter;
import io.kagami.broker.core.cluster.ClusterRecord.AclsChanged;
import io.kagami.broker.core.security.Authorizer;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.protocol.acl.Acl;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** Gives the mirror engine access to the ACLs in the metadata log. */
public record MirrorAclsPort(SecurityWriter security, Optional<Authorizer> authorizer) implements LocalAcls {
    @Override
    public boolean hasAuthorizer() {
        return authorizer.isPresent();
    }

    @Override
    public boolean isSuperUser(String principal) {
        return authorizer.isPresent() && authorizer.get().superUsers().contains(principal);
    }

    @Override
    public Set<Acl> all() {
        return security.state().acls().stream().collect(Collectors.toSet());
    }

    @Override
    public Set<Acl> ownedBy(String mirror) {
        return security.state().acls().ownedBy(mirror);
    }

    @Override
    public CompletionStage<Void> alter(String mirror, List<Acl> added, List<Acl> removed) {
        return security.alterAcls(AuditLog.Actor.local("Mirror:" + mirror), new AclsChanged(mirror, added, removed));
    }

    @Override
    public boolean hasCredential(String user, String mechanism) {
        return security.state().credentials().getOrDefault(user, Map.of()).containsKey(mechanism);
    }
}
