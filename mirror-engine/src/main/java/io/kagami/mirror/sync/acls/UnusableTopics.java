package io.kagami.mirror.sync.acls;

import io.kagami.mirror.Texts;
import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclIndex;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.acl.TopicAccess;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Finds the topics that no ACL lets an application read or write. Their applications have their rights from something that is not synced, such
 * as an IAM policy, a role binding, the source's super users or its default, and the destination would deny them.
 */
final class UnusableTopics {
    private static final String BOTH = "read or write";

    private UnusableTopics() {}

    /**
     * A topic may well have no readers or no writers, so only the lack of both is an error.
     *
     * @param source the source's ACLs; another finding reports those that the destination lacks
     * @param exempt the principals that are no applications
     */
    static List<MirrorFinding> find(
            DestinationAcls destination, Collection<Acl> source, Collection<String> topics, Predicate<String> exempt) {
        AclIndex local = new AclIndex(AclResource.TOPIC, destination.owners().keySet());
        TopicAccess access = new TopicAccess(List.of(local, new AclIndex(AclResource.TOPIC, source)), exempt);
        Map<String, List<String>> unusable = new TreeMap<>();
        for (String topic : topics.stream().distinct().sorted().toList()) {
            boolean open = destination.allowIfNoAcl() && !local.covers(topic);
            boolean read = open || access.allows(topic, AclOperation.READ);
            boolean written = open || access.allows(topic, AclOperation.WRITE);
            if (!read || !written) {
                unusable.computeIfAbsent(read ? "write" : written ? "read" : BOTH, first -> new ArrayList<>())
                        .add(topic);
            }
        }
        return unusable.entrySet().stream()
                .map(each -> FindingKind.LOGINS.of(
                        each.getKey().equals(BOTH) ? Severity.ERROR : Severity.WARNING,
                        StatusCode.TOPICS_WITHOUT_RIGHTS.of(
                                "operations", each.getKey(), "topics", Texts.some(each.getValue()))))
                .toList();
    }
}
