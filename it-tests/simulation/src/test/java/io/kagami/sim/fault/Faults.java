package io.kagami.sim.fault;

import io.kagami.sim.client.Client;
import io.kagami.sim.disk.Volume;
import io.kagami.sim.world.Drive;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Starts random faults, which overlap. Each runs as a task of its own, and restores what it broke. */
public final class Faults {
    public static final long RECOVERY_MS = 180_000;

    private static final int SHORT_MS = 1_000;
    private static final int LONG_MS = 15_000;

    final World world;
    final Random random;
    final Set<Fault> kinds;
    final FaultBudget budget;
    final Client operator;

    private final Map<Drive, Volume> backups = new HashMap<>();

    /** Nodes that a fault is stopping and starting, or whose disks it is changing. */
    private final Set<Node> claimed = new HashSet<>();

    private final List<Runnable> repairs = new ArrayList<>();
    private final Corruption corruption;
    private int active;
    private int activeLossy;
    private boolean ending;
    private boolean exclusive;

    public Faults(World world, Set<Fault> kinds) {
        this.world = world;
        this.random = new Random(world.scheduler().newRandom().nextLong());
        this.kinds = Set.copyOf(kinds);
        this.budget = new FaultBudget(world);
        this.operator = new Client(world, "operator", Duration.ofSeconds(8));
        this.corruption = new Corruption(this);
        corruption.watch();
    }

    public Corruption corruption() {
        return corruption;
    }

    public FaultBudget budget() {
        return budget;
    }

    /** Blocks for that long. The last faults are still active on return. */
    public void run(long durationMs) {
        run(durationMs, kinds);
    }

    /** Starts only some kinds. The others still occur as parts of these, such as a damaged disk in an outage. */
    public void run(long durationMs, Set<Fault> started) {
        List<Fault> choices =
                started.stream().filter(fault -> !fault.additional()).sorted().toList();
        int calmMs = 1_000 + random.nextInt(7_000);
        for (long endMs = world.scheduler().nowMs() + durationMs;
                world.scheduler().nowMs() < endMs; ) {
            Node node = anyNode();
            if (random.nextInt(4) == 0) {
                backUp(node);
            } else if (random.nextInt(4) == 0) {
                // The kernel's writeback.
                node.machine().drives().forEach(drive -> drive.volume().sync());
            }
            if (!exclusive
                    && started.contains(Fault.CORRUPTION)
                    && (!corruption.occurred() || random.nextInt(3) == 0)) {
                start(Fault.CORRUPTION);
            }
            if (!exclusive && !choices.isEmpty()) {
                start(pick(choices));
            }
            if (!exclusive && started.contains(Fault.SCRUB)) {
                start(Fault.SCRUB);
            }
            world.sleep(random.nextInt(calmMs));
        }
    }

    /** Does not wait. A fault that exceeds the budget is skipped while it could destroy the only intact copy of a corrupted file. */
    public void start(Fault fault) {
        int lossy = fault.lossy() ? 1 : 0;
        if (fault.lossy() && budget.corrupted().isPresent()) {
            return;
        }
        active++;
        activeLossy += lossy;
        world.scheduler().after(0, () -> {
            fault.routine.accept(this);
            active--;
            activeLossy -= lossy;
        });
    }

    /** Kills the node at once, unless another fault has it, and starts it again soon. Does not wait. */
    public void kill(Node node) {
        if (claimed.add(node)) {
            active++;
            world.scheduler().after(0, () -> {
                hold(random.nextInt(4 * SHORT_MS), () -> false);
                node.start();
                claimed.remove(node);
                active--;
            });
            node.kill();
        }
    }

    /** Ends the active faults early, and waits until they have started their nodes. The cluster may not have recovered yet. */
    public void end() {
        ending = true;
        world.await(RECOVERY_MS, () -> active == 0, () -> "A fault does not end");
        ending = false;
    }

    /** Breaks a node in a way that does not end by itself, and returns the repair. */
    public Runnable breakForGood(Node node) {
        Runnable repair = PermanentFaults.apply(this, node);
        repairs.add(repair);
        return () -> {
            if (repairs.remove(repair)) {
                repair.run();
            }
        };
    }

    /** Ends the permanent faults, and those of all disks. */
    public void repairAll() {
        repairs.forEach(Runnable::run);
        repairs.clear();
        world.nodes().forEach(node -> node.machine().drives().forEach(Drive::repair));
    }

    boolean losesRecords() {
        return activeLossy > 0;
    }

    /** The duration of a fault: often shorter than the cluster's timeouts, often longer. */
    void hold() {
        hold(random.nextInt(random.nextInt(3) == 0 ? SHORT_MS : LONG_MS), () -> false);
    }

    void hold(long ms, BooleanSupplier done) {
        world.scheduler().awaitUntil(ms, () -> ending || done.getAsBoolean());
    }

    boolean ending() {
        return ending;
    }

    /** Runs the body unless another fault has one of the nodes. */
    void claim(List<Node> nodes, Runnable body) {
        if (Collections.disjoint(claimed, nodes)) {
            claimed.addAll(nodes);
            body.run();
            nodes.forEach(claimed::remove);
        }
    }

    /** Runs the body on a healthy cluster, while no other fault is active. */
    void alone(Runnable body) {
        if (!exclusive) {
            exclusive = true;
            hold(RECOVERY_MS, () -> active == 1 && Health.recovered(world));
            if (!ending && active == 1 && Health.recovered(world)) {
                body.run();
            }
            exclusive = false;
        }
    }

    void backUp(Node node) {
        if (budget.corrupted().equals(Optional.of(node))) {
            return;
        }
        node.machine()
                .drives()
                .forEach(drive -> backups.put(drive, drive.volume().copy()));
    }

    /** Does nothing without a backup. */
    void restore(Drive drive) {
        if (backups.containsKey(drive)) {
            drive.replace(backups.get(drive).copy());
        }
    }

    Node anyNode() {
        return pick(world.nodes());
    }

    List<Node> shuffledNodes() {
        List<Node> nodes = new ArrayList<>(world.nodes());
        Collections.shuffle(nodes, random);
        return nodes;
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void note(String text) {
        world.note("FAULT", text);
    }
}
