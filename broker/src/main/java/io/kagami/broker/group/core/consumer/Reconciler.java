package io.kagami.broker.group.core.consumer;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The way of one member to its target: first it gives up what it must, then it gets what others have given up. Between two heartbeats a
 * partition belongs to one member at most, because nothing is given out that anybody else has or has not confirmed to be rid of.
 *
 * @param <K> see {@link Holding}
 */
public final class Reconciler<K extends Comparable<K>> {
    /** Who has a partition beside this member. */
    public interface Others<K> {
        boolean have(K topic, int partition);
    }

    /**
     * What the member is led to.
     *
     * @param topics that it is subscribed to: nothing else is given to it or left with it
     * @param narrowed it has just changed its subscription, and what it no longer wants goes at once
     */
    public record Goal<K>(int epoch, Map<K, Set<Integer>> partitions, Set<K> topics, boolean narrowed) {}

    private final Goal<K> goal;
    private final Others<K> others;
    private final Map<K, Set<Integer>> owned;

    /** @param owned what the member says that it has, null when it says nothing */
    public Reconciler(Goal<K> goal, Others<K> others, Map<K, Set<Integer>> owned) {
        this.goal = goal;
        this.others = others;
        this.owned = owned;
    }

    /** The next holding, or the same when nothing can change yet. */
    public Holding<K> next(Holding<K> now) {
        boolean mustWait = now.step() == Step.UNREVOKED && stillOwns(now.revoking());
        boolean there = now.step() == Step.STABLE && now.epoch() == goal.epoch();
        if (mustWait || there) {
            return goal.narrowed() ? drop(now) : now;
        }
        return advance(now);
    }

    private boolean stillOwns(Map<K, Map<Integer, Integer>> partitions) {
        if (owned == null) {
            return true;
        }
        return owned.entrySet().stream().anyMatch(topic -> {
            Map<Integer, Integer> some = partitions.getOrDefault(topic.getKey(), Map.of());
            return topic.getValue().stream().anyMatch(some::containsKey);
        });
    }

    /** Takes away the topics that are not subscribed to any more, before there is a target without them. */
    private Holding<K> drop(Holding<K> now) {
        Map<K, Map<Integer, Integer>> kept = new TreeMap<>(now.assigned());
        kept.keySet().retainAll(goal.topics());
        if (kept.size() == now.assigned().size()) {
            return now;
        }
        Map<K, Map<Integer, Integer>> revoking = new TreeMap<>(now.revoking());
        now.assigned().forEach((topic, partitions) -> {
            if (!kept.containsKey(topic)) {
                revoking.merge(topic, partitions, Reconciler::union);
            }
        });
        return stillOwns(revoking)
                ? new Holding<>(now.epoch(), now.epoch(), Step.UNREVOKED, kept, revoking)
                : new Holding<>(now.epoch(), now.epoch(), now.step(), kept, now.revoking());
    }

    private static Map<Integer, Integer> union(Map<Integer, Integer> some, Map<Integer, Integer> more) {
        Map<Integer, Integer> all = new TreeMap<>(some);
        all.putAll(more);
        return all;
    }

    private Holding<K> advance(Holding<K> now) {
        Map<K, Map<Integer, Integer>> kept = new TreeMap<>();
        Map<K, Map<Integer, Integer>> revoking = new TreeMap<>();
        now.assigned().forEach((topic, partitions) -> {
            Set<Integer> wanted = wanted(topic);
            partitions.forEach((partition, since) -> (wanted.contains(partition) ? kept : revoking)
                    .computeIfAbsent(topic, t -> new TreeMap<>())
                    .put(partition, since));
        });
        if (!revoking.isEmpty() && stillOwns(revoking)) {
            return new Holding<>(now.epoch(), now.epoch(), Step.UNREVOKED, kept, revoking);
        }
        boolean waiting = false;
        for (K topic : goal.partitions().keySet()) {
            Set<Integer> missing = new TreeSet<>(wanted(topic));
            missing.removeAll(kept.getOrDefault(topic, Map.of()).keySet());
            for (int partition : missing) {
                if (others.have(topic, partition)) {
                    waiting = true;
                } else {
                    kept.computeIfAbsent(topic, t -> new TreeMap<>()).put(partition, goal.epoch());
                }
            }
        }
        return new Holding<>(goal.epoch(), now.epoch(), waiting ? Step.UNRELEASED : Step.STABLE, kept, Map.of());
    }

    private Set<Integer> wanted(K topic) {
        return goal.topics().contains(topic) ? goal.partitions().getOrDefault(topic, Set.of()) : Set.of();
    }

    /** Without the epochs. */
    public static <K> Map<K, Set<Integer>> partitions(Map<K, Map<Integer, Integer>> held) {
        Map<K, Set<Integer>> plain = new HashMap<>();
        held.forEach((topic, partitions) -> plain.put(topic, partitions.keySet()));
        return plain;
    }
}
