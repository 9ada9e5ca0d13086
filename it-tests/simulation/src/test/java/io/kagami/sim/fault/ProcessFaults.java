package io.kagami.sim.fault;

import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Node;
import java.util.List;

/** Faults that end or suspend processes. */
final class ProcessFaults {
    /** Less than the hour by which a record's timestamp may be ahead. */
    private static final int CLOCK_OFFSET_MS_MAX = 1_800_000;

    private static final long ROLLING_STEP_MS = 20_000;

    private static final long QUIET_MS = 1_000;

    private static final long LATE_LOGS_MS = 10_000;

    private ProcessFaults() {}

    static void kill(Faults faults) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            node.kill();
            restartLater(faults, node);
        });
    }

    static void stop(Faults faults) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            node.stop().join();
            faults.backUp(node);
            restartLater(faults, node);
        });
    }

    static void crashAtDiskCall(Faults faults) {
        Node node = faults.anyNode();
        faults.claim(List.of(node), () -> {
            if (faults.random.nextInt(4) == 0) {
                node.stop();
            } else if (node.ready() && faults.random.nextBoolean()) {
                faults.note(node + " stores its resume points");
                node.storeResumePoints();
            }
            crashSoon(faults, node);
            node.kill();
            restartLater(faults, node);
        });
    }

    /** A start may be interrupted too, several times. */
    static void restartLater(Faults faults, Node node) {
        faults.hold();
        if (faults.kinds.contains(Fault.SLOW_DISKS) && faults.random.nextBoolean()) {
            startWithSlowLogs(faults, node);
        }
        node.start();
        while (faults.kinds.contains(Fault.CRASH_AT_DISK_CALL) && !faults.ending() && faults.random.nextBoolean()) {
            crashSoon(faults, node);
            node.start();
        }
    }

    /** After a crash, the node serves before the logs of one partition number are open. */
    private static void startWithSlowLogs(Faults faults, Node node) {
        String suffix = "-" + faults.random.nextInt(2) + "/";
        faults.note(node + " is slow to read the logs *" + suffix);
        node.data().holdReads(path -> path.contains(suffix) && !path.contains("/__"));
        node.start();
        faults.hold(LATE_LOGS_MS, node::ready);
        faults.hold();
        node.data().holdReads(path -> false);
    }

    private static void crashSoon(Faults faults, Node node) {
        node.machine().crashAt(faults.random.nextInt(faults.random.nextBoolean() ? 30 : 200), () -> {
            if (faults.kinds.contains(Fault.POWER_LOSS) && faults.budget.allowsDamage(node)) {
                node.machine().losePower();
                faults.budget.repairing();
            }
            node.kill();
        });
        faults.hold(5_000, () -> !node.running());
        node.machine().crashAt(0, null);
    }

    static void pause(Faults faults) {
        MachineProcess process = faults.anyNode().process();
        faults.note(process + " is paused");
        process.pause();
        faults.hold();
        faults.note(process + " continues");
        process.resume();
    }

    static void clockJump(Faults faults) {
        Node node = faults.anyNode();
        long offsetMs = faults.random.nextInt(-CLOCK_OFFSET_MS_MAX, CLOCK_OFFSET_MS_MAX) >> faults.random.nextInt(10);
        faults.note("the clock of " + node + " is off by " + offsetMs + " ms");
        node.machine().setClock(offsetMs);
        faults.hold();
        faults.note("the clock of " + node + " is right");
        node.machine().setClock(0);
    }

    /** The operator waits until a node is ready, but not until its replicas are in sync. */
    static void rollingRestart(Faults faults) {
        for (Node node : faults.shuffledNodes()) {
            if (!faults.ending()) {
                faults.claim(List.of(node), () -> {
                    node.stop().join();
                    node.start();
                    faults.hold(ROLLING_STEP_MS, node::ready);
                });
            }
        }
    }

    /** All nodes go down, and one of them may come back with a damaged disk. */
    static void siteRestart(Faults faults) {
        List<Node> nodes = faults.shuffledNodes();
        faults.claim(nodes, () -> {
            Node victim = faults.pick(nodes);
            List<Fault> damages = damages(faults);

            for (Node node : nodes) {
                if (node == victim && !damages.isEmpty() && faults.budget.allowsDamage(node)) {
                    DiskFaults.damage(faults, node, faults.pick(damages));
                } else if (faults.random.nextBoolean()) {
                    node.stop().join();
                    faults.backUp(node);
                } else {
                    node.kill();
                }
            }
            startAll(faults);
        });
    }

    /** The applications stop first, so even with a minimum ISR of 1, the node that stops last may return damaged. */
    static void plannedOutage(Faults faults) {
        faults.alone(() -> {
            List<Node> nodes = faults.shuffledNodes();
            Node victim = faults.random.nextBoolean() ? nodes.get(nodes.size() - 1) : faults.pick(nodes);
            faults.note("the site is shut down");
            Runnable reconnect = faults.world.isolateSite();
            faults.world.sleep(QUIET_MS);
            boolean damaged = !damages(faults).isEmpty() && faults.budget.allowsDamage(victim);
            for (Node node : nodes) {
                node.stop().join();
            }
            if (damaged) {
                DiskFaults.damage(faults, victim, faults.pick(damages(faults)));
            }
            nodes.forEach(faults::backUp);
            reconnect.run();
            startAll(faults);
        });
    }

    private static List<Fault> damages(Faults faults) {
        return DiskFaults.DAMAGES.stream().filter(faults.kinds::contains).toList();
    }

    static void startAll(Faults faults) {
        int[] starting = {faults.world.nodes().size()};
        for (Node node : faults.world.nodes()) {
            faults.world.scheduler().after(0, () -> {
                restartLater(faults, node);
                starting[0]--;
            });
        }
        faults.world.scheduler().awaitUntil(Faults.RECOVERY_MS, () -> starting[0] == 0);
    }
}
