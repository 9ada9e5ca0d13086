package io.kagami.mirror.runtime;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.ports.LocalAcls;
import io.kagami.protocol.acl.Acl;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/** The ACLs of a simulated destination. */
final class SimAcls implements LocalAcls {
    final Set<Acl> synced = new TreeSet<>();
    boolean authorizer = true;

    @Override
    public boolean hasAuthorizer() {
        return authorizer;
    }

    @Override
    public boolean isSuperUser(String principal) {
        return principal.equals("User:root");
    }

    @Override
    public Set<Acl> all() {
        return Set.copyOf(synced);
    }

    @Override
    public Set<Acl> ownedBy(String mirror) {
        return Set.copyOf(synced);
    }

    @Override
    public CompletionStage<Void> alter(String mirror, List<Acl> added, List<Acl> removed) {
        synced.addAll(added);
        removed.forEach(synced::remove);
        return completedFuture(null);
    }

    @Override
    public boolean hasCredential(String user, String mechanism) {
        return false;
    }
}
