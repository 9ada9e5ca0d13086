package io.kagami.mirror.push.coordinator;

import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.Notice;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;

/**
 * What a plan has to say, in the order in which it is shown.
 *
 * @param needed the ACLs that the push needs on the target's topic
 */
record PlanFindings(List<Notice> refusals, List<Notice> notices, Set<AclOperation> needed) {
    static final PlanFindings NONE = new PlanFindings(
            List.of(),
            List.of(),
            Set.of(AclOperation.READ, AclOperation.WRITE, AclOperation.DESCRIBE_CONFIGS, AclOperation.ALTER_CONFIGS));

    PlanFindings refuse(Notice cause) {
        return refuse(Stream.of(cause));
    }

    PlanFindings refuse(Stream<Notice> causes) {
        return new PlanFindings(Stream.concat(refusals.stream(), causes).toList(), notices, needed);
    }

    PlanFindings note(Notice notice) {
        return note(Stream.of(notice));
    }

    PlanFindings note(Stream<Notice> further) {
        return new PlanFindings(
                refusals, Stream.concat(notices.stream(), further).toList(), needed);
    }

    PlanFindings noteFirst(Notice notice) {
        return new PlanFindings(refusals, List.of(notice), needed).note(notices.stream());
    }

    PlanFindings need(AclOperation operation) {
        Set<AclOperation> all = EnumSet.of(operation);
        all.addAll(needed);
        return new PlanFindings(refusals, notices, all);
    }

    boolean isRefused() {
        return !refusals.isEmpty();
    }

    TopicResult result(String topic) {
        return isRefused()
                ? PushResults.refused(
                        topic,
                        Stream.concat(refusals.stream(), notices.stream()).toList())
                : PushResults.ok(topic, notices);
    }
}
