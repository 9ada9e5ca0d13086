package io.kagami.mirror.move;

import static io.kagami.mirror.move.Findings.without;

import io.kagami.mirror.Texts;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.admin.Result;
import io.kagami.protocol.client.admin.TopicCalls;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** Deletes the target's copy of a topic, so that the topic joins the move again. It deletes no record that only the target has. */
record StartOver(MoveContext move) {
    private static final int DELETE_MS = 30_000;

    /** Stores the operator's decision, or returns why not. */
    Optional<End> ask() {
        List<String> names = move.chosen(Stage.values());
        if (names.isEmpty()) {
            throw new Refused("No topic of the move matches --topics. Nothing was changed.");
        }
        List<String> copiedBack =
                names.stream().filter(move.stored()::isCopiedBack).toList();
        if (move.stored().isBack() || !copiedBack.isEmpty()) {
            return Optional.of(End.refused(
                    names,
                    (move.stored().isBack() ? names : copiedBack)
                            .stream()
                                    .map(name -> Code.TARGET_TOPIC_USED.of(
                                            name,
                                            "the topic is on its way back to the old cluster, and neither cluster's may be deleted",
                                            Fix.END_COPY_BACK))
                                    .toList()));
        }
        Set<String> onSource = move.source().existing(names).topics().keySet();
        List<String> gone =
                names.stream().filter(name -> !onSource.contains(name)).toList();
        if (!gone.isEmpty()) {
            throw new Refused("The source no longer has " + Texts.some(gone)
                    + ", so the target may have the only copy. Nothing was changed.");
        }
        List<Finding> refusals = new TargetCopies(move).lastCopies(names);
        if (!refusals.isEmpty()) {
            return Optional.of(End.refused(names, refusals));
        }
        move.confirm(Question.START_OVER, names);
        move.setStage(names, Stage.STARTING_OVER);
        move.writeReceipt(List.of());
        return Optional.empty();
    }

    /**
     * Says that a topic was abandoned, and recommends to start over only as {@link #ask} would allow it.
     *
     * @param sourceId empty if the source no longer has the topic
     */
    static Finding ofAbandoned(String name, Written written, Optional<Uuid> sourceId) {
        if (sourceId.isEmpty()) {
            return Code.ABANDONED.of(
                    name,
                    "its move was abandoned, and the source no longer has it, so only the target may have its records");
        }
        return Code.ABANDONED.of(
                name,
                "its move was abandoned, so its applications must stay on the source",
                Written.differ(written.sourceId(), sourceId.get()) ? Fix.SAVE_AND_START_OVER : Fix.START_OVER);
    }

    /** Does what is left of the stored decisions. Returns the failures. */
    List<Finding> complete() {
        List<String> names = move.stored().topicsIn(Stage.STARTING_OVER);
        if (names.isEmpty()) {
            return List.of();
        }
        move.view().tell(Event.DELETING, names);
        Relay relay = move.relay();
        Map<String, Relay.Topic> topics = relay.topics();
        // The prompt may have waited, and a crash may lie between the decision and its execution.
        TargetCopies copies = new TargetCopies(move);
        List<Finding> failures = new ArrayList<>(copies.lastCopies(names));
        List<String> pushed = where(without(names, failures), topics, Relay.Topic::isPushed);
        failures.addAll(Findings.failures(relay.endPush(pushed, true), pushed));
        copies.onEnded(without(pushed, failures));
        without(names, failures).forEach(name -> delete(name).ifPresent(failures::add));
        // The new copy is whole, because the source may have another topic by now.
        for (String name : without(names, failures)) {
            if (move.stored().fetchStarts().containsKey(name) && topics.remove(name) != null) {
                relay.forget(name);
            }
            move.stored().starts().remove(name);
            move.stored().resumed().remove(name);
        }
        List<String> paused = where(without(names, failures), topics, Relay.Topic::paused);
        failures.addAll(Findings.failures(relay.resume(paused), paused));
        // Only the node's verdict on the source tells whether a topic can be fetched again.
        Pauses.until(DELETE_MS, () -> {
            topics.putAll(relay.topics());
            return where(
                            without(names, failures),
                            topics,
                            topic -> topic.exists()
                                    && !topic.isFetching()
                                    && topic.failures().isEmpty())
                    .isEmpty();
        });
        List<String> replaced = where(without(names, failures), topics, StartOver::isReplaced);
        failures.addAll(Findings.failures(relay.followReplacement(replaced), replaced));
        List<String> kept = where(without(names, failures), topics, topic -> topic.exists() && !isReplaced(topic));
        failures.addAll(Findings.failures(relay.refetch(kept), kept));
        move.setStage(without(names, failures), Stage.COPYING);
        return List.copyOf(failures);
    }

    private static boolean isReplaced(Relay.Topic topic) {
        return topic.failures().stream()
                .anyMatch(failure -> Stream.of(
                                StatusCode.TOPIC_RECREATED,
                                StatusCode.TOPIC_DELETED,
                                StatusCode.SOURCE_OFFSET_DECREASED)
                        .anyMatch(failure::is));
    }

    private static List<String> where(
            List<String> names, Map<String, Relay.Topic> topics, Predicate<Relay.Topic> test) {
        return names.stream()
                .filter(name -> test.test(topics.getOrDefault(name, Relay.Topic.ABSENT)))
                .toList();
    }

    private Optional<Finding> delete(String name) {
        Side target = move.target();
        ClusterMetadata metadata = target.existing(List.of(name));
        if (metadata.topics().isEmpty()) {
            return Optional.empty();
        }
        Result<Void> result = target.wire()
                .call(
                        metadata.controllerId(),
                        TopicCalls.delete(metadata.topics().get(name).topicId(), DELETE_MS));
        if (result.error() == Errors.TOPIC_AUTHORIZATION_FAILED) {
            return Optional.of(Code.TARGET_DENIES.of(
                    name, "the target denies DELETE on the topic. Allow that to the move's principal there"));
        } else if (!result.ok() && result.error() != Errors.UNKNOWN_TOPIC_ID) {
            return Optional.of(Code.ERROR.of(
                    name,
                    "the target has not deleted the topic: " + Wire.sentence(result.errorCode(), result.message())));
        }
        return Pauses.until(DELETE_MS, () -> target.brokersWith(name) == 0)
                ? Optional.empty()
                : Optional.of(Code.NO_PROGRESS.of(name, "the target still lists the deleted topic"));
    }
}
