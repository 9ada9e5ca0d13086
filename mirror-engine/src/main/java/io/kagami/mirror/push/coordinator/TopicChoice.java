package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.peer.PushCalls.Survey;
import io.kagami.mirror.push.coordinator.TargetContents.Absent;
import io.kagami.mirror.push.coordinator.TargetContents.Present;
import io.kagami.mirror.push.coordinator.TargetContents.Unread;
import io.kagami.mirror.push.coordinator.TargetTopics.Template;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Reason;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import org.apache.kafka.common.acl.AclOperation;

/**
 * Decides what a push does with the target's topic. It does no I/O.
 *
 * @param template what the topic has or gets before the push changes its configs; null if the push refuses before that is known
 */
record TopicChoice(TopicFacts facts, TargetContents contents, Action action, Template template, PlanFindings findings) {
    enum Action {
        NONE,
        CREATE,
        CONTINUE,
        /** Salvages what only the target has, deletes its topic, and creates it again. */
        RECREATE
    }

    static TopicChoice of(TopicFacts facts, TargetContents contents) {
        return switch (contents) {
            case Unread unread ->
                new TopicChoice(facts, contents, Action.NONE, null, PlanFindings.NONE.refuse(unread.cause().stream()));
            case Absent absent -> create(facts, absent).checkFormat();
            case Present present -> continueOrRecreate(facts, present).checkFormat();
        };
    }

    private static TopicChoice create(TopicFacts facts, Absent absent) {
        Template defaults = absent.defaults();
        TopicChoice choice = new TopicChoice(facts, absent, Action.CREATE, defaults, PlanFindings.NONE);
        return facts.interrupted().isPresent()
                ? choice.creating(facts.orSaved(defaults.replicas(), defaults.configs()))
                : choice.planNewTopic();
    }

    private static TopicChoice continueOrRecreate(TopicFacts facts, Present present) {
        Template template = facts.template(present.described());
        List<Notice> obstacles = facts.mismatch(template)
                .or(present::olderDifference)
                .map(List::of)
                .orElseGet(present.surveys()::obstacles);
        if (obstacles.isEmpty()) {
            return new TopicChoice(facts, present, Action.CONTINUE, template, ofContinuation(facts, present));
        }
        PlanFindings writers = ofWriters(present.writers());
        if (!facts.options().mayRecreate()) {
            return new TopicChoice(facts, present, Action.NONE, template, writers.refuse(obstacles.stream()));
        }
        Notice recreates = StatusCode.PUSH_RECREATES.of("reason", Reason.of(obstacles.getFirst()::cause));
        TopicChoice choice = new TopicChoice(
                facts,
                present,
                Action.RECREATE,
                template,
                writers.need(AclOperation.DELETE).note(recreates));
        return facts.isReplaced() ? choice.planNewTopic() : choice;
    }

    private static PlanFindings ofContinuation(TopicFacts facts, Present present) {
        PlanFindings findings = PlanFindings.NONE.note(PushResults.naming(
                StatusCode.PUSH_HISTORY_DELETED, present.surveys().where(Survey::lacksHistory)));
        int onTarget = facts.target().partitions();
        int wanted = facts.local().partitions();
        return onTarget < wanted
                ? findings.need(AclOperation.ALTER)
                        .note(StatusCode.PUSH_ADDS_PARTITIONS.of("target", onTarget, "partitions", wanted))
                : findings;
    }

    private static PlanFindings ofWriters(SortedSet<Long> ids) {
        PlanFindings findings =
                PlanFindings.NONE.note(PushResults.naming(StatusCode.PUSH_RECENT_WRITERS, ids.tailSet(0L)));
        return ids.contains(-1L) ? findings.note(StatusCode.PUSH_RECENT_PLAIN_WRITERS.of()) : findings;
    }

    private TopicChoice planNewTopic() {
        return facts.newTopic()
                .refusal()
                .map(this::refuse)
                .orElseGet(() -> creating(facts.newTopic().from(template)));
    }

    private TopicChoice creating(Template planned) {
        return new TopicChoice(
                facts, contents, action, planned, findings.note(facts.newTopic().notice(planned)));
    }

    private TopicChoice refuse(Notice cause) {
        return new TopicChoice(facts, contents, action, template, findings.refuse(cause));
    }

    private TopicChoice checkFormat() {
        return template.configs().hasOldFormat()
                ? refuse(StatusCode.PUSH_UNSUPPORTED.of("reason", "raise the topic's message.format.version"))
                : this;
    }

    boolean recreates() {
        return action == Action.RECREATE;
    }

    /** As they were before the push. */
    List<TargetLog> logs() {
        return switch (contents) {
            case Absent _ -> List.of();
            case Present present -> present.logs();
            case Unread unread -> unread.logs();
        };
    }

    /** Whether the push begins with logs that have no records. */
    boolean startsEmpty() {
        return recreates() || logs().stream().allMatch(TargetLog::isEmpty);
    }

    /** Whether the target's topic is in use, and neither a push nor equal records show that it is a copy. All its records may have expired. */
    boolean mayBeUnrelated() {
        boolean unproven =
                logs().stream().anyMatch(log -> log.endOffset() > 0) && (action != Action.CONTINUE || startsEmpty());
        return facts.earlier().isEmpty() && facts.interrupted().isEmpty() && (unproven || recreates());
    }

    /**
     * The changes that take the overrides of a push from the topic to delete. Kafka 4.4 has been seen to give a deleted topic's overrides to its successor
     * when a broker restarts, and they cannot be deleted then.
     *
     * @return empty if somebody has changed the configs since the plan
     */
    Optional<Map<String, String>> changesBeforeDeletion(TargetConfigs now) {
        Map<String, String> original = template.configs().overrides();
        Map<String, String> changes = now.overrides();
        boolean asPlanned = contents instanceof Present present
                && changes.equals(present.described().overrides());
        if (!asPlanned && !changes.equals(original)) {
            return Optional.empty();
        }
        changes.entrySet().removeAll(original.entrySet());
        changes.replaceAll((key, value) -> original.get(key));
        return Optional.of(changes);
    }
}
