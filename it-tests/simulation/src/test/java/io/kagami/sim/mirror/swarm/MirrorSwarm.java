package io.kagami.sim.mirror.swarm;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.sim.fault.Corruption;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.OperationAudit;
import io.kagami.sim.mirror.PrefixedSource;
import io.kagami.sim.source.Source;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A mirror runs while the source, the operator and clients act at random and faults hit the destination. The auditor checks the promises
 * meanwhile. Then the mirror must catch up and drain, or fail over.
 *
 * <p>Seeds that exceed the fault budget may lose states, offsets and ledger entries, so they omit
 * NO_UNASKED_TRUNCATION, NO_SILENT_GAP, SYNCED_OFFSETS, ONE_WRITER and CLEAN_STOP. Every seed accepts replaced records
 * that the source has deleted again, and a ULE_RECOVERY that waits for a broken replica. Some never evict a fetch
 * session, because the full response afterwards can hide a fault in the handling of idle partitions.
 */
public final class MirrorSwarm {
    private static final int STEP_MS_MAX = 600;
    private static final long POLL_MS = 1_000;
    private static final long CATCH_UP_MS = 180_000;
    /** Longer than the faults of a node last, even if several follow each other. */
    private static final long IN_FLIGHT_MS = 60_000;
    /** The cluster has noticed a broken node by then. */
    private static final long DETECTION_MS = 70_000;

    private static final int CHECKS_MAX = 5;
    private static final int RESUMES_MAX = 20;
    private static final List<Event> DURING_DRAIN =
            List.of(Event.PRODUCE, Event.NEW_TOPIC, Event.QUOTA, Event.COMMIT, Event.MOVE_GROUP, Event.DELETE_GROUP);

    final SourceEvents source;
    final Commands commands;
    final Faults faults;
    final Consumer<Outcome> outcomes;
    private final MirrorWorld world;
    private final Mix mix;
    private final Failover failover;
    private final QuotaEvents quotas;
    private boolean faultsRun;
    /** The node that stays broken, or null. */
    private Node broken;

    private Runnable repair;

    private MirrorSwarm(World simulated, Mix mix, Consumer<Outcome> outcomes) {
        this.mix = mix;
        this.outcomes = outcomes;
        this.world = new MirrorWorld(simulated, mix.nodes, mix.serverSettings());
        this.source = new SourceEvents(world, mix);
        this.commands = new Commands(world, source, outcomes);
        this.faults = new Faults(simulated, mix.faults);
        this.failover = new Failover(this, world);
        this.quotas = new QuotaEvents(world);
    }

    static long run(long seed, Consumer<Mix> adjustment) {
        return run(seed, adjustment, outcome -> {});
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Mix> adjustment, Consumer<Outcome> outcomes) {
        return World.run(seed, world -> run(world, seed, adjustment, outcomes));
    }

    public static void runUncompacted(World world, long seed) {
        Consumer<Mix> adjustment = mix -> {
            mix.compaction = false;
            mix.prefixes = false;
        };
        run(world, seed, adjustment, outcome -> {});
    }

    private static void run(World world, long seed, Consumer<Mix> adjustment, Consumer<Outcome> outcomes) {
        Mix mix = new Mix(world.scheduler().newRandom());
        mix.faults.addAll(Corruption.faultsOf(seed));
        if (Corruption.forced()) {
            mix.replicate();
        }
        mix.racks = mix.nodes > 1 && seed % 3 != 0;
        mix.evictsSessions = seed % 4 != 0;
        mix.otherImplementation = seed % 5 == 4 || Boolean.getBoolean("otherImplementation");
        mix.syncsQuotas = seed % 2 != 0;
        mix.prefixes = PrefixedSource.areIn(seed);
        adjustment.accept(mix);
        world.describe(mix.toString());
        new MirrorSwarm(world, mix, outcomes).run(seed);
    }

