package io.kagami.sim.move;

import io.kagami.protocol.move.MoveView.Event;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.MachineProcess;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/** The faults of a move. Each starts at a request to the new cluster, so that it meets the steps that change something. */
final class MoveFaults {
    private static final int SHORT_MS = 1_500;
    private static final int LONG_MS = 40_000;
    private static final int PARTITIONS_MAX = 4;

    enum Fault {
        KILL,
        POWER_FAILURE,
        /** The machine loses power in place of one of its next disk calls. */
        POWER_FAILURE_AT_WRITE,
        CTRL_C,
        PROCESS_PAUSE,
        ISOLATION,
        REJECTED_WRITE,
        UNACKNOWLEDGED_WRITE,
        LOST_RESPONSE,
        LATE_WRITE,
        TARGET_ELECTION,
        TARGET_OUTAGE,
        SOURCE_ELECTION,
        SOURCE_OUTAGE,
        /** A forgotten producer writes to the old cluster. */
        LATE_RECORD,
        /** It writes to a partition that somebody has just added. */
        LATE_PARTITION,
        /** A consumer that uses {@code assign()} commits on the old cluster. */
        LATE_COMMIT;

        static final List<Fault> LATE = List.of(LATE_RECORD, LATE_PARTITION, LATE_COMMIT);
    }

    private final MoveWorld world;
    private final List<Application> applications;
    private final SplittableRandom random;
    private final Queue<Fault> armed = new ArrayDeque<>();
    private int running;

    /** Whether the faults wait for a finish to set offsets or configs. */
    private boolean atHandover;

    MoveFaults(MoveWorld world, List<Application> applications) {
        this.world = world;
        this.applications = applications;
        this.random = world.simulated.scheduler().newRandom();
        world.faults = this::onRequest;
    }

    void arm(List<Fault> faults, boolean onlyAtHandover) {
        armed.addAll(faults);
        atHandover = onlyAtHandover;
    }

    /** Waits for the faults that have started, and drops the others. */
    void end() {
        armed.clear();
        world.simulated.await(
                10 * LONG_MS, () -> running == 0 && !world.nextApis.hasDelayedWrites(), () -> "A fault does not end");
        world.machine.crashAt(0, null);
    }

    private WriteFault onRequest(ApiMessage request) {
        boolean aimed = atHandover
                ? world.command.events.contains(Event.HANDING_OVER) || world.command.events.contains(Event.REOPENED)
                : Target.appends(request) || !(request instanceof MetadataRequestData || random.nextInt(4) > 0);
        if (armed.isEmpty() || !aimed || random.nextInt(6) > 0) {
            return WriteFault.NONE;
        }
        Fault fault = armed.remove();
        world.simulated.note("FAULT", fault + " at " + ApiKeys.forId(request.apiKey()));
        WriteFault ofWrite = switch (fault) {
            case REJECTED_WRITE -> WriteFault.REJECTED;
            case UNACKNOWLEDGED_WRITE -> WriteFault.UNACKNOWLEDGED;
            case LOST_RESPONSE -> WriteFault.LOST_RESPONSE;
            case LATE_WRITE -> WriteFault.LATE;
            default -> WriteFault.NONE;
        };
        if (ofWrite != WriteFault.NONE) {
            return Target.appends(request) ? ofWrite : WriteFault.LOST_RESPONSE;
        }
        running++;
        world.simulated.scheduler().after(random.nextInt(30), () -> {
            strike(fault);
            running--;
        });
        return WriteFault.NONE;
    }

    void strike(Fault fault) {
        MachineProcess process = world.command.process;
        Application application = applications.get(random.nextInt(applications.size()));
        List<SourceLog> logs = world.old.logs(application.topic);
        int partition = random.nextInt(logs.size());
        switch (fault) {
            case KILL -> process.kill();
            case POWER_FAILURE -> world.machine.losePower();
            case POWER_FAILURE_AT_WRITE -> world.machine.crashAt(random.nextInt(40), world.machine::losePower);
            case CTRL_C -> world.command.interrupt();
            case PROCESS_PAUSE -> during(process::pause, process::resume, 14_000);
            case ISOLATION -> {
                Runnable restore = world.simulated.isolate(world.machine);
                during(() -> {}, restore, 14_000);
            }
            case TARGET_ELECTION ->
                Optional.ofNullable(world.nextApis.find(application.topic, partition))
                        .ifPresent(world.nextApis::elect);
            case TARGET_OUTAGE -> during(world.next::stopAll, world.next::startAll, LONG_MS);
            case SOURCE_ELECTION -> world.old.elect(logs.get(partition));
            case SOURCE_OUTAGE -> during(world.old::stopAll, world.old::startAll, LONG_MS);
            case LATE_RECORD -> world.old.produce(logs.get(partition));
            case LATE_PARTITION -> {
                if (logs.size() < PARTITIONS_MAX) {
                    world.old.addPartition(application.topic, world.old.topics.get(application.topic));
                }
                world.old.produce(logs.getLast());
            }
            case LATE_COMMIT -> application.commit(partition);
            case REJECTED_WRITE, UNACKNOWLEDGED_WRITE, LOST_RESPONSE, LATE_WRITE ->
                throw new IllegalArgumentException(fault + " needs a request");
        }
    }

    private void during(Runnable begin, Runnable end, int longMs) {
        begin.run();
        world.simulated.sleep(random.nextInt(random.nextInt(3) == 0 ? longMs : SHORT_MS));
        end.run();
    }
}
