package io.kagami.mirror.sync.core;

import io.kagami.mirror.sync.core.SyncRound.End;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;

/**
 * The newest covered round and a few later ones. A round is covered once every local last stable offset has passed its end offsets, because the mirror
 * then has whatever the groups wrote before they committed. The maps of {@link Progress} name the partitions that count.
 */
public final class SyncRounds {
    public static final int ROUNDS_MAX = 8;

    /** A partition is left out if it lacks a round that is this much older than the newest. The time of an outage does not count. */
    public static final long BEHIND_MAX_MS = 15 * 60_000;

    /** A partition is left out if a transaction was still open on the source this long after the round. */
    public static final long TRANSACTION_MAX_MS = 10_000;

    /** The oldest is first. */
    private final List<SyncRound> rounds = new ArrayList<>();

    private long chosenId = -1;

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
                new SyncRound(last.id(), last.readAtMs(), last.covered(), times(syncedAtMs), last.ends()));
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

    /** Begins a round, which gets its end offsets from the next {@link #onEnds}. */
    public void add(long id, long readAtMs, Map<Uuid, Long> syncedAtMs) {
        rounds.add(new SyncRound(id, readAtMs, false, times(syncedAtMs), Map.of()));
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
     * A partition is excused from the rounds that first include it while it is halted. A pause before a failover therefore excuses it from none.
     *
     * @param ends by topic and partition, -1 if unknown; read after the group offsets of all rounds
     */
    public void onEnds(Map<Uuid, List<Long>> ends, Map<Uuid, List<Progress>> progress) {
        rounds.replaceAll(round -> round.with(map(progress, (topicId, partition) -> {
            List<Long> read = ends.getOrDefault(topicId, List.of());
            boolean included =
                    partition < round.ends().getOrDefault(topicId, List.of()).size();
            End before = included
                    ? round.end(topicId, partition)
                    : new End(-1, progress.get(topicId).get(partition).halted());
            return before.with(partition < read.size() ? read.get(partition) : -1);
        })));
    }

    private static Map<Uuid, List<End>> map(Map<Uuid, List<Progress>> progress, BiFunction<Uuid, Integer, End> end) {
        Map<Uuid, List<End>> ends = new HashMap<>();
        progress.forEach((topicId, partitions) -> ends.put(
                topicId,
                IntStream.range(0, partitions.size())
                        .mapToObj(partition -> end.apply(topicId, partition))
                        .toList()));
        return ends;
    }

    /**
     * Drops the rounds that no failover needs any more, and returns the one to which it goes back: the newest that is covered without the partitions that
     * are too far behind, or else the oldest. Requires a round.
     */
    public SyncRound observe(Map<Uuid, List<Progress>> progress) {
        rounds.replaceAll(round -> excuseTransactions(round, progress));
        long boundMs = newest().readAtMs() - BEHIND_MAX_MS;
        for (int i = rounds.size() - 1; i >= 0; i--) {
            SyncRound round = rounds.get(i);
            boolean covered = isCovered(round, null, progress);
            if (covered) {
                rounds.set(i, new SyncRound(round.id(), round.readAtMs(), true, round.syncedAtMs(), round.ends()));
            }
            if (covered || round.readAtMs() <= boundMs) {
                rounds.subList(0, i).clear();
                break;
            }
        }
        SyncRound oldest = rounds.get(0);
        int chosen = oldest.readAtMs() <= boundMs ? rounds.size() - 1 : 0;
        while (chosen > 0 && !isCovered(rounds.get(chosen), oldest, progress)) {
            chosen--;
        }
        chosenId = rounds.get(chosen).id();
        return rounds.get(chosen);
    }

    /** @param tooOld the partitions for which this round waits are left out; null for none */
    private static boolean isCovered(SyncRound round, SyncRound tooOld, Map<Uuid, List<Progress>> progress) {
        return progress.entrySet().stream()
                .allMatch(topic -> IntStream.range(0, topic.getValue().size()).noneMatch(partition -> {
                    Progress now = topic.getValue().get(partition);
                    return round.waitsFor(topic.getKey(), partition, now)
                            && (tooOld == null || !tooOld.waitsFor(topic.getKey(), partition, now));
                }));
    }

    private static SyncRound excuseTransactions(SyncRound round, Map<Uuid, List<Progress>> progress) {
        Map<Uuid, List<End>> ends = new HashMap<>(round.ends());
        progress.forEach((topicId, partitions) -> {
            for (int partition = 0; partition < partitions.size(); partition++) {
                Progress now = partitions.get(partition);
                End end = round.end(topicId, partition);
                if (now.completeAtMs() >= round.readAtMs() + TRANSACTION_MAX_MS
                        && end.excuse() == null
                        && round.shortfall(topicId, partition, now) == Shortfall.OPEN_TRANSACTION) {
                    List<End> changed = new ArrayList<>(ends.get(topicId));
                    changed.set(partition, new End(end.offset(), Shortfall.OPEN_TRANSACTION));
                    ends.put(topicId, changed);
                }
            }
        });
        return round.with(ends);
    }
}
