package io.kagami.mirror.sync.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.sync.core.SyncRound.End;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * The newest covered round and a few later ones. A round is covered once every local last stable offset has passed its end offsets, because the mirror
 * then has whatever the groups wrote before they committed. The lists of {@link TopicProgress} name the partitions that count.
 */
public final class SyncRounds {
    public static final int ROUNDS_MAX = 8;

    /** A partition is left out if it lacks a round that is this much older than the newest. The time of an outage does not count. */
    public static final long BEHIND_MAX_MS = 15 * 60_000;

    /** A partition is left out if a transaction was still open on the source this long after the round. */
    public static final long TRANSACTION_MAX_MS = 10_000;

    /** A partition is left out if the mirror has still not created it this long after a round that waits for it. */
    public static final long ABSENT_MAX_MS = 30_000;

    /** The oldest is first. */
    private final List<SyncRound> rounds = new ArrayList<>();

    private long chosenId = -1;

    /** The last one that has succeeded. It was read after the rounds up to {@link #surveyedId}. */
    private SourceSurvey surveyed = SourceSurvey.FAILED;

    private long surveyedId;

    public SyncRounds(Collection<SyncRound> stored) {
        stored.stream().sorted(Comparator.comparingLong(SyncRound::id)).forEach(rounds::add);
    }

    public List<SyncRound> all() {
        return List.copyOf(rounds);
    }

    public boolean isEmpty() {
        return rounds.isEmpty();
    }

    public void clear() {
        rounds.clear();
    }

    /** Requires a round. */
    public SyncRound newest() {
        return rounds.get(rounds.size() - 1);
    }

    /** The result of the last {@link #observe}, or else the oldest round; empty if that is the newest. */
    public Optional<SyncRound> earlierChoice() {
        return rounds.stream()
                .filter(round -> round.id() >= chosenId)
                .findFirst()
                .filter(round -> round.id() != newest().id());
    }

    /** A sync has found no new group offsets. */
    public void confirm(Map<Uuid, Long> syncedAtMs) {
        SyncRound last = newest();
        rounds.set(
                rounds.size() - 1,
                new SyncRound(
                        last.id(), last.readAtMs(), last.covered(), times(syncedAtMs), last.ends(), last.absent()));
    }

    private Map<Uuid, Long> times(Map<Uuid, Long> syncedAtMs) {
        Map<Uuid, Long> times = new HashMap<>(syncedAtMs);
        if (!rounds.isEmpty()) {
            SyncRound last = newest();
            last.syncedAtMs().forEach((topicId, atMs) -> {
                if (last.ends().containsKey(topicId)) {
                    times.putIfAbsent(topicId, atMs);
                }
            });
        }
        return times;
    }

    /** Begins a round, which gets its end offsets from the next {@link #onSurvey}. */
    public void add(long id, long readAtMs, Map<Uuid, Long> syncedAtMs) {
        rounds.add(new SyncRound(id, readAtMs, false, times(syncedAtMs), Map.of(), Map.of()));
        if (rounds.size() > ROUNDS_MAX) {
            thin();
        }
    }

    /** Drops the round that leaves the shortest gap. The chosen one and the next stay, so that coverage advances however the lag grows. */
    private void thin() {
        IntStream.range(2, rounds.size() - 1)
                .filter(i -> rounds.get(i).id() != chosenId && rounds.get(i - 1).id() != chosenId)
                .boxed()
                .min(Comparator.comparingLong(
                        i -> rounds.get(i + 1).readAtMs() - rounds.get(i - 1).readAtMs()))
                .ifPresent(i -> rounds.remove((int) i));
    }

    /**
     * The topics of which the source has lost records, each with the last round that it has passed. Later rounds do not wait for such a topic, so they
     * must have none of its offsets. It must precede {@link #onSurvey}.
     */
    public Map<Uuid, Long> lost(SourceSurvey survey, List<TopicProgress> topics) {
        Map<Uuid, Long> lost = new HashMap<>();
        for (TopicProgress topic : topics) {
            if (IntStream.range(0, topic.partitions().size()).anyMatch(i -> hasLost(survey, topic, i))) {
                lost.put(topic.id(), lastPassed(topic));
            }
        }
        return lost;
    }

    /** End offsets are read by name, so those of a topic that was recreated just after the listing only look lower. */
    private boolean hasLost(SourceSurvey survey, TopicProgress topic, int partition) {
        PartitionName at = new PartitionName(topic.name(), partition);
        return survey.hasLost(at)
                || (!rounds.isEmpty()
                        && survey.end(at) >= 0
                        && survey.end(at) < newest().end(topic.id(), partition).offset());
    }

