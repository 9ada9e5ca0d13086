package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Answers a command that lets partitions go on when the source has answered for them, so that a check that fails again is told by the command and
 * not found out later. Loop only.
 */
final class Outcomes {
    private static final long LOOK_MS = 50;
    /** What takes longer is answered with how far it is; it goes on all the same. */
    private static final long ANSWER_MS = 15_000;

    private final MirrorContext mirror;
    private final Mirror running;
    private final List<Command> awaited = new ArrayList<>();

    private record Command(
            Map<MirrorPart, Integer> before,
            List<TopicResult> results,
            CompletableFuture<List<TopicResult>> answer,
            long untilMs) {}

    Outcomes(MirrorContext mirror, Mirror running) {
        this.mirror = mirror;
        this.running = running;
    }

    /** Results of a start; that of a topic which was started before and has failed since says so. */
    List<TopicResult> started(List<TopicResult> results) {
        return results.stream()
                .map(result -> {
                    List<MirrorPart> failed = result.errorCode() != 0
                            ? List.of()
                            : running.of(result.topic()).stream()
                                    .filter(part -> part.phase() == Phase.FAILED)
                                    .toList();
                    return failed.isEmpty()
                            ? result
                            : refused(
                                    result.topic(),
                                    "it is mirrored already and has failed (--recover tries again)",
                                    failed);
                })
                .toList();
    }

    /**
     * The states that the topics' partitions have before the command.
     *
     * @param triesAgain whether the command makes those that failed try again: then the failure that there was is no outcome
     */
    Map<MirrorPart, Integer> before(List<String> topics, boolean triesAgain) {
        Map<MirrorPart, Integer> epochs = new HashMap<>();
        topics.forEach(
                topic -> running.of(topic).forEach(part -> epochs.put(part, triesAgain ? stateEpoch(part) : -1)));
        return epochs;
    }

    /**
     * @param before what {@link #before} gave
     * @param results of all topics; those of the topics that {@code before} is about are replaced when there is more to say than that it was done
     */
    void await(
            Map<MirrorPart, Integer> before, List<TopicResult> results, CompletableFuture<List<TopicResult>> answer) {
        Command command = new Command(before, results, answer, mirror.turns().elapsedMs() + ANSWER_MS);
        awaited.add(command);
        look(command);
    }

    private void look(Command command) {
        boolean over = mirror.turns().elapsedMs() >= command.untilMs()
                || !running.source().isReachable();
        if (over || command.before().entrySet().stream().allMatch(each -> known(each.getKey(), each.getValue()))) {
            awaited.remove(command);
            command.answer()
                    .complete(command.results().stream()
                            .map(result -> result.errorCode() == 0 ? told(result, command.before()) : result)
                            .toList());
        } else {
            mirror.turns().after(LOOK_MS, () -> look(command));
        }
    }

    private boolean known(MirrorPart part, int before) {
        if (!running.has(part)) {
            return true;
        }
        boolean goesOn = part.phase() == Phase.MIRRORING && part.answered;
        return !part.proposing && part.evaluatedFor == Desired.MIRRORING && (goesOn || failed(part, before));
    }

    private static boolean failed(MirrorPart part, int before) {
        return part.phase() == Phase.FAILED && stateEpoch(part) > before && !Lifecycle.awaitsRecopy(part.state);
    }

    private static int stateEpoch(MirrorPart part) {
        return part.state == null ? 0 : part.state.stateEpoch();
    }

    private TopicResult told(TopicResult result, Map<MirrorPart, Integer> before) {
        List<MirrorPart> parts = running.of(result.topic()).stream()
                .filter(part -> before.containsKey(part) && running.has(part))
                .toList();
        List<MirrorPart> failed =
                parts.stream().filter(part -> failed(part, before.get(part))).toList();
        if (!failed.isEmpty()) {
            return refused(result.topic(), "it has failed", failed);
        }
        Set<String> unfinished = parts.stream()
                .filter(part -> !known(part, before.get(part)))
                .map(part -> String.valueOf(part.phase()))
                .collect(Collectors.toCollection(TreeSet::new));
        if (unfinished.isEmpty()) {
            return result;
        }
        String why =
                running.source().isReachable() ? "" : "; " + running.source().status();
        String text = "not all partitions are mirrored yet (" + String.join(", ", unfinished) + ")" + why;
        return new TopicResult(result.topic(), (short) 0, text);
    }

    private static TopicResult refused(String topic, String what, List<MirrorPart> failed) {
        List<String> reasons = failed.stream()
                .sorted(Comparator.comparingInt(part -> part.id.partition()))
                .map(part -> part.id.partition() + " (" + part.state.errorMessage() + ")")
                .toList();
        return TopicStarter.result(
                topic,
                MirrorError.INVALID_CLUSTER_MIRROR_STATE.code(),
                what + ": partition " + StopCommands.some(reasons));
    }

    void close(Refused why) {
        awaited.forEach(command -> command.answer().completeExceptionally(why));
        awaited.clear();
    }
}
