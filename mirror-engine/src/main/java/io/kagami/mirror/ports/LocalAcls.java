package io.kagami.mirror.ports;

import io.kagami.protocol.acl.Acl;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** The destination's ACLs and SCRAM users. Safe to call from any thread. */
public interface LocalAcls {
    boolean hasAuthorizer();

    boolean isSuperUser(String principal);

    Set<Acl> all();

    /** The ACLs that this mirror has synced and that still exist. */
    Set<Acl> ownedBy(String mirror);

    /**
     * Adds and removes the mirror as an owner. An ACL stays while a client or another mirror owns it too.
     * No DENY takes effect later, or ends earlier, than the ALLOWs of the same call.
     */
    CompletionStage<Void> alter(String mirror, List<Acl> added, List<Acl> removed);

    boolean hasCredential(String user, String mechanism);
}
