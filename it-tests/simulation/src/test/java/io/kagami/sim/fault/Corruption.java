package io.kagami.sim.fault;

import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.storage.repair.Repairs;
import io.kagami.sim.disk.Decay;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.NodeFiles;
import io.kagami.sim.world.NodeFiles.Located;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Corrupts the files of one node at a time, and checks what scrubs make of it. The node uses the fault budget until it
 * has been scrubbed and repaired.
 *
 * <p>It spares batches that no other node has, and the base offsets and epochs of those that no scrub has seen, which
 * stand for the page cache. It spares a running node's temporary files, because a failed write of the metadata ends the
 * process, and never empties its indexes, because SIGBUS is not simulated. It never damages seat.raft together with the
 * other Raft files, because the node would need an operator.
 *
 * <p>Unrepaired corruption on a working node does not coincide with unclean elections, power failures of the site, lost
 * majorities or checked failovers. Reserves, locks, the audit log, salvage files and the epoch files of a clean
 * shutdown may stay damaged.
 */
public final class Corruption {
    /** Logs get several segments, and indexes get entries. */
    public static final Map<String, String> SETTINGS = Map.of("log.roll.ms", "8000", "log.index.interval.bytes", "300");

    private static final int FILES_MAX = 4;
    private static final long WATCH_MS = 50;
    private static final long SCRUB_MS = 10_000;

    private final Faults faults;
    private final World world;
    private final Set<Node> victims = new HashSet<>();
    private final Set<String> damagedKinds = new HashSet<>();
    /** The lost ranges of which retention had deleted all other copies. */
    private final Set<List<?>> expired = new HashSet<>();

    /** The partitions in which a batch was damaged on every replica. */
    private final Set<TopicPartition> withoutCopy = new HashSet<>();

    private Scrubs scrubs;
    private int strikes;

    Corruption(Faults faults) {
        this.faults = faults;
        this.world = faults.world;
    }

    /** Whether {@code -Dcorrupt} asks for corruption in every seed. */
    public static boolean forced() {
        return System.getProperty("corrupt") != null;
    }

    /** The faults to add to a seed's own. Scrubs flush the logs, so the seeds without them lose more in a power failure. */
    public static Set<Fault> faultsOf(long seed) {
        return forced() || seed % 5 < 2 ? Set.of(Fault.CORRUPTION) : seed % 5 == 2 ? Set.of(Fault.SCRUB) : Set.of();
    }

    public boolean occurred() {
        return strikes > 0;
    }

    private Scrubs scrubs() {
        if (scrubs == null) {
            scrubs = new Scrubs(world);
        }
        return scrubs;
    }

    /** Checks what the nodes report, until the run ends. A node cannot tell a failed read from a bad sector, so it may repair after one. */
    void watch() {
        for (Node node : world.nodes()) {
            if (node.ready()) {
                Repairs.Totals totals = node.repairs().totals();
                List<Repairs.Damage> damage = node.repairs().damage();
                Supplier<String> report = () -> node + " reports " + totals + " and " + damage;
                Violation.require(
                        victims.contains(node)
                                || node.data().hasFailedRead()
                                || (damage.isEmpty() && totals.equals(new Repairs.Totals(0, 0, 0))),
                        Invariant.NO_FALSE_DAMAGE,
                        report);
                damage.stream()
                        .filter(each -> !each.range().isPending() && isDeletedElsewhere(node, each))
                        .forEach(each -> expired.add(List.of(
                                each.topicId(), each.partition(), each.range().endOffset())));
                Violation.require(
                        totals.lostRanges() <= expired.size()
                                || (!withoutCopy.isEmpty()
                                        && damage.stream()
                                                .allMatch(each -> each.range().isPending()
                                                        || withoutCopy.contains(originOf(each)))),
                        Invariant.REPAIR,
                        report);
            }
        }
        world.scheduler().after(WATCH_MS, this::watch);
    }

    /** A kept range can have linked a damaged segment of its topic. */
    private TopicPartition originOf(Repairs.Damage damage) {
        return Optional.ofNullable(world.image())
                .flatMap(image -> image.topic(damage.topicId()))
                .flatMap(KeptLogs::rangeOf)
                .map(range -> new TopicPartition(
                        range.origin().topic(), range.origin().partition()))
                .orElse(new TopicPartition(damage.topic(), damage.partition()));
    }

    private boolean isDeletedElsewhere(Node damaged, Repairs.Damage lost) {
        List<Long> starts = world.nodes().stream()
                .filter(node -> node != damaged && node.ready())
                .flatMap(node -> node.partitions().replica(lost.topic(), lost.partition()).stream())
                .map(replica -> replica.view().startOffset())
                .toList();
        return !starts.isEmpty() && Collections.min(starts) >= lost.range().endOffset();
    }

    void scrubAny() {
        scrubs().attempt(faults.anyNode(), SCRUB_MS);
    }

    void strike() {
        Node node = faults.budget.damaged().orElseGet(faults::anyNode);
        if (faults.budget.survivesAnyTime() && faults.random.nextInt(3) > 0) {
            corruptRunning(node);
        } else if (faults.budget.survivesAnyTime() || faults.random.nextInt(3) > 0) {
            faults.claim(List.of(node), () -> corruptStopped(node));
        } else {
            // With a minimum ISR of 1, another fault could leave a damaged file as the only copy of new records.
            faults.alone(() -> {
                corruptRunning(node);
                faults.hold();
                heal();
            });
        }
        faults.hold();
        if (!faults.ending() && faults.random.nextBoolean()) {
            tryToHeal();
        }
    }

