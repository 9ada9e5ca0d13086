package io.kagami.broker.network;

import static io.kagami.protocol.acl.AclResource.CLUSTER;
import static io.kagami.protocol.acl.AclResource.TOPIC;
import static org.apache.kafka.common.acl.AclOperation.CREATE;

import io.kagami.protocol.acl.AclResource;
import org.apache.kafka.common.acl.AclOperation;

/** What one client may do, according to the ACLs at one moment. */
public interface Access {
    /** The access of every client of a broker without an authorizer. */
    Access UNRESTRICTED = new Access() {
        @Override
        public boolean allows(AclOperation operation, AclResource type, String name) {
            return true;
        }

        @Override
        public boolean check(AclOperation operation, AclResource type, String name) {
            return true;
        }

        @Override
        public boolean allowsWriteToAnyTopic() {
            return true;
        }
    };

    /** Decides without auditing. For listings, and for rights that have an alternative. */
    boolean allows(AclOperation operation, AclResource type, String name);

    /** Decides, and audits a denial. For resources that the client named. */
    boolean check(AclOperation operation, AclResource type, String name);

    boolean allowsWriteToAnyTopic();

    default boolean allowsOnCluster(AclOperation operation) {
        return allows(operation, CLUSTER, AclResource.CLUSTER_NAME);
    }

    default boolean checkOnCluster(AclOperation operation) {
        return check(operation, CLUSTER, AclResource.CLUSTER_NAME);
    }

    default boolean checkCreateTopic(String topic) {
        return allowsOnCluster(CREATE) || check(CREATE, TOPIC, topic);
    }

    /** Clears the denied operations in an authorized-operations bit field. A field that was not requested is returned unchanged. */
    default int restrict(int operations, AclResource type, String name) {
        int allowed = operations;
        for (AclOperation operation : AclOperation.values()) {
            int bit = 1 << operation.code();
            if ((operations & bit) != 0 && !allows(operation, type, name)) {
                allowed &= ~bit;
            }
        }
        return allowed;
    }
}