    private void run(long seed) {
        world.configs.putAll(mix.mirrorConfigs());
        world.startMirror();
        if (mix.syncsQuotas) {
            quotas.begin();
        }
        if (mix.rewinds) {
            world.allowTruncation("t0");
            world.allowTruncation("t1");
        }
        List<RackConsumer> consumers = mix.racks
                ? List.of(new RackConsumer(world.world, anyNode()), new RackConsumer(world.world, anyNode()))
                : List.of();
        List<PrefixedSource> prefixed =
                mix.prefixes ? PrefixedSource.startBoth(world, seed, List.of("g0", "g1"), 0) : List.of();
        startFaults();
        for (int step = 0; step < mix.steps; step++) {
            world.run(world.random.nextInt(STEP_MS_MAX));
            commands.describe();
            if (step == mix.drainAt) {
                commands.drain(source.anyTopic(), this::changeSource);
            }
            happen(mix.events.get(world.random.nextInt(mix.events.size())));
        }
        world.world.await(Faults.RECOVERY_MS, () -> !faultsRun, () -> "The faults do not end");
        commands.awaitResponses();
        boolean losesMajority = mix.ending == Mix.Ending.DISASTER && mix.handicap == Mix.Handicap.LOST_MAJORITY;
        if (losesMajority) {
            // The disks are audited before the loss, which needs idle logs.
            prefixed.forEach(each -> each.check(faults.budget().exceeded()));
        }
        switch (mix.ending) {
            case DRAIN -> catchUpAndDrain();
            case CHECKED_FAILOVER -> checkAndFailOver();
            case DISASTER -> failover.inDisaster(mix.handicap);
        }
        topics().stream().filter(world.auditor.stores()::hasReceipt).forEach(topic -> outcomes.accept(Outcome.STOP));
        world.ledger().stream()
                .filter(entry -> entry.kind() == LedgerEntry.Kind.TRUNCATED
                        && entry.mirror().equals(MirrorWorld.MIRROR))
                .forEach(entry -> outcomes.accept(Outcome.TRUNCATION));
        if (consumers.stream().anyMatch(RackConsumer::hasReadFromFollower)) {
            outcomes.accept(Outcome.FOLLOWER_READ);
        }
        if (broken != null) {
            outcomes.accept(Outcome.BROKEN_NODE);
        }
        faults.repairAll();
        prefixed.forEach(each -> each.check(losesMajority || faults.budget().exceeded()));
        if (prefixed.stream().anyMatch(PrefixedSource::drills)) {
            outcomes.accept(Outcome.PREFIXED_RESTORE);
        }
        faults.corruption().audit();
        if (faults.corruption().occurred()) {
            outcomes.accept(Outcome.REPAIR);
        }
    }

    private void startFaults() {
        if (mix.faults.contains(Fault.UNCLEAN_ELECTION)) {
            world.auditor.always(() -> {
                if (faults.budget().exceeded()) {
                    acceptLoss();
                }
            });
        }
        if (!mix.faults.isEmpty()) {
            world.auditor.allowInFlight(IN_FLIGHT_MS);
            faultsRun = true;
            world.world.scheduler().after(0, () -> {
                faults.run((long) mix.steps * STEP_MS_MAX / 2);
                faults.end();
                if (mix.brokenAtOnce) {
                    breakIfSurvivable();
                }
                faultsRun = false;
            });
        }
    }

    /** The destination has lost committed records, and states, offsets and ledger entries may be among them. */
    void acceptLoss() {
        List.of(
                        Invariant.NO_UNASKED_TRUNCATION,
                        Invariant.NO_SILENT_GAP,
                        Invariant.SYNCED_OFFSETS,
                        Invariant.ONE_WRITER,
                        Invariant.CLEAN_STOP)
                .forEach(world.auditor::waive);
    }

    /** Leaves one node broken for as long as the others have what they need. */
    void breakIfSurvivable() {
        if (broken != null || mix.nodes == 1) {
            return;
        }
        Node node = faults.budget().damaged().orElseGet(this::anyNode);
        if (node.running() && survivesLossOf(node)) {
            broken = node;
            repair = faults.breakForGood(node);
            world.world.scheduler().after(0, () -> {
                while (broken == node && survivesLossOf(node)) {
                    world.world.sleep(POLL_MS);
                }
                if (broken == node) {
                    repairNode();
                }
            });
        }
    }

