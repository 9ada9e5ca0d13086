package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * Divides the topics of an undo into those that can finish by themselves. Topics stay together if a transactional producer writes to both, or if a
 * group reads both: once restarted, its members would block the other topic. Used on the mirror's loop only.
 */
record UndoTies(UndoContext context, OperationRequest request, UndoReview review) {
    /** Each unit runs operations of its own, of which a mirror can have only so many. */
    private static final int UNITS_MAX = 64;

    private record Producer(long id) {}

    private record Group(String id) {}

    /** The topics that an earlier release has stopped share the empty name. */
    private record EarlierUnit(String name) {}

    private record Unit(NavigableSet<String> topics, Set<Object> ties) {}

    /** Completes with the units, each in the order of its names, when they are stored. A preview stores nothing. */
    CompletableFuture<List<List<String>>> units(NavigableSet<String> names) {
        StoredUnits stored = context.units();
        Map<String, Set<Object>> ties = new TreeMap<>();
        for (String name : names) {
            ties.put(name, new HashSet<>());
            if (stored.has(request.id()) || context.isUnderWay(name)) {
                ties.get(name).add(new EarlierUnit(stored.unitOf(name).orElse("")));
            }
        }
        if (stored.has(request.id())) {
            return completedFuture(divide(ties));
        }
        // The groups of a point get their offsets together.
        boolean together =
                names.size() < 2 || request.selection().permits().contains(Mark.TO_POINT) || !stored.isSupported();
        return (together
                        ? completedFuture(names.isEmpty() ? List.<List<String>>of() : List.of(List.copyOf(names)))
                        : read(ties))
                .thenCompose(units -> request.isDryRun()
                        ? completedFuture(units)
                        : context.retry(() -> stored.put(request.id(), units)).thenApply(done -> units));
    }

    private CompletableFuture<List<List<String>>> read(Map<String, Set<Object>> ties) {
        List<String> known = ties.keySet().stream().filter(review::hasCopy).toList();
        List<String> mirrored =
                known.stream().filter(name -> !context.isUnderWay(name)).toList();
        return context.transactionalProducers(mirrored)
                .thenAccept(producers -> producers.forEach(
                        (name, ids) -> ids.forEach(id -> ties.get(name).add(new Producer(id)))))
                .thenCompose(added -> context.flow()
                        .each(
                                known,
                                UndoContext.TOPICS_AT_ONCE,
                                name -> context.retry(() -> context.target().groups(review.copyOf(name)))
                                        .thenAccept(groups -> groups.keySet()
                                                .forEach(id -> ties.get(name).add(new Group(id))))))
                .thenApply(added -> divide(ties));
    }

    private static List<List<String>> divide(Map<String, Set<Object>> ties) {
        List<Unit> units = new ArrayList<>();
        ties.forEach((name, own) -> {
            Unit joined = new Unit(new TreeSet<>(Set.of(name)), new HashSet<>(own));
            List<Unit> tied = units.stream()
                    .filter(unit -> !Collections.disjoint(unit.ties(), own))
                    .toList();
            for (Unit unit : tied) {
                joined.topics().addAll(unit.topics());
                joined.ties().addAll(unit.ties());
            }
            units.removeAll(tied);
            units.add(joined);
        });
        for (int number = UNITS_MAX; number < units.size(); number++) {
            units.get(number % UNITS_MAX).topics().addAll(units.get(number).topics());
        }
        return units.stream()
                .limit(UNITS_MAX)
                .map(unit -> List.copyOf(unit.topics()))
                .toList();
    }
}
