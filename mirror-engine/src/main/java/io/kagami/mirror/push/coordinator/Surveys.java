package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.peer.PushCalls.Survey;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.PushCost;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How the leaders have found the target's logs to relate to theirs.
 *
 * @param noFillers why the push cannot write fillers, or null
 */
record Surveys(List<Survey> partitions, TargetCleaner.Obstacle noFillers) {
    static final Surveys NONE = new Surveys(List.of(), null);

    /** Their sentences list the partitions. Any other is about one offset. */
    private static final Set<StatusCode> LISTING =
            Set.of(StatusCode.PUSH_TAIL, StatusCode.PUSH_HISTORY_MISSING, StatusCode.PUSH_TOMBSTONES_GONE);

    boolean allowFillers() {
        return noFillers == null;
    }

    List<Integer> where(Predicate<Survey> test) {
        return IntStream.range(0, partitions.size())
                .filter(number -> test.test(partitions.get(number)))
                .boxed()
                .toList();
    }

    PushCost cost() {
        return partitions.stream().map(Survey::cost).reduce(PushCost.NONE, PushCost::plus);
    }

    /** Why the logs cannot be continued: the first of each kind, for all its partitions. */
    List<Notice> obstacles() {
        Map<String, List<Integer>> byCode = where(survey -> survey.obstacle() != null).stream()
                .collect(Collectors.groupingBy(
                        number -> partitions.get(number).obstacle().code(), TreeMap::new, Collectors.toList()));
        return Stream.concat(byCode.values().stream().map(this::obstacleOf), unswept().stream())
                .toList();
    }

    private Notice obstacleOf(List<Integer> numbers) {
        Notice first = partitions.get(numbers.getFirst()).obstacle();
        return LISTING.stream().anyMatch(first::is)
                ? first.with("partitions", Texts.named(numbers, String::valueOf))
                : first.with(Notice.SUBJECTS, "partition " + numbers.getFirst());
    }

    /** Names the fillers of an earlier push that this one could not remove. */
    private Optional<Notice> unswept() {
        List<Integer> filled = where(survey -> survey.start().fillers().pending());
        return allowFillers() || filled.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.PUSH_FILLERS_UNSWEPT.of(
                        "partitions", Texts.named(filled, String::valueOf), "reason", noFillers.reason()));
    }
}