    /** If it has passed none of the kept rounds, it is the one before them. */
    private long lastPassed(TopicProgress topic) {
        return rounds.reversed().stream()
                .filter(round -> IntStream.range(0, topic.partitions().size())
                        .allMatch(i ->
                                round.isPassed(topic.id(), i, topic.partitions().get(i))))
                .map(SyncRound::id)
                .findFirst()
                .orElse(rounds.isEmpty() ? 0 : rounds.getFirst().id() - 1);
    }

    /** Gives the rounds their end offsets. Returns whether the newest waits for a partition that the mirror has yet to create. */
    public boolean onSurvey(SourceSurvey survey, List<TopicProgress> topics) {
        if (rounds.isEmpty()) {
            return false;
        }
        rounds.replaceAll(round -> withCreated(round, topics));
        rounds.replaceAll(round -> round.with(ends(round, survey, topics), round.absent()));
        if (survey.equals(SourceSurvey.FAILED)) {
            return false;
        }
        Map<PartitionName, End> absent = absent(survey, topics);
        rounds.replaceAll(round -> withAbsent(round, absent));
        surveyed = survey;
        surveyedId = newest().id();
        return absent.keySet().stream().anyMatch(newest()::waitsFor);
    }

    /** The end of a partition that the mirror lacked at the round; null if it is unknown. */
    private End earlierEnd(SyncRound round, PartitionName at) {
        return round.absent()
                .getOrDefault(at, round.id() <= surveyedId && surveyed.precedes(at) ? new End(0, null) : null);
    }

    /** Includes the partitions that the mirror has created since the last survey, as far as their end offsets are known. */
    private SyncRound withCreated(SyncRound round, List<TopicProgress> all) {
        List<TopicProgress> topics = all.stream()
                .filter(topic ->
                        round.ends().getOrDefault(topic.id(), List.of()).size()
                                < topic.partitions().size())
                .toList();
        if (topics.isEmpty()) {
            return round;
        }
        Map<Uuid, List<End>> ends = new HashMap<>(round.ends());
        Map<PartitionName, End> absent = new HashMap<>(round.absent());
        for (TopicProgress topic : topics) {
            List<End> known = new ArrayList<>(ends.getOrDefault(topic.id(), List.of()));
            while (known.size() < topic.partitions().size()) {
                PartitionName at = new PartitionName(topic.name(), known.size());
                End end = earlierEnd(round, at);
                if (end == null) {
                    break;
                }
                known.add(end);
                absent.remove(at);
                ends.put(topic.id(), known);
            }
        }
        return round.with(ends, absent);
    }

    /** A partition is excused from the rounds that first include it while it is halted. A pause before a failover therefore excuses it from none. */
    private static Map<Uuid, List<End>> ends(SyncRound round, SourceSurvey survey, List<TopicProgress> topics) {
        Map<Uuid, List<End>> ends = new HashMap<>();
        for (TopicProgress topic : topics) {
            List<End> before = round.ends().getOrDefault(topic.id(), List.of());
            List<End> after = new ArrayList<>();
            for (int i = 0; i < topic.partitions().size(); i++) {
                PartitionName at = new PartitionName(topic.name(), i);
                End end = i < before.size()
                        ? before.get(i)
                        : new End(-1, topic.partitions().get(i).halted());
                // A deleted topic fails only seconds later, so frequent deletions would leave no round covered.
                after.add(
                        end.offset() < 0 && survey.hasLost(at)
                                ? end.excused(Shortfall.FAILED)
                                : end.with(survey.end(at)));
            }
            ends.put(topic.id(), after);
        }
        return ends;
    }

    /** The partitions of the survey that the mirror lacks. They are excused if their topic is halted, or if they are overdue. */
    private Map<PartitionName, End> absent(SourceSurvey survey, List<TopicProgress> topics) {
        Map<String, List<Progress>> local = new HashMap<>();
        topics.forEach(topic -> local.put(topic.name(), topic.partitions()));
        Map<PartitionName, End> absent = new HashMap<>();
        for (PartitionName at : survey.ends().keySet()) {
            List<Progress> siblings = local.getOrDefault(at.topic(), List.of());
            if (at.partition() >= siblings.size()) {
                boolean halted = !siblings.isEmpty() && siblings.stream().allMatch(each -> each.halted() != null);
                boolean overdue = rounds.stream()
                        .anyMatch(round -> round.waitsFor(at)
                                ? round.readAtMs() + ABSENT_MAX_MS <= survey.atMs()
                                : round.absent().getOrDefault(at, End.UNKNOWN).excuse() != null);
                absent.put(at, new End(survey.end(at), halted || overdue ? Shortfall.NOT_MIRRORED : null));
            }
        }
        return absent;
    }

