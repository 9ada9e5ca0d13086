package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.admin.TopicCalls.NewTopic;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Begins the push of topics: those of the accepted plan, and later those that are new or starting over. A topic that is refused is tried again. */
final class Admission {
    private static final long RETRY_MS = 3_000;
    private static final int CREATE_MS = 30_000;

    /** A refusal can be temporary, as while a topic is being created. */
    private static final int ATTEMPTS_MIN = 3;

    private record Refusal(List<Finding> findings, int attempts, long atMs) {}

    private final MoveContext move;
    private final Map<String, Refusal> refusals = new HashMap<>();

    Admission(MoveContext move) {
        this.move = move;
    }

    /** Those whose next attempt is due. */
    List<String> due(Collection<String> waiting) {
        refusals.keySet().retainAll(Set.copyOf(waiting));
        return waiting.stream()
                .filter(name -> !refusals.containsKey(name)
                        || Pauses.nowMs() - refusals.get(name).atMs()
                                >= RETRY_MS * Math.min(10, refusals.get(name).attempts()) / ATTEMPTS_MIN)
                .toList();
    }

    /** Empty unless the refusal has lasted. */
    List<Finding> refusal(String topic) {
        Refusal refusal = refusals.get(topic);
        return refusal != null && refusal.attempts() >= ATTEMPTS_MIN ? refusal.findings() : List.of();
    }

    /** @param metadata of those of the topics that the source has */
    void join(List<String> names, ClusterMetadata metadata, GroupReader.Listing groups, boolean acceptsMarkers) {
        StoredMove stored = move.stored();
        names.stream()
                .filter(name -> !metadata.topics().containsKey(name))
                .forEach(name -> refuse(List.of(name), List.of(Findings.of(name, StatusCode.TOPIC_DELETED.of()))));
        Set<String> present = metadata.topics().keySet();
        if (present.isEmpty()) {
            return;
        }
        AclCopy.Mode aclMode = AclCopy.Mode.of(
                stored.copiesAcls(),
                move.request().has(Option.NO_ACLS),
                !stored.topics().keySet().containsAll(present));
        Plan plan = move.planner(acceptsMarkers).plan(metadata, stored.fetchStarts(), groups, present, aclMode, false);
        // The warnings about the whole move were printed with its plan. A continued topic is meant to have readers.
        move.warn(plan.warnings().stream()
                .filter(warning -> warning.topic() != null)
                .filter(warning -> !warning.is(StatusCode.PUSH_ACTIVE_CONSUMERS)
                        || !stored.resumed().containsKey(warning.topic()))
                .toList());
        refuse(present, plan.refusals());
        List<String> added = plan.admitted().stream()
                .filter(name -> !stored.topics().containsKey(name))
                .toList();
        if (!added.isEmpty()) {
            move.view().tell(Event.JOINED, added);
        }
        if (!plan.admitted().isEmpty()) {
            move.accept(plan, stored.selection(), stored.copiesAcls());
            begin(plan, acceptsMarkers);
        }
    }

    /** The plan must be stored. */
    void begin(Plan plan, boolean acceptsMarkers) {
        move.createAcls(List.of());
        List<Finding> failures = new ArrayList<>();
        plan.creations().forEach(topic -> create(topic).ifPresent(failures::add));
        List<String> names = new ArrayList<>(plan.admitted());
        failures.forEach(failure -> names.remove(failure.topic()));
        int brokers = move.target().metadata(List.of()).nodes().size();
        plan.creations().stream()
                .filter(topic -> names.contains(topic.name()))
                .forEach(topic -> Pauses.until(CREATE_MS, () -> move.target().brokersWith(topic.name()) >= brokers));
        MirrorResponse response = move.relay().push(names, acceptsMarkers);
        failures.addAll(Findings.failures(response, names));
        refuse(plan.admitted(), failures);
        failures.forEach(failure -> names.remove(failure.topic()));
        new TargetCopies(move).onPushed(names);
    }

    private Optional<Finding> create(NewTopic topic) {
        Side target = move.target();
        Result<TopicCalls.Created> result = target.wire()
                .call(target.metadata(List.of()).controllerId(), TopicCalls.create(topic, false, CREATE_MS));
        return result.ok()
                ? Optional.empty()
                : Optional.of(Code.ERROR.of(
                        topic.name(),
                        "the target has not created the topic: "
                                + Wire.sentence(result.errorCode(), result.message())));
    }

    private void refuse(Collection<String> names, List<Finding> findings) {
        for (String name : names) {
            List<Finding> own = findings.stream()
                    .filter(finding ->
                            finding.topic() == null || finding.topic().equals(name))
                    .map(finding -> new Finding(finding.code(), name, finding.text(), finding.fix()))
                    .toList();
            if (!own.isEmpty()) {
                refusals.put(
                        name,
                        new Refusal(
                                own,
                                refusals.containsKey(name) ? refusals.get(name).attempts() + 1 : 1,
                                Pauses.nowMs()));
            }
        }
    }
}
