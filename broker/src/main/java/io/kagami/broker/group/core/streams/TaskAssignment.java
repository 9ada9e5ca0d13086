package io.kagami.broker.group.core.streams;

import io.kagami.broker.core.group.GroupKey;
import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The sticky assignor of streams groups. Members differ by at most one active task, and within that a task stays with its member or moves to one that has its
 * state. No process gets a task twice, so there may be fewer standbys than are wanted.
 */
public final class TaskAssignment {
    public static final String NAME = GroupKey.STICKY_ASSIGNOR;

    /** Taking from every subtopology in turn keeps the members' shares of each one even. */
    private static final Comparator<Task> BY_PARTITION =
            Comparator.comparingInt(Task::partition).thenComparing(Task::subtopology);

    /** It is comparable, so that a hash map stays fast when a client reports tasks with equal hashes. */
    public record Task(String subtopology, int partition) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            return BY_PARTITION.compare(this, other);
        }
    }

    /**
     * A member of the group.
     *
     * @param before its previous target
     * @param offsets how far the local state of its process has come
     */
    public record Client(
            String memberId, String processId, Map<TaskKey, Set<Integer>> before, Map<Task, Long> offsets) {}

    private static final class Instance {
        final Set<Task> tasks = new HashSet<>();
        final NavigableSet<Holder> members = new TreeSet<>(
                Comparator.<Holder>comparingInt(holder -> holder.tasks).thenComparing(holder -> holder.memberId));

        double load() {
            return (double) tasks.size() / members.size();
        }
    }

    private static final class Holder {
        final String memberId;
        final Instance process;
        final Map<TaskKey, Set<Integer>> target = new TreeMap<>();
        int tasks;

        Holder(String memberId, Instance process) {
            this.memberId = memberId;
            this.process = process;
        }
    }

    /** A member that has state of a task. */
    private record Claim(Holder holder, boolean standby, long offset) {}

    private final Map<String, Holder> holders = new TreeMap<>();
    private final Map<String, Instance> processes = new HashMap<>();
    private final Set<Instance> byLoad =
            new TreeSet<>(Comparator.<Instance>comparingInt(process -> process.members.first().tasks)
                    .thenComparingDouble(Instance::load)
                    .thenComparing(process -> process.members.first().memberId));
    private final Map<Task, Holder> wasActive = new HashMap<>();
    private final Map<Task, List<Claim>> claims = new HashMap<>();
    /** Each member gets this many active tasks. */
    private int share;
    /** This many more members get one more. */
    private int surplus;

    private TaskAssignment(List<Client> clients) {
        for (Client client : clients) {
            Holder holder =
                    new Holder(client.memberId(), processes.computeIfAbsent(client.processId(), id -> new Instance()));
            holder.process.members.add(holder);
            holders.put(client.memberId(), holder);
            client.before()
                    .forEach((key, partitions) -> partitions.forEach(partition -> {
                        Task task = new Task(key.subtopology(), partition);
                        if (key.role() == Role.ACTIVE) {
                            wasActive.put(task, holder);
                        } else {
                            claim(task, new Claim(holder, true, client.offsets().getOrDefault(task, 0L)));
                        }
                    }));
            client.offsets().forEach((task, offset) -> claim(task, new Claim(holder, false, offset)));
        }
        byLoad.addAll(processes.values());
        claims.values()
                .forEach(all -> all.sort(Comparator.comparing(Claim::standby)
                        .thenComparingLong(Claim::offset)
                        .reversed()));
    }

    private void claim(Task task, Claim claim) {
        claims.computeIfAbsent(task, any -> new ArrayList<>()).add(claim);
    }

    /**
     * Returns the target of every member.
     *
     * @param clients at least one
     * @param taskCounts by subtopology
     * @param stateful the subtopologies with a changelog
     */
    public static Map<String, Map<TaskKey, Set<Integer>>> assign(
            List<Client> clients, Map<String, Integer> taskCounts, Set<String> stateful, int standbyReplicas) {
        List<Task> tasks = new ArrayList<>();
        new TreeMap<>(taskCounts).forEach((id, count) -> IntStream.range(0, count)
                .forEach(partition -> tasks.add(new Task(id, partition))));
        TaskAssignment assignment = new TaskAssignment(clients);
        assignment.assignActive(tasks);
        assignment.assignStandbys(
                tasks.stream()
                        .filter(task -> stateful.contains(task.subtopology()))
                        .toList(),
                Math.min(standbyReplicas, assignment.processes.size() - 1),
                tasks.size());
        Map<String, Map<TaskKey, Set<Integer>>> targets = new TreeMap<>();
        assignment.holders.forEach((memberId, holder) -> targets.put(memberId, holder.target));
        return targets;
    }

    private void assignActive(List<Task> tasks) {
        share = tasks.size() / holders.size();
        surplus = tasks.size() % holders.size();
        Set<Task> open = new LinkedHashSet<>(tasks);
        List<Task> inTurn = tasks.stream().sorted(BY_PARTITION).toList();
        for (Task task : inTurn) {
            Holder holder = wasActive.get(task);
            if (holder != null && hasActiveRoom(holder)) {
                giveActive(holder, task);
                open.remove(task);
            }
        }
        for (Task task : inTurn) {
            Optional<Holder> holder =
                    withState(task).filter(this::hasActiveRoom).findFirst();
            if (holder.isPresent() && open.remove(task)) {
                giveActive(holder.get(), task);
            }
        }
        open.forEach(task -> giveActive(leastLoaded(task), task));
    }

    private boolean hasActiveRoom(Holder holder) {
        return holder.tasks < share || (holder.tasks == share && surplus > 0);
    }

    private void giveActive(Holder holder, Task task) {
        if (holder.tasks == share) {
            surplus--;
        }
        give(holder, task, Role.ACTIVE);
    }

    /** @param replicas less than the number of processes */
    private void assignStandbys(List<Task> tasks, int replicas, int activeTasks) {
        int tasksMax = (activeTasks + tasks.size() * replicas + holders.size() - 1) / holders.size();
        List<Task> open = new ArrayList<>();
        for (Task task : tasks) {
            for (int replica = 0; replica < replicas; replica++) {
                Stream.concat(Stream.ofNullable(wasActive.get(task)), withState(task))
                        .filter(holder -> holder.tasks < tasksMax && !holder.process.tasks.contains(task))
                        .findFirst()
                        .ifPresentOrElse(holder -> give(holder, task, Role.STANDBY), () -> open.add(task));
            }
        }
        open.forEach(task -> give(leastLoaded(task), task, Role.STANDBY));
    }

    /** Those with the most recent state come first. */
    private Stream<Holder> withState(Task task) {
        return claims.getOrDefault(task, List.of()).stream().map(Claim::holder);
    }

    private Holder leastLoaded(Task task) {
        return byLoad.stream()
                .filter(process -> !process.tasks.contains(task))
                .findFirst()
                .orElseThrow()
                .members
                .first();
    }

    private void give(Holder holder, Task task, Role role) {
        byLoad.remove(holder.process);
        holder.process.members.remove(holder);
        holder.target
                .computeIfAbsent(new TaskKey(role, task.subtopology()), key -> new TreeSet<>())
                .add(task.partition());
        holder.tasks++;
        holder.process.tasks.add(task);
        holder.process.members.add(holder);
        byLoad.add(holder.process);
    }
}