    private void repairNode() {
        broken = null;
        repair.run();
    }

    boolean hasBrokenNode() {
        return broken != null;
    }

    /** Returns at once while a node stays broken. */
    void awaitRecovery() {
        if (broken == null) {
            Health.awaitRecovery(world.world);
        }
    }

    private void happen(Event event) {
        world.world.note("EVENT", event.name());
        event.action.accept(this);
        if (mix.syncsQuotas) {
            quotas.change();
        }
        world.auditor.audit();
    }

    private void changeSource() {
        DURING_DRAIN.stream().filter(event -> world.source.env.chance(0.4)).forEach(this::happen);
    }

    private void catchUpAndDrain() {
        catchUp();
        quotas.awaitEqual();
        breakIfSurvivable();
        world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
        awaitEqual(() -> {});
        if (broken != null) {
            outcomes.accept(Outcome.BROKEN_NODE);
            repairNode();
            awaitEqual(() -> {});
        }
        awaitRecovery();
        for (TopicImage topic : topics()) {
            if (topic.mirrored() && hasSource(topic)) {
                commands.drain(topic.name(), this::changeSource);
            }
        }
    }

    /** The first check meets whatever the faults have left. */
    private void checkAndFailOver() {
        if (broken == null) {
            // Any node may break after the check, which cannot know of damage that nothing has read.
            faults.corruption().heal();
        }
        if (failover.ifReady(true)) {
            return;
        }
        catchUp();
        if (broken == null) {
            faults.corruption().heal();
        }
        boolean breaks = mix.nodes > 1 && broken == null && world.random.nextInt(3) == 0;
        if (breaks) {
            Node node = anyNode();
            boolean survives = survivesLossOf(node);
            faults.breakForGood(node);
            world.run(survives ? world.random.nextInt(10_000) : DETECTION_MS);
        }
        for (int checks = 0; checks < CHECKS_MAX; checks++) {
            changeSource();
            world.run(world.random.nextInt(5_000));
            happen(Event.BACKLOG);
            if (failover.ifReady(!breaks)) {
                return;
            }
        }
    }

    private void catchUp() {
        source.heal();
        awaitRecovery();
        OperationAudit operations = world.auditor.operations();
        world.world.await(
                CATCH_UP_MS,
                () -> operations.running().isEmpty(),
                () -> "Operations do not end: " + operations.running());
        if (mix.haltsAtGaps) {
            commands.attempt(() -> world.operator.alter("retention.gap.policy", null));
        }
        // A node that has met another cluster at the source's address distrusts it until this command.
        commands.attempt(() -> world.operator.recover("all"));
        boolean restarts = world.random.nextBoolean();
        world.run(5 * POLL_MS);
        Runnable repairs = () -> topics().forEach(topic -> commands.attempt(() -> repair(topic, restarts)));
        awaitEqual(repairs);
        // A resume that timed out can still take effect later, when nobody recovers what then fails.
        for (int retries = 0; topics().stream().anyMatch(this::awaitsResume); retries++) {
            Violation.require(retries < RESUMES_MAX, Invariant.PROGRESS, () -> "A topic stays paused");
            awaitEqual(repairs);
        }
        awaitRecovery();
    }

    private boolean awaitsResume(TopicImage topic) {
        return topic.desired() == Desired.PAUSED && hasSource(topic);
    }

    /** What an operator does who wants the topic to be mirrored. */
    private void repair(TopicImage topic, boolean restarts) {
        if (!hasSource(topic)) {
            return;
        }
        if (topic.desired() == Desired.PAUSED) {
            world.operator.resume(topic.name());
        } else if (restarts && !topic.mirrored() && !topic.stopping()) {
            world.operator.start(topic.name(), Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH);
        } else if (topic.mirrored()
                && world.states(topic.name()).stream()
                        .anyMatch(state -> state != null && state.phase() == Phase.FAILED)) {
            commands.allowTruncation(topic.name(), true);
            world.operator.recover(topic.name(), Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH);
        }
    }

