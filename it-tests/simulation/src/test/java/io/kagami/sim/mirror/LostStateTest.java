package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.Stops.assertStopped;
import static io.kagami.sim.mirror.Stops.mirrored;
import static io.kagami.sim.mirror.Stops.receipt;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.world.Node;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The mirror's internal topics lose their newest records, while the metadata keeps its own. */
class LostStateTest {
    private static final String SEGMENT = "00000000000000000000.log";

    private interface Edit {
        void apply(Path data) throws IOException;
    }

    private static void editDisk(MirrorWorld world, Edit edit) {
        try (SimFileSystem files = world.world.node(1).machine().files()) {
            edit.apply(files.getPath(Node.DATA));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the action that resets the mirror's internal topics to their present records. */
    private static Runnable backUp(MirrorWorld world) {
        Map<String, byte[]> segments = new TreeMap<>();
        editDisk(world, data -> {
            for (String log : List.of(
                    OwnTopics.MIRROR_STATE + "-0", OwnTopics.MIRROR_STATE + "-1", OwnTopics.MIRROR_LEDGER + "-0")) {
                Path segment = data.resolve(log).resolve(SEGMENT);
                segments.put(log, Files.exists(segment) ? Files.readAllBytes(segment) : new byte[0]);
            }
        });
        return () -> editDisk(world, data -> {
            for (Map.Entry<String, byte[]> log : segments.entrySet()) {
                if (Files.exists(data.resolve(log.getKey()))) {
                    Files.write(data.resolve(log.getKey()).resolve(SEGMENT), log.getValue());
                }
            }
        });
    }

    @Test
    void aWritablePartitionIsStoppedAgainWithoutTouchingItsLog() {
        simulate(world -> {
            mirrored(world);
            Runnable rollBack = backUp(world);
            ok(world.operator.stop("t0"));
            List<Long> ends = List.of(world.applications.produce("t0", 0) + 1, world.applications.produce("t0", 1) + 1);
            world.kill(world.world.node(1), false);
            rollBack.run();
            world.restartAll();
            world.run(10_000);

            assertThat(world.states("t0")).allMatch(Lifecycle::wasRolledBack);
            for (int partition = 0; partition < 2; partition++) {
                assertThat(world.log("t0", partition).end()).isEqualTo(ends.get(partition));
                assertThat(world.auditor.stores().position(world.topic("t0").id(), partition))
                        .isNull();
            }
            assertThat(receipt(world, "t0").partitions()).hasSize(2).allSatisfy(row -> {
                assertThat(row.lastMirroredOffset()).isEqualTo(-1);
                assertThat(row.remark())
                        .contains(StatusCode.STOP_STATE_LOST.of().text());
            });
        });
    }

    /** The contents of an offline log are unknown, so it cannot be stopped as an empty log. */
    @Test
    void anOfflineLogWithoutAStateGoesThroughTheStopSequence() {
        simulate(world -> {
            Node node = world.world.node(1);
            Runnable rollBack = backUp(world);
            mirrored(world).appendTransactional(7);
            world.awaitEqual();
            node.data().hang(DiskCall::changes);
            world.operator.async(() -> world.operator.stop("t1", Permit.FORCE));
            world.await("the command", () -> world.topic("t1").desired() == Desired.STOPPED);
            world.kill(node, false);
            node.data().repair();
            rollBack.run();
            editDisk(world, data -> {
                Files.move(
                        data.resolve("t1-0").resolve(SEGMENT),
                        data.resolve("t1-0").resolve("aside"));
                Files.createDirectory(data.resolve("t1-0").resolve(SEGMENT));
            });
            world.restartAll();
            world.run(4000);
            assertThat(world.phase("t1")).isEqualTo(Phase.STOPPING);

            editDisk(world, data -> {
                Files.delete(data.resolve("t1-0").resolve(SEGMENT));
                Files.move(
                        data.resolve("t1-0").resolve("aside"),
                        data.resolve("t1-0").resolve(SEGMENT));
            });
            world.await("the release", () -> world.writable("t1", 0));
            ok(world.operator.stop("t1"));
            assertThat(receipt(world, "t1").partitions().get(0).aborted()).hasSize(1);
            assertStopped(world, "t1");
        });
    }
}
