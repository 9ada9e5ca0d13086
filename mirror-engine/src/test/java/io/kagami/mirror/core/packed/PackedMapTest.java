package io.kagami.mirror.core.packed;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.PartitionName;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PackedMapTest {
    private static final List<String> NAMES =
            List.of("", "a", "a\0", "aa", "ab", "b", "é€", "long".repeat(400), "long".repeat(400) + "er");
    private static final List<Integer> PARTITIONS =
            List.of(0, 127, 128, 16_383, 16_384, 1 << 21, 1 << 28, Integer.MAX_VALUE);

    private static String name(Random random) {
        return NAMES.get(random.nextInt(NAMES.size())) + (random.nextBoolean() ? "" : random.nextInt(12));
    }

    private static ByteBuffer value(Random random) {
        byte[] bytes = new byte[random.nextInt(50) == 0 ? 3_000 : random.nextInt(6)];
        random.nextBytes(bytes);
        return random.nextInt(20) == 0 ? null : ByteBuffer.wrap(bytes);
    }

    /** The maps grow in the first half of the steps, and shrink in the second. */
    private static <K> void change(Random random, int step, K key, Map<K, ByteBuffer> map, Map<K, ByteBuffer> model) {
        assertThat(map.containsKey(key)).isEqualTo(model.containsKey(key));
        assertThat(map.get(key)).isEqualTo(model.get(key));
        if (random.nextInt(10) < (step < 2_000 ? 8 : 1)) {
            ByteBuffer value = value(random);
            assertThat(map.put(key, value)).isEqualTo(model.put(key, value));
        } else {
            assertThat(map.remove(key)).isEqualTo(model.remove(key));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void itBehavesLikeASortedMap(int seed) {
        Random random = new Random(seed);
        PackedMap<PartitionName, ByteBuffer> map = new PackedMap<>(Codec.PARTITION, Codec.BUFFER);
        Map<PartitionName, ByteBuffer> model =
                new TreeMap<>(Comparator.comparing(PartitionName::topic).thenComparingInt(PartitionName::partition));
        for (int step = 0; step < 4_000; step++) {
            String topic = name(random);
            change(random, step, new PartitionName(topic, PARTITIONS.get(random.nextInt(8))), map, model);
            if (step % 20 == 0) {
                var ofTopic = model.entrySet().stream()
                        .filter(entry -> entry.getKey().topic().equals(topic))
                        .toList();
                assertThat(map.startingWith(key -> key.name(topic)).toList()).isEqualTo(ofTopic);
                assertThat(map.anyStartsWith(key -> key.name(topic))).isEqualTo(!ofTopic.isEmpty());
            }
            if (step % 500 == 0) {
                assertThat(List.copyOf(map.entrySet())).isEqualTo(List.copyOf(model.entrySet()));
            }
        }
        assertThat(map.size()).isEqualTo(model.size());
        map.keySet().removeIf(key -> true);
        assertThat(List.of(map.bytes(), map.valueBytes())).containsOnly(0L);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void anOffsetMapKnowsItsRowsAndForgetsUnusedNames(int seed) {
        Random random = new Random(seed);
        OffsetMap<GroupPartition, String, ByteBuffer> map = GroupPartition.newMap(Codec.BUFFER);
        Map<GroupPartition, ByteBuffer> model = new HashMap<>();
        for (int step = 0; step < 4_000; step++) {
            PartitionName at = new PartitionName("t" + random.nextInt(4), random.nextInt(3) - 1);
            change(random, step, new GroupPartition(name(random), at), map, model);
            if (step % 250 == 0) {
                assertSameRows(map, model);
                map.removeTopic(at.topic());
                model.keySet().removeIf(key -> key.at().topic().equals(at.topic()));
            }
        }
        map.removeTopics(topic -> true);
        assertThat(List.of(map.bytes(), map.rowCharacters(), map.longCharacters()))
                .containsOnly(0L);
    }

    private static void assertSameRows(
            OffsetMap<GroupPartition, String, ByteBuffer> map, Map<GroupPartition, ByteBuffer> model) {
        Map<GroupTopic, Map<Integer, ByteBuffer>> rows = new HashMap<>();
        model.forEach((key, value) -> rows.computeIfAbsent(rowOf(key), any -> new HashMap<>())
                .put(key.at().partition(), value));
        Map<GroupTopic, Map<Integer, ByteBuffer>> visited = new HashMap<>();
        map.forEachRow((key, row) -> assertThat(visited.put(rowOf(key), row)).isNull());
        assertThat(visited).isEqualTo(rows);
        rows.forEach((key, row) -> assertThat(map.row(key.topic(), key.group())).isEqualTo(row));
        assertThat(map.rowCount()).isEqualTo(rows.size());
        assertThat(Set.copyOf(map.groups()))
                .isEqualTo(rows.keySet().stream().map(GroupTopic::group).collect(Collectors.toSet()));
        assertThat(Set.copyOf(map.topics()))
                .isEqualTo(rows.keySet().stream().map(GroupTopic::topic).collect(Collectors.toSet()));
    }

    private static GroupTopic rowOf(GroupPartition key) {
        return new GroupTopic(key.group(), key.at().topic());
    }

    private static OffsetMap<GroupPartition, String, Long> offsets(String topic, int count) {
        OffsetMap<GroupPartition, String, Long> map = GroupPartition.newMap(Codec.NUMBER);
        IntStream.range(0, count).forEach(i -> map.put(key(topic, i), 1_000_000L + i));
        return map;
    }

    private static GroupPartition key(String topic, int number) {
        return new GroupPartition("g" + number / 100, new PartitionName(topic, number % 100));
    }

    @Test
    void anEntryStaysSmallAfterMostOthersHaveGone() {
        OffsetMap<GroupPartition, String, Long> map = offsets("t", 10_000);
        assertThat(map.bytes()).isLessThan(10 * 10_000);
        map.keySet().removeIf(key -> key.at().partition() % 25 != 0);
        assertThat(map.size()).isEqualTo(400);
        assertThat(map.bytes() - 100 * 71).isLessThan(14 * 400);
    }

    @Test
    void anIterationDoesNotContinueInTheTopicThatHasTakenItsNumber() {
        OffsetMap<GroupPartition, String, Long> map = offsets("t", 1_000);
        Iterator<Map.Entry<GroupPartition, Long>> entries = map.ofTopic("t").iterator();
        List<GroupPartition> seen = new ArrayList<>(List.of(entries.next().getKey()));
        map.removeTopic("t");
        map.putAll(offsets("other", 1_000));
        entries.forEachRemaining(entry -> seen.add(entry.getKey()));
        assertThat(seen).allMatch(key -> key.at().topic().equals("t"));
    }

    @Test
    void numbersOfAnySizeReturn() {
        Map<Long, Long> map = new PackedMap<>(Codec.NUMBER, Codec.NUMBER);
        List<Long> numbers = List.of(Long.MIN_VALUE, -1L, 0L, 63L, 64L, Long.MAX_VALUE);
        numbers.forEach(number -> map.put(number, number));
        assertThat(map).isEqualTo(numbers.stream().collect(Collectors.toMap(number -> number, number -> number)));
    }
}
