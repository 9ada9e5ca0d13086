package io.kagami.broker.core.group.assign;

import io.kagami.broker.core.group.assign.Assignor.Subscriber;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * Members keep what they have and still want; what is left goes to the least loaded subscriber; then partitions move from loaded to less
 * loaded members, where needed over others in between, until no such way makes it more even. With equal subscriptions two members differ
 * by one partition at most.
 */
final class UniformAssignment {
    /** Bounds the searches of one assignment. Beyond it, all partitions are given out anew, which needs no search but moves more of them. */
    private static final long STEPS_MAX = 20_000_000;

    /** Topics with the same subscribers, whose partitions are therefore interchangeable. */
    private static final class Pool {
        final int number;
        /** Indexes into the loads. */
        final BitSet readers;

        final int size;
        final List<Uuid> topics = new ArrayList<>();
        int lastSearch;

        Pool(int number, BitSet readers) {
            this.number = number;
            this.readers = readers;
            this.size = readers.cardinality();
        }
    }

    private record Partition(Uuid topic, int number) {}

    /** One member while the assignment is made. */
    private static final class Load {
        final Subscriber subscriber;
        final Map<Pool, TreeSet<Partition>> has = new TreeMap<>(Comparator.comparingInt(pool -> pool.number));
        int size;
        // The last search that came here found that the giver can pass on a partition of this pool.
        int lastSearch;
        Load giver;
        Pool through;

        Load(Subscriber subscriber) {
            this.subscriber = subscriber;
        }

        void add(Pool pool, Partition partition) {
            has.computeIfAbsent(pool, any -> new TreeSet<>(FIRST_TO_MOVE)).add(partition);
            size++;
        }

        Partition take(Pool pool) {
            Partition partition = has.get(pool).pollFirst();
            if (has.get(pool).isEmpty()) {
                has.remove(pool);
            }
            size--;
            return partition;
        }
    }

    private static final Comparator<Partition> FIRST_TO_MOVE =
            Comparator.comparing(Partition::topic).thenComparingInt(partition -> -partition.number());
    private static final Comparator<Load> LIGHTEST_FIRST =
            Comparator.<Load>comparingInt(load -> load.size).thenComparing(load -> load.subscriber.memberId());

    private final Map<Uuid, Integer> partitions;
    private final List<Load> loads;
    private final Map<BitSet, Pool> pools = new LinkedHashMap<>();
    private final Map<Uuid, Pool> poolOf = new HashMap<>();
    private int searches;
    private long steps;

    UniformAssignment(List<Subscriber> subscribers, Map<Uuid, Integer> partitions) {
        this.partitions = partitions;
        loads = subscribers.stream()
                .sorted(Comparator.comparing(Subscriber::memberId))
                .map(Load::new)
                .toList();
        Map<Uuid, BitSet> readers = new HashMap<>();
        for (int i = 0; i < loads.size(); i++) {
            for (Uuid topic : loads.get(i).subscriber.topics()) {
                readers.computeIfAbsent(topic, any -> new BitSet()).set(i);
            }
        }
        new TreeMap<>(readers).forEach((topic, members) -> {
            Pool pool = pools.computeIfAbsent(members, any -> new Pool(pools.size(), members));
            pool.topics.add(topic);
            poolOf.put(topic, pool);
        });
    }

    Map<String, Map<Uuid, Set<Integer>>> make() {
        giveOut(keep());
        if (!balance()) {
            for (Load load : loads) {
                load.has.clear();
                load.size = 0;
            }
            giveOut(Set.of());
        }
        Map<String, Map<Uuid, Set<Integer>>> result = new HashMap<>();
        for (Load load : loads) {
            Map<Uuid, Set<Integer>> target = new TreeMap<>();
            load.has.values().stream().flatMap(Set::stream).forEach(partition -> target.computeIfAbsent(
                            partition.topic(), any -> new TreeSet<>())
                    .add(partition.number()));
            result.put(load.subscriber.memberId(), target);
        }
        return result;
    }

    /** Gives the members what they had and still want, and returns those partitions. */
    private Set<Partition> keep() {
        Set<Partition> kept = new HashSet<>();
        for (int i = 0; i < loads.size(); i++) {
            Load load = loads.get(i);
            for (Map.Entry<Uuid, Set<Integer>> before : load.subscriber.before().entrySet()) {
                Uuid topic = before.getKey();
                Pool pool = poolOf.get(topic);
                if (pool != null && pool.readers.get(i)) {
                    before.getValue().stream()
                            .filter(number -> number < partitions.get(topic))
                            .map(number -> new Partition(topic, number))
                            .filter(kept::add)
                            .forEach(partition -> load.add(pool, partition));
                }
            }
        }
        return kept;
    }

    /** Topics with few readers first: they have the least choice. */
    private void giveOut(Set<Partition> kept) {
        for (Pool pool : pools.values().stream()
                .sorted(Comparator.comparingInt(each -> each.size))
                .toList()) {
            PriorityQueue<Load> lightest = new PriorityQueue<>(LIGHTEST_FIRST);
            pool.readers.stream().mapToObj(loads::get).forEach(lightest::add);
            for (Uuid topic : pool.topics) {
                for (int number = 0; number < partitions.get(topic); number++) {
                    Partition partition = new Partition(topic, number);
                    if (!kept.contains(partition)) {
                        Load load = lightest.remove();
                        load.add(pool, partition);
                        lightest.add(load);
                    }
                }
            }
        }
    }

    /** Moves partitions away from the heaviest members. Returns false if that takes too many steps. */
    private boolean balance() {
        TreeSet<Load> open = new TreeSet<>(LIGHTEST_FIRST);
        open.addAll(loads);
        while (!open.isEmpty() && steps <= STEPS_MAX) {
            Load from = open.pollLast();
            List<Load> reached = reachableFrom(from);
            Load lightest = Collections.min(reached, Comparator.comparingInt(load -> load.size));
            if (lightest.size + 1 >= from.size) {
                // None of these can be relieved, now or later: they reach only each other.
                reached.forEach(open::remove);
            } else {
                open.remove(lightest);
                // The sizes in between stay as they are.
                for (Load to = lightest; to != from; to = to.giver) {
                    to.add(to.through, to.giver.take(to.through));
                }
                open.add(from);
                open.add(lightest);
            }
        }
        return open.isEmpty();
    }

    /** The member, and those that it can pass a partition to, directly or over others. The nearest come first. */
    private List<Load> reachableFrom(Load from) {
        from.lastSearch = ++searches;
        List<Load> reached = new ArrayList<>(List.of(from));
        for (int next = 0; next < reached.size() && reached.size() < loads.size(); next++) {
            Load giver = reached.get(next);
            for (Pool pool : giver.has.keySet()) {
                steps++;
                if (pool.lastSearch != searches) {
                    visit(pool, giver, reached);
                }
            }
        }
        return reached;
    }

    private void visit(Pool pool, Load giver, List<Load> reached) {
        pool.lastSearch = searches;
        steps += pool.size;
        for (int i = pool.readers.nextSetBit(0); i >= 0; i = pool.readers.nextSetBit(i + 1)) {
            Load reader = loads.get(i);
            if (reader.lastSearch != searches) {
                reader.lastSearch = searches;
                reader.giver = giver;
                reader.through = pool;
                reached.add(reader);
            }
        }
    }
}