    /** The replicas of a broken node may stay behind. */
    private void awaitEqual(Runnable meanwhile) {
        long deadlineMs = world.nowMs() + CATCH_UP_MS;
        for (int polls = 0; polls == 0 || !problems().isEmpty(); polls++) {
            Violation.require(
                    world.nowMs() < deadlineMs,
                    Invariant.PROGRESS,
                    () -> problems() + "; " + Health.describe(world.world));
            if (polls % 10 == 0) {
                meanwhile.run();
            }
            world.run(POLL_MS);
        }
    }

    private List<String> problems() {
        List<String> problems = new ArrayList<>();
        world.source.topics.keySet().stream()
                .filter(name -> world.topic(name) == null && broken == null)
                .forEach(name -> problems.add(name + " is not mirrored"));
        for (TopicImage topic : topics()) {
            if (topic.stopping()
                    || (!topic.mirrored() && !world.auditor.stores().hasReceipt(topic))) {
                problems.add(topic.name() + " is not writable or has no receipt");
            }
            boolean copies = topic.desired() == Desired.MIRRORING && hasSource(topic);
            Phase expected = topic.desired() == Desired.MIRRORING && !copies
                    ? Phase.FAILED
                    : Phase.valueOf(topic.desired().name());
            if (copies && broken == null && topic.permits().contains(Mark.RESTORE)) {
                problems.add(topic.name() + " is still being restored");
            }
            if (copies && topic.partitions() != world.source.logs(topic.name()).size()) {
                problems.add(topic.name() + " lacks partitions");
            }
            for (int number = 0; number < topic.partitions(); number++) {
                String name = topic.name() + "-" + number;
                PartitionState state = world.state(topic.name(), number);
                if (awaitsBrokenNode(topic, number, state)) {
                    continue;
                }
                // A pause does not hide a failure that only a stop can end.
                boolean orphaned =
                        topic.mirrored() && !hasSource(topic) && state != null && state.phase() == Phase.FAILED;
                if (!orphaned && (state == null || state.phase() != expected)) {
                    problems.add(name + " should be " + expected + " and is " + state);
                }
                for (int node : topic.partition(number).replicas()) {
                    String difference = copies && world.world.node(node) != broken
                            ? world.auditor.claims().difference(topic, number, node)
                            : null;
                    if (difference != null) {
                        problems.add(name + " on node " + node + " " + difference);
                    }
                }
            }
        }
        return problems;
    }

    /** The recovery from an unclean election on the source waits for all replicas. */
    private boolean awaitsBrokenNode(TopicImage topic, int number, PartitionState state) {
        return broken != null
                && state != null
                && topic.partition(number).replicas().contains(broken.id())
                && (state.phase() == Phase.ULE_RECOVERY || Lifecycle.afterUnclean(state));
    }

    private boolean hasSource(TopicImage topic) {
        Source.Topic origin = world.source.topics.get(topic.name());
        return origin != null && origin.id.equals(topic.sourceTopicId());
    }

    /** The destination's topics that belong to the mirror. */
    List<TopicImage> topics() {
        world.auditor.audit();
        return world.auditor.image().topics().values().stream()
                .filter(topic -> MirrorWorld.MIRROR.equals(topic.mirror()))
                .toList();
    }

    /** Whether every partition has more replicas than its minimum ISR, and another node is known to have all its records. */
    private boolean survivesLossOf(Node node) {
        ClusterImage image = world.auditor.image();
        return image.topics().values().stream()
                .allMatch(topic -> topic.partitionImages().stream()
                        .allMatch(partition -> partition.replicationFactor()
                                        > image.policy(topic).minIsr(partition)
                                && Stream.concat(partition.isr().stream(), partition.elr().stream())
                                        .anyMatch(id -> id != node.id())));
    }

    Node anyNode() {
        return world.world.node(1 + world.random.nextInt(mix.nodes));
    }
}
