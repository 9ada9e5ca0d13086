package io.kagami.mirror.ports;

import io.kagami.mirror.sync.acls.core.AclPlan;
import io.kagami.mirror.sync.acls.core.DestinationAcls;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclOwners;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** The destination's ACLs and SCRAM users. Safe to call from any thread. */
public interface LocalAcls {
    /** The value of {@code authorizer.class.name}. */
    String AUTHORIZER_CLASS = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    boolean hasAuthorizer();

    /** Whether some listener of this node requires a login. */
    boolean offersLogins();

    /** The lines for the server file that make all listeners require a login, and define this user. Empty if all do already. */
    List<String> linesForLogins(String user);

    /** Copies all ACLs and topics. It requires an authorizer. */
    DestinationAcls snapshot();

    /** Tells whether an ACL existed at the time of this call. It copies nothing. */
    Predicate<Acl> existing();

    /** Whether {@link AclOwners#LOCK} owns the topic's lock. */
    boolean isLocked(String topic);

    /**
     * Adds and removes an owner of ACLs. No DENY takes effect later, or ends earlier, than the ALLOWs of the same call.
     *
     * @param mirror the one whose sync makes the change
     */
    CompletionStage<Void> alter(String mirror, AclPlan.Change change);

    boolean hasCredential(String user, String mechanism);
}
