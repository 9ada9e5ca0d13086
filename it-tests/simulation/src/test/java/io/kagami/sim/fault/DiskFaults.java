package io.kagami.sim.fault;

import io.kagami.raft.RolledBack;
import io.kagami.sim.disk.DiskCall;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.function.Predicate;

/** Disks that are slow, hung, full, failing, empty or older. */
final class DiskFaults {
    /** The faults that {@link #damage} knows. */
    static final List<Fault> DAMAGES = List.of(Fault.POWER_LOSS, Fault.EMPTY_DISK, Fault.OLDER_DATA);

    private static final int ROOM_BYTES_MAX = 64 << 10;

    private DiskFaults() {}

    static void slow(Faults faults) {
        List<Node> nodes = faults.random.nextBoolean() ? faults.world.nodes() : List.of(faults.anyNode());
        long delayMs = 1L << faults.random.nextInt(4, 10);
        faults.note("an fsync takes " + delayMs + " ms on " + nodes);
        nodes.forEach(node -> node.machine().drives().forEach(drive -> drive.slow(delayMs)));
        faults.hold();
        faults.note("fsyncs are fast on " + nodes);
        nodes.forEach(node -> node.machine().drives().forEach(drive -> drive.slow(0)));
    }

    static void hang(Faults faults) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            Drive drive = hangSomeCalls(faults, node);
            faults.hold();
            if (faults.random.nextInt(4) == 0) {
                node.kill();
            }
            faults.note("the disk of " + node + " responds");
            drive.repair();
            node.start();
        });
    }

    /** Returns the drive that hangs. */
    private static Drive hangSomeCalls(Faults faults, Node node) {
        Drive drive = faults.random.nextInt(3) == 0 ? node.metadata() : node.data();
        int kind = faults.random.nextInt(3);
        faults.note(List.of("all calls", "changes", "fsyncs").get(kind) + " hang on the "
                + (drive == node.data() ? "data" : "metadata") + " disk of " + node);
        drive.hang(List.<Predicate<DiskCall>>of(call -> true, DiskCall::changes, call -> call == DiskCall.FORCE)
                .get(kind));
        return drive;
    }

    /** The records themselves take the remaining room. The nodes may restart meanwhile. */
    static void fill(Faults faults) {
        List<Node> nodes = faults.random.nextBoolean() ? faults.world.nodes() : List.of(faults.anyNode());
        long freeBytes = World.FLOOR_BYTES + faults.random.nextInt(ROOM_BYTES_MAX);
        faults.note(freeBytes + " bytes are free on " + nodes);
        nodes.forEach(node -> node.data().leaveFree(freeBytes));
        faults.hold();
        faults.hold();
        faults.note("there is space on " + nodes);
        nodes.forEach(node -> node.data().volume().capacity(Drive.CAPACITY_BYTES));
    }

    /** No data is lost, so the budget is not needed. A node may end if its metadata is on the disk, or if it meets the errors while it starts. */
    static void errors(Faults faults) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            int oneIn = 1 << faults.random.nextInt(7);
            boolean reads = faults.random.nextBoolean();
            faults.note("one in " + oneIn + (reads ? " calls" : " changes") + " fails on the data disk of " + node);
            node.expectFailure(failure -> !node.ready() || node.metadata() == node.data());
            node.data()
                    .fail(call ->
                            (reads || call.changes()) && call != DiskCall.STAT && faults.random.nextInt(oneIn) == 0);
            faults.hold();
            faults.note("the data disk of " + node + " works");
            node.data().repair();
            faults.world.sleep(1_000);
            node.expectFailure(failure -> false);
            node.start();
        });
    }

    static void powerLoss(Faults faults) {
        damageOne(faults, Fault.POWER_LOSS);
    }

    static void empty(Faults faults) {
        damageOne(faults, Fault.EMPTY_DISK);
    }

    static void olderData(Faults faults) {
        damageOne(faults, Fault.OLDER_DATA);
    }

    private static void damageOne(Faults faults, Fault kind) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            if (faults.budget.allowsDamage(node)) {
                damage(faults, node, kind);
                ProcessFaults.restartLater(faults, node);
            }
        });
    }

    /** The budget must have allowed it just now. The node is down on return. */
    static void damage(Faults faults, Node node, Fault kind) {
        if (kind == Fault.POWER_LOSS) {
            node.machine().losePower();
        } else if (node.running() && faults.budget.survivesAnyTime() && faults.random.nextBoolean()) {
            node.stop().join();
        } else {
            node.kill();
        }
        if (kind == Fault.EMPTY_DISK) {
            int which = faults.random.nextInt(4) % 3;
            List<Drive> drives = List.of(
                            List.of(node.data()), List.of(node.metadata()), List.of(node.data(), node.metadata()))
                    .get(which);
            faults.note(node + " loses its "
                    + List.of("data", "metadata", "data and metadata").get(which));
            drives.forEach(Drive::wipe);
        } else if (kind == Fault.OLDER_DATA && node.data() != node.metadata()) {
            faults.note(node + " gets older data");
            faults.restore(node.data());
        }
        faults.budget.repairing();
    }

    /** The cluster detects this only if the other voters respond promptly. A node that learns of it after its start exits once. */
    static void olderMetadata(Faults faults) {
        faults.alone(() -> {
            Node node = faults.anyNode();
            if (faults.budget.allowsDamage(node)) {
                node.kill();
                faults.note(node + " gets older metadata");
                faults.restore(node.metadata());
                faults.budget.repairing();
                node.expectFailure(RolledBack.class::isInstance);
                faults.world.await(
                        Faults.RECOVERY_MS,
                        () -> {
                            node.start();
                            return Health.recovered(faults.world);
                        },
                        () -> "No recovery from older metadata: " + Health.describe(faults.world));
                node.expectFailure(failure -> false);
            }
        });
    }

    static void sitePowerLoss(Faults faults) {
        faults.claim(faults.world.nodes(), () -> {
            faults.budget.exceed();
            faults.world.nodes().forEach(node -> node.machine().losePower());
            ProcessFaults.startAll(faults);
        });
    }
}
