package io.kagami.broker.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.Replica;
import io.kagami.broker.storage.repair.FileScrub;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.log.LogView;
import io.kagami.log.StorageFault;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileDisk;
import io.kagami.protocol.status.NodeScrub;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.World;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Runs the schedule for weeks of simulated time, over logs that have one segment per offset. */
class ScrubLoopTest {
    private static final long MINUTE_MS = 60_000;
    private static final long DAY_MS = 1440 * MINUTE_MS;
    private static final int MIB = 1 << 20;

    private final Map<String, Long> endOffsets = new TreeMap<>(Map.of("t", 3L));
    private final Set<String> offline = new HashSet<>();
    private final List<String> read = new ArrayList<>();
    private List<Path> offlineDirectories = List.of();
    private List<Path> unrepaired = List.of();
    private int segmentBytes = MIB;
    private long growth;
    private boolean busy;
    private long repaired;
    private World world;
    private Machine machine;
    private MachineProcess process;
    private ScrubLoop loop;

    private static <T> T fake(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private Replica replica(String topic) {
        LogView view = fake(
                LogView.class,
                (self, method, args) ->
                        endOffsets.get(topic) * (method.getName().equals("endOffset") ? 1 : segmentBytes));
        Map<String, Object> values =
                Map.of("topic", topic, "topicId", new Uuid(1, topic.hashCode()), "partition", 0, "view", view);
        return fake(Replica.class, (self, method, args) -> values.get(method.getName()));
    }

    private long scrub(String topic, long offset, Pace pace) throws Pace.Stopped {
        if (offline.contains(topic)) {
            throw new StorageFault("offline", null);
        }
        pace.spent(segmentBytes);
        read.add(topic + offset);
        endOffsets.computeIfPresent(topic, (same, end) -> end + growth);
        return offset + 1 == endOffsets.getOrDefault(topic, 0L) ? Repairs.DONE : offset + 1;
    }

    private void simulate(Runnable scenario) {
        World.run(1, started -> {
            world = started;
            machine = world.newMachine("node", "/metadata");
            start();
            scenario.run();
        });
    }

    private void start() {
        Partitions partitions = fake(
                Partitions.class,
                (self, method, args) -> method.getName().equals("all")
                        ? endOffsets.keySet().stream().map(this::replica).toList()
                        : Optional.of((String) args[0])
                                .filter(endOffsets::containsKey)
                                .map(this::replica));
        Repairs repairs = fake(Repairs.class, (self, method, args) -> switch (method.getName()) {
            case "scrub" -> scrub(((Replica) args[0]).topic(), (Long) args[1], (Pace) args[2]);
            case "isBusy" -> busy;
            case "totals" -> new Repairs.Totals(0, repaired, 0);
            default -> List.of();
        });
        process = machine.newProcess("broker");
        loop = process.call(() -> {
            ScrubLoop made = new ScrubLoop(
                    partitions,
                    true,
                    repairs,
                    pace -> new FileScrub.Result(List.of(), unrepaired, offlineDirectories),
                    new ScrubCheckpoint(new FileDisk(), process.path("/metadata"), process.wallClock()),
                    new ScrubLoop.Settings(7 * DAY_MS, MIB));
            made.start();
            return made;
        });
    }

    private void crashFor(long ms) {
        machine.losePower();
        world.sleep(ms);
        start();
    }

    private ScrubStatus after(long ms) {
        world.sleep(ms);
        return process.call(loop::status);
    }

    private void request(long bytesPerSecond) {
        process.call(() -> loop.startPass(bytesPerSecond));
    }

    private static List<StatusCode> codes(ScrubStatus status) {
        return status.findings().stream()
                .map(found -> StatusCode.valueOf(found.notice().code()))
                .toList();
    }

    @Test
    void existingDataIsScrubbedSoonAndThenWeeklyDespiteDailyRestarts() {
        endOffsets.put("__mirror_state", 1L);
        simulate(() -> {
            assertThat(after(2 * MINUTE_MS).completed()).isTrue();
            assertThat(read).containsExactly("__mirror_state0", "t0", "t1", "t2");
            for (int day = 1; day <= 15; day++) {
                crashFor(DAY_MS / 2);
                ScrubStatus status = after(DAY_MS / 2);
                assertThat(status.endedPass()).isEqualTo(1 + day / 7);
                assertThat(status.ageMs() / DAY_MS).isEqualTo(day % 7);
            }
        });
    }

    @Test
    void aNewBrokerWaitsForOneIntervalWhichCanBeShortened() {
        endOffsets.clear();
        simulate(() -> {
            assertThat(after(6 * DAY_MS).pass()).isZero();
            process.call(() -> {
                loop.configure(new ScrubLoop.Settings(DAY_MS, MIB));
                return null;
            });
            assertThat(after(1_000).endedPass()).isOne();
        });
    }

    @Test
    void aPassResumesAfterACrashAtItsRateAndEndsAlthoughTheLogGrows() {
        endOffsets.put("t", 200L);
        growth = 2;
        simulate(() -> {
            request(2 * MIB);
            assertThat(after(MINUTE_MS).progress().fraction()).isBetween(0.5, 0.6);
            crashFor(1_000);
            assertThat(after(70_000).endedPass()).isOne();
            assertThat(Set.copyOf(read)).hasSize(201);
            assertThat(read).hasSizeLessThan(225);
        });
    }

    @Test
    void emptyLogsAreBoundedToo() {
        segmentBytes = 0;
        IntStream.range(0, 200).forEach(number -> endOffsets.put("e" + number, 1L));
        simulate(() -> {
            request(0);
            assertThat(after(10_000).progress().logs()).isBetween(75, 82);
        });
    }

    @Test
    void aClockThatWasWrongPostponesNothing() {
        simulate(() -> {
            machine.setClock(1000 * DAY_MS);
            assertThat(after(DAY_MS).endedPass()).isOne();
            machine.setClock(0);
            assertThat(after(7 * DAY_MS).endedPass()).isEqualTo(2);
            machine.setClock(-1000 * DAY_MS);
            crashFor(1_000);
            assertThat(after(2 * MINUTE_MS).endedPass()).isEqualTo(3);
        });
    }

    @Test
    void anyDamageToTheCheckpointMakesAPassDue() {
        simulate(() -> {
            world.sleep(2 * MINUTE_MS);
            process.call(() -> {
                Path file = process.path("/metadata").resolve(ScrubCheckpoint.NAME);
                ScrubCheckpoint checkpoint = new ScrubCheckpoint(new FileDisk(), file.getParent(), process.wallClock());
                assertThat(checkpoint.load(true).state().dueInMs(0, DAY_MS)).isPositive();
                byte[] intact = Files.readAllBytes(file);
                for (int position = 0; position < intact.length; position++) {
                    byte[] flipped = intact.clone();
                    flipped[position] ^= 1;
                    for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, position))) {
                        Files.write(file, damaged);
                        assertThat(checkpoint.load(true).state().dueInMs(0, DAY_MS))
                                .isZero();
                    }
                }
                return null;
            });
        });
    }

    @Test
    void aSkippedLogAndAnUnrepairedFileStayReportedUntilTheyAreVerified() {
        offline.add("t");
        endOffsets.put("u", 1L);
        unrepaired = List.of(Path.of("file"));
        simulate(() -> {
            assertThat(after(2 * MINUTE_MS).completed()).isFalse();
            assertThat(read).containsExactly("u0");
            crashFor(1_000);
            assertThat(codes(after(0))).containsExactly(StatusCode.FILE_DAMAGED, StatusCode.SCRUB_INCOMPLETE);
            unrepaired = List.of();
            assertThat(codes(after(61 * MINUTE_MS))).containsExactly(StatusCode.SCRUB_INCOMPLETE);
            assertThat(codes(after(14 * DAY_MS)))
                    .containsExactly(StatusCode.SCRUB_INCOMPLETE, StatusCode.SCRUB_OVERDUE);
            offline.clear();
            assertThat(codes(after(DAY_MS))).isEmpty();
        });
    }

    @Test
    void aDeletedLogIsNotSkipped() {
        simulate(() -> {
            request(0);
            world.sleep(500);
            endOffsets.clear();
            assertThat(after(5_000).completed()).isTrue();
        });
    }

    @Test
    void aRequestStartsOverAndEndsAfterTheRepairs() {
        busy = true;
        simulate(() -> {
            request(0);
            world.sleep(1_500);
            repaired++;
            request(Long.MAX_VALUE);
            assertThat(after(1_000).state()).isEqualTo(NodeScrub.State.REPAIRING);
            assertThat(read).containsExactly("t0", "t0", "t1", "t2");
            repaired++;
            busy = false;
            assertThat(after(1_000).lastPass().repairedSegments()).isEqualTo(2);
        });
    }

    @Test
    void aPassWithoutALogDirectoryIsNotComplete() {
        offlineDirectories = List.of(Path.of("data"));
        simulate(() -> {
            assertThat(after(2 * MINUTE_MS).completed()).isFalse();
            assertThat(codes(after(0))).containsExactly(StatusCode.SCRUB_INCOMPLETE);
        });
    }

    @Test
    void aFileThatTheRepairOfItsLogRestoresIsNotReported() {
        unrepaired = List.of(Path.of("file"));
        busy = true;
        simulate(() -> {
            request(Long.MAX_VALUE);
            assertThat(codes(after(1_000))).containsExactly(StatusCode.FILE_DAMAGED);
            unrepaired = List.of();
            busy = false;
            assertThat(codes(after(1_000))).isEmpty();
        });
    }
}
