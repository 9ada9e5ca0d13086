package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.LocalGroups.Standing;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Groups of the simulated broker; they survive crashes. */
final class SimGroups implements LocalGroups {
    final Map<String, Map<At, Committed>> groups = new TreeMap<>();
    /** The topics that live members of each group subscribe to. */
    final Map<String, Set<String>> subscriptions = new HashMap<>();

    boolean unavailable;
    /** If set, replaces the response to {@link #standings}. */
    Supplier<CompletionStage<Map<String, Standing>>> brokenStandings;

    private final Sim sim;
    private final Set<Runnable> running = new LinkedHashSet<>();
    /** Both null when nobody looks on. */
    Auditor auditor;

    SimSourceGroups source;

    SimGroups(Sim sim) {
        this.sim = sim;
    }

    private <T> CompletionStage<T> later(Supplier<T> work) {
        if (unavailable) {
            return CompletableFuture.failedFuture(Errors.COORDINATOR_NOT_AVAILABLE.exception());
        }
        CompletableFuture<T> future = new CompletableFuture<>();
        Runnable run = () -> {
            try {
                future.complete(work.get());
            } catch (RuntimeException e) {
                future.completeExceptionally(e);
            }
        };
        running.add(run);
        sim.after(sim.latency(10), () -> {
            if (running.remove(run)) {
                run.run();
            }
        });
        return future;
    }

    /** What is being written when the process ends is there afterwards, or not. */
    void die() {
        List.copyOf(running).stream().filter(write -> sim.chance(0.5)).forEach(Runnable::run);
        running.clear();
    }

    @Override
    public CompletionStage<Standing> standing(String group, Collection<At> partitions) {
        return later(() -> ofPartitions(group, partitions));
    }

    private Standing ofPartitions(String group, Collection<At> partitions) {
        Standing standing = ofTopics(group, partitions.stream().map(At::topic).collect(Collectors.toSet()));
        standing.offsets().keySet().retainAll(partitions);
        return standing;
    }

    private Standing ofTopics(String group, Set<String> topics) {
        Map<At, Committed> found = new HashMap<>(groups.getOrDefault(group, Map.of()));
        found.keySet().removeIf(at -> !topics.contains(at.topic()));
        Set<String> subscribed = new HashSet<>(subscriptions.getOrDefault(group, Set.of()));
        subscribed.retainAll(topics);
        return new Standing(subscribed, found);
    }

    @Override
    public CompletionStage<Map<String, Standing>> standings(Set<String> topics) {
        if (brokenStandings != null) {
            return brokenStandings.get();
        }
        return later(() -> Stream.concat(groups.keySet().stream(), subscriptions.keySet().stream())
                .distinct()
                .collect(Collectors.toMap(group -> group, group -> ofTopics(group, topics))));
    }

    @Override
    public CompletionStage<Set<At>> commit(String group, Map<At, Change> changes) {
        return later(() -> commitNow(group, changes));
    }

    Set<At> commitNow(String group, Map<At, Change> changes) {
        Standing before = ofPartitions(group, changes.keySet());
        Set<At> applied = new HashSet<>();
        changes.forEach((at, change) -> {
            if (change.appliesTo(before, at)) {
                look(group, at, before.offsets().get(at), change.to());
                groups.computeIfAbsent(group, g -> new HashMap<>()).put(at, change.to());
                applied.add(at);
            }
        });
        return applied;
    }

    /** Simulated commits are durable at once, so this only takes time. */
    @Override
    public CompletionStage<Void> flush() {
        return later(() -> null);
    }

    private void look(String group, At at, Committed before, Committed now) {
        if (auditor != null) {
            long from = before == null ? -1 : before.offset();
            boolean back = now.offset() < from && source.changed(group, at);
            auditor.committed(group, at, from, now.offset(), now.leaderEpoch(), back);
        }
    }

    @Override
    public CompletionStage<List<Rewound>> rewind(String topic, int partition, long toOffset, int leaderEpoch) {
        return later(() -> rewindNow(new At(topic, partition), toOffset, leaderEpoch));
    }

    List<Rewound> rewindNow(At at, long toOffset, int leaderEpoch) {
        List<Rewound> rewound = new ArrayList<>();
        groups.forEach((group, offsets) -> {
            Committed before = offsets.get(at);
            if (before != null && before.offset() > toOffset) {
                offsets.put(at, new Committed(toOffset, leaderEpoch, before.metadata()));
                rewound.add(new Rewound(group, before.offset()));
            }
        });
        return rewound;
    }

    @Override
    public CompletionStage<Map<String, Committed>> committed(String topic, int partition) {
        return later(() -> {
            Map<String, Committed> found = new TreeMap<>();
            groups.forEach((group, offsets) -> {
                Committed committed = offsets.get(new At(topic, partition));
                if (committed != null) {
                    found.put(group, committed);
                }
            });
            return found;
        });
    }
}
