package io.kagami.broker.mirror.api;

import io.kagami.broker.network.Access;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Printable;
import io.kagami.protocol.acl.AclResource;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** The check of the rights on a topic that some mirror commands need beside their right on the mirror. */
final class TopicRights {
    private TopicRights() {}

    /** @throws Refused if a right is missing */
    static void require(Access access, String topic, AclOperation... needed) {
        for (AclOperation operation : needed) {
            if (!access.check(operation, AclResource.TOPIC, topic)) {
                throw new Refused(
                        Errors.TOPIC_AUTHORIZATION_FAILED.code(),
                        "This command needs " + operation + " on topic " + Printable.of(topic)
                                + ", so nothing was changed. Add that ACL, or exclude the topic.");
            }
        }
    }
}
