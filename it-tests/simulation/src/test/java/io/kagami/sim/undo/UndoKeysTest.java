package io.kagami.sim.undo;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.PARTITIONS;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.mirror.TargetWorld.refusal;
import static io.kagami.sim.undo.UndoWorld.SYNCS_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.KeyHash;
import io.kagami.mirror.push.leader.KeyHashing;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.cut.StopKiller;
import io.kagami.sim.undo.UndoWorld.Snapshot;
import io.kagami.sim.world.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the keys of a recreated topic are appended. */
class UndoKeysTest {
    private static final int OLD_KEYS = 40;

    private interface Partitioner {
        int of(int key, int partitions);
    }

    private static final Partitioner CUSTOM = (key, partitions) -> key % partitions;

    private static Partitioner hashing(KeyHash hash) {
        return (key, partitions) -> KeyHashing.partitionOf(hash, Utils.utf8("k" + key), partitions);
    }

    /** An application, and the values that it has written for each key. */
    private record Producer(UndoWorld world, Partitioner partitioner, Map<String, List<String>> written) {
        Producer(UndoWorld world, Partitioner partitioner) {
            this(world, partitioner, new TreeMap<>());
            world.source.create(TOPIC, PARTITIONS);
            write(0, OLD_KEYS);
            world.mirror.startMirror();
            world.settle();
        }

        /** Several keys share a batch. */
        void write(int from, int to) {
            int partitions = world.source.logs(TOPIC).size();
            for (int partition = 0; partition < partitions; partition++) {
                List<SimpleRecord> batch = new ArrayList<>();
                for (int key = from; key < to; key++) {
                    if (partitioner.of(key, partitions) == partition) {
                        batch.add(world.record("k" + key, "v"));
                        written.computeIfAbsent("k" + key, any -> new ArrayList<>())
                                .add(Utils.utf8(batch.get(batch.size() - 1).value()));
                    }
                }
                if (!batch.isEmpty()) {
                    world.log(partition).put(batch.toArray(SimpleRecord[]::new));
                }
            }
            world.mirror.run(1_000);
        }

        void recreate(int partitions) {
            world.source.delete(TOPIC);
            world.source.create(TOPIC, partitions);
        }

        /** Each key has all its values once and in order, in the partition to which the application will write it. */
        void requireInPlace(IntFunction<Map<Long, SimpleRecord>> logs) {
            Map<String, List<String>> found = new TreeMap<>();
            IntStream.range(0, PARTITIONS)
                    .forEach(partition -> logs.apply(partition).values().forEach(record -> {
                        String key = Utils.utf8(record.key());
                        assertThat(partitioner.of(Integer.parseInt(key.substring(1)), PARTITIONS))
                                .as(key)
                                .isEqualTo(partition);
                        found.computeIfAbsent(key, any -> new ArrayList<>()).add(Utils.utf8(record.value()));
                    }));
            assertThat(found).isEqualTo(written);
        }
    }

    @ParameterizedTest
    @CsvSource({"MURMUR2, 1", "CRC32, 5", "FNV1A, 3"})
    void oldAndNewKeysGoWhereTheirHashPutsThem(KeyHash hash, int partitions) {
        UndoWorld.simulate(1, world -> {
            Producer producer = new Producer(world, hashing(hash));
            producer.recreate(partitions);
            producer.write(OLD_KEYS / 2, 2 * OLD_KEYS);

            ok(world.undo());

            producer.requireInPlace(world::onSource);
        });
    }

    @Test
    void aTopicThatHasGrownToTheOldCountIsPlacedToo() {
        UndoWorld.simulate(1, world -> {
            Producer producer = new Producer(world, CUSTOM);
            producer.recreate(1);
            producer.write(0, 10);
            world.source.addPartition(TOPIC, world.source.topics.get(TOPIC));
            producer.write(5, 15);

            ok(world.undo());

            producer.requireInPlace(world::onSource);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewKeyOfAnUnknownPartitionerIsARefusalThatChangesNothing(boolean afterThePreview) {
        UndoWorld.simulate(1, world -> {
            Producer producer = new Producer(world, CUSTOM);
            producer.recreate(1);
            producer.write(0, 10);
            ok(world.undo(null, Permit.DRY_RUN));
            Runnable newKey = () -> producer.write(OLD_KEYS, OLD_KEYS + 1);
            long startMs = world.mirror.nowMs();
            if (!afterThePreview) {
                newKey.run();
                assertThat(refusal(world.undo(null, Permit.DRY_RUN))).containsExactly(StatusCode.TAIL_KEYS_UNPLACED);
            }

            assertThat(refusal(
                            afterThePreview
                                    ? world.undoDespite(null, () -> world.mirror.nowMs() > startMs + 10_000, newKey)
                                    : world.undo()))
                    .containsExactly(StatusCode.TAIL_KEYS_UNPLACED);

            Snapshot after = world.snapshot();
            assertThat(after.records())
                    .singleElement()
                    .satisfies(records -> assertThat(records).hasSize(11));
            assertThat(world.mirror.topic(TOPIC).mirrored()).isTrue();
        });
    }

    @ParameterizedTest
    @CsvSource({"0, true, 3", "1, false, 3", "1, true, 1", "3, false, 1"})
    @Tag("full")
    void aCrashBetweenAnAppendAndItsProgressRepeatsNoRecord(int earlierAppends, boolean hashed, int nodes) {
        UndoWorld.simulate(nodes, world -> {
            Producer producer = new Producer(world, hashed ? hashing(KeyHash.MURMUR2) : CUSTOM);

            producer.recreate(3);
            producer.write(0, OLD_KEYS);
            producer.write(0, OLD_KEYS);

            StopKiller killer = new StopKiller(world.simulated, Node::kill);
            killer.aim("append:before-progress", StopKiller.Victim.COORDINATOR, earlierAppends);
            ok(world.undoDespite(null, () -> !killer.isAimed(), world.mirror::restartAll));

            producer.requireInPlace(world::onSource);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aSalvageAppendsKeysInTheirPlaceAndRefusesOthers(int partitions) {
        UndoWorld.simulate(1, world -> {
            Producer producer = new Producer(world, CUSTOM);
            ok(world.mirror.operator.stop(TOPIC));
            producer.recreate(partitions);
            String[] command = {"mirrors", "salvage", "m", "--topics", TOPIC, "--append"};

            for (int first : List.of(0, 1)) {
                // The first run lists only a key that stays at home.
                producer.write(0, 1 + 20 * first);
                world.mirror.run(SYNCS_MS);
                assertThat(world.mirror.operator.cli(command).exitCode()).isZero();
                producer.requireInPlace(world::onKagami);
                world.mirror.crash(true);
                world.mirror.run(SYNCS_MS);
            }

            long end = world.mirror.log(TOPIC, 0).end();
            producer.write(OLD_KEYS - 2, OLD_KEYS + 2);
            assertThat(world.mirror.operator.cli(command).exitCode()).isEqualTo(1);
            assertThat(world.mirror.log(TOPIC, 0).end()).isEqualTo(end);
        });
    }
}
