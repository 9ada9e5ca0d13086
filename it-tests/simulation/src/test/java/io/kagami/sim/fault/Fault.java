package io.kagami.sim.fault;

import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** What can happen to the destination. Each fault lasts a while, and then ends or is repaired. */
public enum Fault {
    KILL(ProcessFaults::kill),
    STOP(ProcessFaults::stop),
    CRASH_AT_DISK_CALL(ProcessFaults::crashAtDiskCall),
    PAUSE(ProcessFaults::pause),
    CLOCK_JUMP(ProcessFaults::clockJump),
    ROLLING_RESTART(ProcessFaults::rollingRestart),
    SITE_RESTART(ProcessFaults::siteRestart),
    PLANNED_OUTAGE(ProcessFaults::plannedOutage),
    ISOLATION(NetworkFaults::isolate),
    ONE_WAY_CUT(NetworkFaults::cutOneWay),
    DELAY(NetworkFaults::delay),
    CONNECTION_RESET(NetworkFaults::reset),
    SLOW_DISKS(DiskFaults::slow),
    HUNG_DISK(DiskFaults::hang),
    FULL_DISKS(DiskFaults::fill),
    DISK_ERRORS(DiskFaults::errors),
    POWER_LOSS(DiskFaults::powerLoss),
    EMPTY_DISK(DiskFaults::empty),
    OLDER_DATA(DiskFaults::olderData),
    OLDER_METADATA(DiskFaults::olderMetadata),
    REASSIGNMENT(OperatorFaults::reassign),
    PREFERRED_ELECTION(OperatorFaults::electPreferred),

    /** Runs beside the faults that a seed draws, like the next one. */
    CORRUPTION(faults -> faults.corruption().strike()),
    SCRUB(faults -> faults.corruption().scrubAny()),
    /** Exceeds the fault budget, like the next one. */
    UNCLEAN_ELECTION(OperatorFaults::electUncleanly),
    SITE_POWER_LOSS(DiskFaults::sitePowerLoss);

    private static final Set<Fault> LOSSY = EnumSet.of(UNCLEAN_ELECTION, SITE_POWER_LOSS);

    @SuppressWarnings("ImmutableEnumChecker") // captures nothing
    final Consumer<Faults> routine;

    Fault(Consumer<Faults> routine) {
        this.routine = routine;
    }

    /** Whether acknowledged records may be lost. */
    public boolean lossy() {
        return LOSSY.contains(this);
    }

    boolean additional() {
        return this == CORRUPTION || this == SCRUB;
    }

    /** A random subset of the faults within the budget. A few kinds that recur find more than a uniform mix. */
    public static Set<Fault> draw(RandomGenerator random) {
        double share = 0.1 + 0.5 * random.nextDouble();
        Set<Fault> kinds = EnumSet.noneOf(Fault.class);
        while (kinds.isEmpty()) {
            Arrays.stream(values())
                    .filter(kind -> !kind.lossy() && !kind.additional() && random.nextDouble() < share)
                    .forEach(kinds::add);
        }
        return kinds;
    }
}
