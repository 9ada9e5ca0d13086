package io.kagami.broker.core.group.assign;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.core.group.assign.Assignor.Subscriber;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class AssignorTest {
    private static final Uuid A = new Uuid(0, 1);
    private static final Uuid B = new Uuid(0, 2);
    private static final Uuid C = new Uuid(0, 3);

    private static Subscriber member(String id, Uuid... topics) {
        return new Subscriber(id, null, Set.of(topics), Map.of());
    }

    private static int size(Map<Uuid, Set<Integer>> partitions) {
        return partitions.values().stream().mapToInt(Set::size).sum();
    }

    @Test
    void aRangeIsCutInTheOrderOfInstancesThenOfMembers() {
        List<Subscriber> members = List.of(
                member("m3", A, B),
                new Subscriber("m9", "i1", Set.of(A, B), Map.of()),
                new Subscriber("m0", "i2", Set.of(A), Map.of()));
        assertThat(Assignor.RANGE.assign(members, Map.of(A, 7, B, 3)))
                .isEqualTo(Map.of(
                        "m9", Map.of(A, Set.of(0, 1, 2), B, Set.of(0, 1)),
                        "m0", Map.of(A, Set.of(3, 4)),
                        "m3", Map.of(A, Set.of(5, 6), B, Set.of(2))));
    }

    @Test
    void withFewerPartitionsThanMembersSomeGetNothing() {
        List<Subscriber> members = List.of(member("m1", A), member("m2", A));
        for (Assignor assignor : Assignor.values()) {
            assertThat(assignor.assign(members, Map.of(A, 1)))
                    .isEqualTo(Map.of("m1", Map.of(A, Set.of(0)), "m2", Map.of()));
        }
    }

    /** One member reads A, one A and B, one B and C; what the first gives away must travel over the second. */
    @Test
    void partitionsMoveOverMembersInBetween() {
        List<Subscriber> members = List.of(
                new Subscriber("m1", null, Set.of(A), Map.of(A, Set.of(0, 1, 2, 3))),
                new Subscriber("m2", null, Set.of(A, B), Map.of(B, Set.of(0, 1, 2))),
                new Subscriber("m3", null, Set.of(B, C), Map.of(C, Set.of(0, 1))));
        Map<String, Map<Uuid, Set<Integer>>> result = Assignor.UNIFORM.assign(members, Map.of(A, 4, B, 3, C, 2));
        assertThat(result.values()).extracting(AssignorTest::size).containsOnly(3);
    }

    @ParameterizedTest
    @CsvSource({"1,2,12", "2,3,12", "3,2,12", "5,4,7", "4,5,3"})
    void whoComesOrGoesMovesNoMoreThanNeeded(int before, int after, int partitions) {
        Map<String, Map<Uuid, Set<Integer>>> old = uniform(before, Map.of(), partitions);
        Map<String, Map<Uuid, Set<Integer>>> now = uniform(after, old, partitions);
        int kept = 0;
        for (int i = 0; i < Math.min(before, after); i++) {
            Set<Integer> both = new HashSet<>(old.get("m" + i).getOrDefault(A, Set.of()));
            both.retainAll(now.get("m" + i).getOrDefault(A, Set.of()));
            kept += both.size();
        }
        int possible = 0;
        for (int i = 0; i < Math.min(before, after); i++) {
            possible += Math.min(size(old.get("m" + i)), size(now.get("m" + i)));
        }
        assertThat(kept).isEqualTo(possible);
    }

    private static Map<String, Map<Uuid, Set<Integer>>> uniform(
            int members, Map<String, Map<Uuid, Set<Integer>>> before, int partitions) {
        List<Subscriber> list = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            list.add(new Subscriber("m" + i, null, Set.of(A), before.getOrDefault("m" + i, Map.of())));
        }
        return Assignor.UNIFORM.assign(list, Map.of(A, partitions));
    }

    static List<Long> seeds() {
        Long fixed = Long.getLong("seed");
        return fixed != null ? List.of(fixed) : new Random(1).longs(300).boxed().toList();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void everyPartitionHasOneOwnerWhoWantsItAndNobodyCanBeRelieved(long seed) {
        Random random = new Random(seed);
        Map<Uuid, Integer> partitions = new TreeMap<>();
        for (int i = 1 + random.nextInt(5); i > 0; i--) {
            partitions.put(new Uuid(7, i), 1 + random.nextInt(9));
        }
        List<Uuid> topics = new ArrayList<>(partitions.keySet());
        Map<String, Map<Uuid, Set<Integer>>> result = Map.of();
        for (int round = 0; round < 4; round++) {
            List<Subscriber> members = new ArrayList<>();
            Map<Uuid, Integer> read = new HashMap<>();
            for (int i = random.nextInt(7); i >= 0; i--) {
                Set<Uuid> wants = new TreeSet<>(topics);
                wants.removeIf(topic -> random.nextInt(3) == 0);
                wants.forEach(topic -> read.put(topic, partitions.get(topic)));
                members.add(new Subscriber("m" + i, null, wants, result.getOrDefault("m" + i, Map.of())));
            }
            for (Assignor assignor : Assignor.values()) {
                result = assignor.assign(members, read);
                check(members, read, result);
            }
            result = Assignor.UNIFORM.assign(members, read);
            checkEven(members, result);
        }
    }

    private static void check(
            List<Subscriber> members, Map<Uuid, Integer> read, Map<String, Map<Uuid, Set<Integer>>> result) {
        Map<Uuid, Set<Integer>> given = new HashMap<>();
        for (Subscriber member : members) {
            result.get(member.memberId()).forEach((topic, numbers) -> {
                assertThat(member.topics()).contains(topic);
                numbers.forEach(number -> assertThat(given.computeIfAbsent(topic, t -> new HashSet<>())
                                .add(number))
                        .as("only one owner of %s", number)
                        .isTrue());
            });
        }
        read.forEach((topic, count) -> assertThat(given.get(topic)).hasSize(count));
    }

    /** From nobody leads a way, partition by partition, to somebody with two less. */
    private static void checkEven(List<Subscriber> members, Map<String, Map<Uuid, Set<Integer>>> result) {
        for (Subscriber from : members) {
            Set<String> reached = new HashSet<>(Set.of(from.memberId()));
            for (int before = 0; before < reached.size(); ) {
                before = reached.size();
                for (String id : Set.copyOf(reached)) {
                    members.stream()
                            .filter(to -> result.get(id).keySet().stream().anyMatch(to.topics()::contains))
                            .forEach(to -> reached.add(to.memberId()));
                }
            }
            int most = size(result.get(from.memberId()));
            assertThat(reached)
                    .allSatisfy(id -> assertThat(size(result.get(id))).isGreaterThanOrEqualTo(most - 1));
        }
    }

    /** The second case exceeds the steps of the search. */
    @ParameterizedTest
    @CsvSource({"2, 30000, 1", "2000, 1, 30000"})
    @Tag("full")
    void manyPartitionsOfOneMemberAreSpreadEvenly(int count, int topics, int each) {
        Map<Uuid, Integer> partitions = new HashMap<>();
        IntStream.range(0, topics).forEach(i -> partitions.put(new Uuid(1, i), each));
        List<Subscriber> members = new ArrayList<>();
        IntStream.range(0, count)
                .forEach(i -> members.add(new Subscriber("m" + i, null, partitions.keySet(), Map.of())));
        members.set(
                0,
                new Subscriber(
                        "m0",
                        null,
                        partitions.keySet(),
                        Assignor.UNIFORM
                                .assign(members.subList(0, 1), partitions)
                                .get("m0")));
        assertThat(Assignor.UNIFORM.assign(members, partitions).values())
                .extracting(AssignorTest::size)
                .containsOnly(topics * each / count);
    }
}