    private SyncRound withAbsent(SyncRound round, Map<PartitionName, End> found) {
        Map<PartitionName, End> absent = new HashMap<>(round.absent());
        // Those that the survey has not found again were deleted or excluded.
        absent.values().removeIf(end -> end.offset() == 0);
        absent.replaceAll((at, end) -> end.excused(Shortfall.NOT_MIRRORED));
        found.forEach((at, end) -> absent.put(
                at,
                Objects.requireNonNullElse(earlierEnd(round, at), End.UNKNOWN)
                        .with(end.offset())
                        .excused(end.excuse())));
        return round.with(round.ends(), absent);
    }

    /**
     * Drops the rounds that no failover needs any more, and returns the one to which it goes back: the newest that is covered without the partitions that
     * are too far behind, or else the oldest. Requires a round.
     */
    public SyncRound observe(List<TopicProgress> topics) {
        rounds.replaceAll(round -> excuseTransactions(withCreated(round, topics), topics));
        long boundMs = newest().readAtMs() - BEHIND_MAX_MS;
        for (int i = rounds.size() - 1; i >= 0; i--) {
            boolean covered = isCovered(rounds.get(i), false, topics);
            if (covered) {
                rounds.set(i, asCovered(rounds.get(i), topics));
            }
            if (covered || rounds.get(i).readAtMs() <= boundMs) {
                rounds.subList(0, i).clear();
                break;
            }
        }
        int chosen = rounds.get(0).readAtMs() <= boundMs ? rounds.size() - 1 : 0;
        while (chosen > 0 && !isCovered(rounds.get(chosen), true, topics)) {
            chosen--;
        }
        chosenId = rounds.get(chosen).id();
        return rounds.get(chosen);
    }

    /**
     * A partition that has received nothing since the oldest round does not count, because going back would recover none of its records.
     *
     * @param bounded whether all partitions for which the oldest round waits are left out
     */
    private boolean isCovered(SyncRound round, boolean bounded, List<TopicProgress> topics) {
        SyncRound oldest = rounds.get(0);
        for (TopicProgress topic : topics) {
            for (int i = 0; i < topic.partitions().size(); i++) {
                Progress now = topic.partitions().get(i);
                boolean unchanged = round.id() != oldest.id()
                        && round.end(topic.id(), i).isUnchangedSince(oldest.end(topic.id(), i));
                if (round.waitsFor(topic.id(), i, now)
                        && !unchanged
                        && !(bounded && oldest.waitsFor(topic.id(), i, now))) {
                    return false;
                }
            }
        }
        return round.absent().keySet().stream().noneMatch(round::waitsFor);
    }

    /** Excuses the unchanged partitions that lack records, so that they are still named when their leader is silent. */
    private SyncRound asCovered(SyncRound round, List<TopicProgress> topics) {
        SyncRound excused = excuse(round, topics, rounds.get(0)::shortfall);
        return new SyncRound(round.id(), round.readAtMs(), true, round.syncedAtMs(), excused.ends(), round.absent());
    }

    private static SyncRound excuseTransactions(SyncRound round, List<TopicProgress> topics) {
        return excuse(
                round,
                topics,
                (topicId, partition, now) -> now.completeAtMs() >= round.readAtMs() + TRANSACTION_MAX_MS
                                && round.shortfall(topicId, partition, now) == Shortfall.OPEN_TRANSACTION
                        ? Shortfall.OPEN_TRANSACTION
                        : null);
    }

    private interface Excuse {
        /** Null if the round must go on waiting for the partition. */
        Shortfall of(Uuid topicId, int partition, Progress now);
    }

    private static SyncRound excuse(SyncRound round, List<TopicProgress> topics, Excuse excuse) {
        Map<Uuid, List<End>> changed = new HashMap<>();
        for (TopicProgress topic : topics) {
            List<End> known = round.ends().getOrDefault(topic.id(), List.of());
            for (int i = 0; i < Math.min(known.size(), topic.partitions().size()); i++) {
                Progress now = topic.partitions().get(i);
                if (round.waitsFor(topic.id(), i, now)) {
                    changed.computeIfAbsent(topic.id(), id -> new ArrayList<>(known))
                            .set(i, known.get(i).excused(excuse.of(topic.id(), i, now)));
                }
            }
        }
        if (changed.isEmpty()) {
            return round;
        }
        Map<Uuid, List<End>> ends = new HashMap<>(round.ends());
        ends.putAll(changed);
        return round.with(ends, round.absent());
    }
}