    /**
     * Flips a bit of one batch on every node and runs a scrub, so that only a mirror's source can repair it. This exceeds the budget. It does
     * nothing unless the cluster is healthy.
     */
    public void strikeAllReplicas(TopicPartition partition, Consumer<RecordBatch> damaged) {
        List<Located> batches = NodeFiles.batches(faults.anyNode(), partition).stream()
                .filter(each -> !each.batch().isControlBatch() && each.batch().countOrNull() > 0)
                .toList();
        if (batches.isEmpty() || !Health.recovered(world) || !scrubAll()) {
            return;
        }
        RecordBatch chosen = faults.pick(batches).batch();
        withoutCopy.add(partition);
        for (Node node : world.nodes()) {
            for (Located each : NodeFiles.batches(node, partition)) {
                if (each.batch().baseOffset() == chosen.baseOffset()
                        && each.batch().maxTimestamp() == chosen.maxTimestamp()) {
                    faults.note(
                            node + " has a bit flipped in the batch at " + chosen.baseOffset() + " of " + each.file());
                    victims.add(node);
                    node.setFreshDamage(true);
                    damaged.accept(each.batch());
                    Decay.flip(each.file(), each.endPosition() - 2, 0);
                }
            }
        }
        scrubAll();
    }

    private boolean scrubAll() {
        return world.nodes().stream().allMatch(node -> scrubs().attempt(node, SCRUB_MS));
    }

    private void corruptRunning(Node node) {
        Map<String, byte[]> aged = age(node);
        if (node.ready() && faults.random.nextBoolean()) {
            faults.note(node + " closes its idle files");
            faults.hold(SCRUB_MS, node.evictFiles()::isDone);
        }
        if (admit(node)) {
            damage(node, aged);
        }
    }

    private void corruptStopped(Node node) {
        Map<String, byte[]> aged = age(node);
        if (admit(node)) {
            if (faults.budget.survivesAnyTime() && faults.random.nextBoolean()) {
                node.stop().join();
            } else {
                node.kill();
            }
            damage(node, aged);
            ProcessFaults.restartLater(faults, node);
        }
    }

    /** A scrub and the kernel's writeback stand for the time that passes before a disk decays. */
    private Map<String, byte[]> age(Node node) {
        Map<String, byte[]> segments = FileDamage.segments(node);
        if (faults.random.nextInt(4) == 0 || !scrubs().attempt(node, SCRUB_MS)) {
            return Map.of();
        }
        node.data().volume().sync();
        return segments;
    }

    private boolean admit(Node node) {
        if (faults.budget.corrupted().isEmpty()) {
            damagedKinds.clear();
        }
        boolean allowed = !faults.losesRecords() && faults.budget.allowsCorruption(node);
        if (allowed) {
            strikes++;
        }
        return allowed;
    }

    private void damage(Node node, Map<String, byte[]> aged) {
        victims.add(node);
        FileDamage damage = new FileDamage(faults, node, aged, damagedKinds);
        for (int files = faults.random.nextInt(FILES_MAX); files >= 0; files--) {
            damage.strike();
        }
        faults.budget.repairing();
    }

    private void tryToHeal() {
        int before = strikes;
        faults.budget.corrupted().ifPresent(node -> {
            if (scrubs().attempt(node, SCRUB_MS) && node.repairs().damage().isEmpty() && strikes == before) {
                faults.note(node + " is intact");
                faults.budget.healed();
            }
        });
    }

    /** Scrubs the corrupted node, if there is one, and waits for its repair. All nodes must be working. */
    public void heal() {
        faults.budget.corrupted().ifPresent(node -> {
            Health.awaitRecovery(world);
            scrubs().repair(node);
            faults.budget.healed();
            Health.awaitRecovery(world);
        });
    }

    /** Before a fault that leaves sole replicas, after which the budget allows no corruption. */
    public void finish() {
        heal();
        corruptAny();
        heal();
    }

    private Node corruptAny() {
        Node victim = faults.anyNode();
        if (faults.kinds.contains(Fault.CORRUPTION)) {
            Health.awaitRecovery(world);
            corruptRunning(victim);
        }
        return victim;
    }

    /** Ends a run whose clients have stopped, so that only the scrub can find the last damage. */
    public void audit() {
        boolean whole = world.nodes().stream().allMatch(Node::running);
        if (whole) {
            Health.awaitRecovery(world);
        }
        heal();
        Node victim = whole ? corruptAny() : null;
        Violation.require(occurred() || !forced(), Invariant.PROGRESS, () -> "The budget has allowed no corruption");
        world.nodes().stream().filter(Node::running).forEach(scrubs()::repair);
        faults.budget.healed();
        world.nodes().forEach(node -> node.setFreshDamage(false));
        DiskAudit audit = new DiskAudit(world);
        audit.requireIntact();
        if (victims.contains(victim)) {
            // The next process shows whether a file that the last one no longer needed is still missing.
            victim.stop().join();
            victims.remove(victim);
            victim.start();
            Health.awaitRecovery(world);
            audit.requireIntact();
        }
    }
}
