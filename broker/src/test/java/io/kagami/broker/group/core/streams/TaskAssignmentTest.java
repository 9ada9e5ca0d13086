package io.kagami.broker.group.core.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.record.TaskKey;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.group.core.streams.TaskAssignment.Client;
import io.kagami.broker.group.core.streams.TaskAssignment.Task;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class TaskAssignmentTest {
    private static final TaskKey ACTIVE = new TaskKey(Role.ACTIVE, "0");
    private static final TaskKey STANDBY = new TaskKey(Role.STANDBY, "0");

    private static List<Task> tasks(Map<TaskKey, Set<Integer>> target, Role role) {
        return TaskKey.list(
                        target, role, (id, partitions) -> partitions.stream().map(partition -> new Task(id, partition)))
                .stream()
                .flatMap(tasks -> tasks)
                .toList();
    }

    @Property(tries = 200, seed = "1")
    void everyTaskIsActiveOnceEvenlyAndStaysAndNoProcessHasItTwice(@ForAll long seed) {
        Random random = new Random(seed);
        Map<String, Integer> counts = Map.of("0", 1 + random.nextInt(12), "1", 1 + random.nextInt(12));
        int standbys = random.nextInt(3);
        Map<String, String> processes = new TreeMap<>();
        Map<String, Map<TaskKey, Set<Integer>>> before = Map.of();
        for (int round = 0; round < 8; round++) {
            processes.put("m" + round, "p" + random.nextInt(4));
            boolean left = round > 0 && processes.remove("m" + random.nextInt(3 * round), "p" + random.nextInt(4));
            if (processes.isEmpty()) {
                continue;
            }
            List<Client> clients = new ArrayList<>();
            for (Map.Entry<String, String> member : processes.entrySet()) {
                clients.add(new Client(
                        member.getKey(), member.getValue(), before.getOrDefault(member.getKey(), Map.of()), Map.of()));
            }
            Map<String, Map<TaskKey, Set<Integer>>> targets =
                    TaskAssignment.assign(clients, counts, Set.of("0"), standbys);

            int total = counts.get("0") + counts.get("1");
            Map<String, List<Task>> byProcess = new HashMap<>();
            for (Client client : clients) {
                List<Task> active = tasks(targets.get(client.memberId()), Role.ACTIVE);
                assertThat(active)
                        .hasSizeBetween(total / clients.size(), (total + clients.size() - 1) / clients.size());
                if (!left && !client.before().isEmpty()) {
                    assertThat(active).isSubsetOf(tasks(client.before(), Role.ACTIVE));
                }
                byProcess
                        .computeIfAbsent(client.processId(), id -> new ArrayList<>())
                        .addAll(active);
                byProcess.get(client.processId()).addAll(tasks(targets.get(client.memberId()), Role.STANDBY));
            }
            assertThat(byProcess.values()).allSatisfy(tasks -> assertThat(tasks).doesNotHaveDuplicates());
            assertThat(targets.values())
                    .flatMap(target -> tasks(target, Role.ACTIVE))
                    .hasSize(total)
                    .doesNotHaveDuplicates();
            assertThat(targets.values())
                    .flatMap(target -> tasks(target, Role.STANDBY))
                    .hasSize(counts.get("0") * Math.min(standbys, byProcess.size() - 1))
                    .allMatch(task -> task.subtopology().equals("0"));
            before = targets;
        }
    }

    @Test
    void anOrphanedTaskGoesToItsStandbyOrElseToTheMostRecentState() {
        Map<String, Map<TaskKey, Set<Integer>>> targets = TaskAssignment.assign(
                List.of(
                        new Client("a", "a", Map.of(), Map.of(new Task("0", 0), 5L, new Task("0", 1), 99L)),
                        new Client("b", "b", Map.of(), Map.of(new Task("0", 0), 9L)),
                        new Client("c", "c", Map.of(STANDBY, Set.of(1)), Map.of())),
                Map.of("0", 2),
                Set.of("0"),
                0);
        assertThat(targets)
                .isEqualTo(Map.of("a", Map.of(), "b", Map.of(ACTIVE, Set.of(0)), "c", Map.of(ACTIVE, Set.of(1))));
    }

    @Test
    void fewTasksAreSpreadOverProcesses() {
        List<Client> clients = Stream.of("a1", "a2", "b1", "b2")
                .map(id -> new Client(id, id.substring(0, 1), Map.of(), Map.of()))
                .toList();
        assertThat(TaskAssignment.assign(clients, Map.of("0", 2), Set.of(), 0))
                .containsEntry("a1", Map.of(ACTIVE, Set.of(0)))
                .containsEntry("b1", Map.of(ACTIVE, Set.of(1)));
    }
}
