package io.kagami.mirror.ports;

import io.kagami.mirror.core.acl.AclPlan;
import io.kagami.mirror.core.acl.DestinationAcls;
import java.util.concurrent.CompletionStage;

/** The destination's ACLs and SCRAM users. Safe to call from any thread. */
public interface LocalAcls {
    boolean hasAuthorizer();

    /** Copies all ACLs and topics. It requires an authorizer. */
    DestinationAcls snapshot();

    /**
     * Adds and removes an owner of ACLs. No DENY takes effect later, or ends earlier, than the ALLOWs of the same call.
     *
     * @param mirror the one whose sync makes the change
     */
    CompletionStage<Void> alter(String mirror, AclPlan.Change change);

    boolean hasCredential(String user, String mechanism);
}
