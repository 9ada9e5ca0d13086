package io.kagami.sim.lifecycle;

import io.kagami.sim.bucket.Backups;
import io.kagami.sim.bucket.BucketFact;
import io.kagami.sim.bucket.BucketMix;
import io.kagami.sim.bucket.SimBucket;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.cut.Pipelines;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Health;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.PrefixedSource;
import io.kagami.sim.runtime.Threshold;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The operator gives any command in any role of a topic, while applications use both clusters and faults hit them. Then the remedies must lead to a
 * usable topic, from which the applications read back what was acknowledged.
 *
 * <p>After the source has lost records of a partition, its offsets prove nothing, so the checks of its group, its
 * receipts' periods and its failover guard end. The two main topics have no compaction or retention. A simulated
 * upgrade runs the feature gates, but not the previous release's code.
 */
public final class LifecycleSwarm {
    private static final int STEPS = 36;
    private static final int STEP_MS_MAX = 1_500;
    private static final int RESPONSE_MS_MAX = 12_000;
    private static final int FAULTS_MS = 30_000;

    private static final int UNLISTED_MS_MAX = 20_000;
    private static final int BRIEF_STEPS = 4;
    private static final int MISTAKE_STEPS = 20;
    private static final int BUCKET_STEPS = 16;

    /** Discovery and the syncs have followed the last command by then. */
    private static final long SETTLE_MS = 2_500;

    private final LifecycleWorld world;
    private final Mix mix;
    private final Random random;
    private final History history;
    private final Traffic traffic;
    private final SourceAudit sourceAudit;
    private final SourceFaults sourceFaults;
    private final Faults faults;
    private final Commands commands;
    private final Remedies remedies;
    private final ReadBack readBack;
    private final Group group;
    private final ShareQueue queue;
    private final KagamiProducer probe;
    private final boolean brief;
    private List<PrefixedSource> prefixed = List.of();
    private boolean outgrowsListing;
    private boolean faultsRun;
    private String topic = LifecycleWorld.TOPICS.get(0);

    private LifecycleSwarm(LifecycleWorld world, boolean brief) {
        this.brief = brief;
        this.world = world;
        this.mix = world.mix;
        this.random = world.random;
        this.history = new History(world);
        this.traffic = new Traffic(world, history);
        this.sourceAudit = new SourceAudit(world, history);
        this.sourceFaults = new SourceFaults(world, history);
        this.faults = new Faults(world.simulated, mix.faults());
        this.commands = new Commands(world, history, traffic, sourceAudit);
        this.remedies = new Remedies(world, history, commands);
        this.readBack = new ReadBack(world, history);
        this.group = new Group(world, history, traffic);
        this.queue = new ShareQueue(world, history, traffic);
        this.probe = new KagamiProducer(world, history, Write.Kind.IDEMPOTENT);
        world.target.faults =
                request -> sourceAudit.onRequest(request) ? sourceFaults.onChange(request) : WriteFault.NONE;
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Outcome> outcomes, CutTally tally) {
        return run(seed, false, PrefixedSource.areIn(seed), outcomes, tally);
    }

    /** An ordinary seed that never has a {@link PrefixedSource}. */
    static long runUnprefixed(long seed) {
        return run(seed, false, false, outcome -> {}, new CutTally());
    }

    /** A short seed with the pipelines, which leads straight to a failover of the whole mirror. */
    static long runBrief(long seed, CutTally tally) {
        return run(seed, true, false, outcome -> {}, tally);
    }

    /** A short seed with the churn, which ends with a {@link StoredFailover}. */
    static long runStored(long seed, CutTally tally) {
        return World.run(seed, simulated -> {
            Mix mix = Mix.drawBrief(simulated.scheduler().newRandom(), true);
            simulated.describe(mix.toString());
            tally.add(seed, new LifecycleSwarm(new LifecycleWorld(simulated, mix, outcome -> {}), true).runStored());
        });
    }

    /** Returns the facts of the run. */
    private List<String> runStored() {
        StoredFailover failover = new StoredFailover(world, commands);
        startApplications();
        world.mirror.startMirror();
        stepBriefly(new Disaster(world, commands, faults));
        sourceFaults.end();
        faults.end();
        faults.repairAll();
        Health.awaitRecovery(world.simulated);
        commands.awaitIdle();
        liftThrottle();
        failover.run();
        traffic.hold();
        world.cutAudit.readBack();
        LifecycleWorld.TOPICS.forEach(this::check);
        failover.checkWrites();
        return Stream.concat(cutFacts().stream(), failover.facts.stream()).toList();
    }

    /** A short seed in which only the topics of the {@link Mistakes} are used. */
    static long runMistakes(long seed, Consumer<LastCopyAudit.Fate> fates) {
        return World.run(seed, simulated -> runMistakes(simulated, seed, fates));
    }

    public static void runMistakes(World simulated, long seed) {
        runMistakes(simulated, seed, fate -> {});
    }

    private static void runMistakes(World simulated, long seed, Consumer<LastCopyAudit.Fate> fates) {
        Mix mix = Mix.drawMistakes(seed, simulated.scheduler().newRandom());
        simulated.describe(mix.toString());
        new LifecycleSwarm(new LifecycleWorld(simulated, mix, outcome -> {}), true).runMistakes(fates);
    }

    private void runMistakes(Consumer<LastCopyAudit.Fate> fates) {
        boolean corrupts = mix.faults().contains(Fault.CORRUPTION);
        Mistakes mistakes = new Mistakes(world, commands, faults, !corrupts, fates);
        world.mirror.startMirror();
        mistakes.awaitTopics();
        world.mirror.run(SETTLE_MS);
        int faultsFrom = random.nextInt(MISTAKE_STEPS);
        for (int step = 0; step < MISTAKE_STEPS; step++) {
            if (step == faultsFrom) {
                startFaults(FAULTS_MS / 4);
            }
            world.mirror.run(random.nextInt(STEP_MS_MAX));
            startSourceFault();
            evictFiles();
            mistakes.step();
        }
        mistakes.end();
        sourceFaults.end();
        awaitEndOfFaults();
        commands.awaitIdle();
        if (corrupts) {
            faults.corruption().finish();
        }
        mistakes.check();
    }

    /** A shorter seed with a backup. Every third is a brief one, whose pipelines have a cut to recover. */
    static long runBucket(long seed, Consumer<BucketFact> facts) {
        return World.run(seed, simulated -> {
            BucketMix mix = BucketMix.draw(simulated.scheduler().newRandom(), false);
            simulated.describe(mix.toString());
            simulated.scheduler().hooks().lower(Threshold.OBJECT_BYTES_MAX, mix.objectBytes());
            if (seed % 2 == 1) {
                simulated.scheduler().hooks().lower(Threshold.SMALL_LOGS_BYTES, 1);
            }
            runBucket(simulated, seed, new SimBucket(simulated), mix, facts);
        });
    }

    public static void runBucket(
            World simulated, long seed, SimBucket bucket, BucketMix bucketMix, Consumer<BucketFact> facts) {
        RandomGenerator random = simulated.scheduler().newRandom();
        boolean brief = seed % 3 == 2;
        Mix mix = Stream.generate(() -> brief ? Mix.drawBrief(random, true) : Mix.draw(seed, random))
                .filter(drawn -> brief ? !drawn.has(Mix.Option.OLD_NODE) : drawn.pipelines() == null)
                .filter(drawn -> !bucketMix.offloads() || !drawn.has(Mix.Option.OLD_NODE))
                .findFirst()
                .orElseThrow();
        simulated.describe(mix.toString());
        LifecycleWorld world = new LifecycleWorld(simulated, mix, bucketMix.serverSettings(), outcome -> {});
        // From its next start on, this node's file would shorten the history.
        simulated.nodes().stream()
                .filter(node -> node.id() == 2)
                .forEach(node -> node.settings().put("bucket.history.ms", "1000"));
        new LifecycleSwarm(world, brief)
                .runBucket(new Backups(
                        world.mirror,
                        bucket,
                        bucketMix,
                        mix.faults().contains(Fault.CLOCK_JUMP),
                        world.cutAudit,
                        facts));
    }

    private void runBucket(Backups backups) {
        backups.start();
        startApplications();
        world.mirror.startMirror();
        world.mirror.run(SETTLE_MS);
        int steps = brief ? 2 * BRIEF_STEPS : BUCKET_STEPS;
        int faultsFrom = random.nextInt(steps);
        int drillAt = random.nextInt(steps / 2, steps);
        for (int step = 0; step < steps; step++) {
            if (step == faultsFrom) {
                startFaults(FAULTS_MS / (brief ? 10 : 3));
            }
            step();
            backups.step();
            if (step == drillAt) {
                backups.startDrill();
            }
        }
        sourceFaults.end();
        if (!world.isUpgraded()) {
            awaitEndOfFaults();
            faults.kill(world.oldNode.node());
        }
        if (brief) {
            backups.withOutage(() -> failOver(new Disaster(world, commands, faults)));
            world.cutAudit.readBack();
        } else {
            backups.withOutageOfReads(this::finishTopics);
        }
        backups.finish();
    }

    private void finishTopics() {
        awaitEndOfFaults();
        liftThrottle();
        commands.awaitIdle();
        Health.awaitRecovery(world.simulated);
        commands.apply(Map.of(), false);
        LifecycleWorld.TOPICS.forEach(name -> finish(name, Remedies.Goal.EITHER));
    }

    private static long run(long seed, boolean brief, boolean prefixes, Consumer<Outcome> outcomes, CutTally tally) {
        return World.run(seed, simulated -> {
            RandomGenerator random = simulated.scheduler().newRandom();
            Mix mix = brief ? Mix.drawBrief(random, false) : Mix.draw(seed, random);
            simulated.describe(mix.toString());
            LifecycleSwarm swarm = new LifecycleSwarm(new LifecycleWorld(simulated, mix, outcomes), brief);
            if (prefixes) {
                swarm.prefixed = PrefixedSource.startBoth(
                        swarm.world.mirror,
                        seed,
                        List.of(Group.SHARED_ID, "other"),
                        SourceProducer.firstId(swarm.world));
            }
            if (brief) {
                swarm.outgrowsListing = seed % 3 == 0 && mix.pipelines().churns();
                swarm.runBrief();
            } else {
                swarm.run(new UserEvents(swarm.world, seed), Optional.empty());
            }
            tally.add(seed, swarm.cutFacts());
        });
    }

    /** An ordinary seed, in which a second mirror pushes the topics to another cluster. */
    static long runRelayed(long seed, Consumer<Relays.Fact> facts) {
        return World.run(seed, simulated -> {
            Mix mix = Mix.draw(seed, simulated.scheduler().newRandom());
            simulated.describe(mix.toString());
            LifecycleSwarm swarm = new LifecycleSwarm(new LifecycleWorld(simulated, mix, outcome -> {}), false);
            swarm.run(
                    new UserEvents(swarm.world, seed),
                    Optional.of(new Relays(swarm.world, swarm.history, swarm.commands, swarm.remedies, facts)));
        });
    }

    private List<String> cutFacts() {
        List<String> facts = new ArrayList<>(commands.cutOrders.facts);
        if (world.cutAudit != null) {
            world.cutAudit.facts().forEach(fact -> facts.add(fact.name()));
            world.pipelines.churn.changes().forEach(change -> facts.add("churn: " + change));
        }
        if (outgrowsListing) {
            facts.add("source too large to list");
        }
        if (facts.contains(CutAudit.Fact.CUT.name())) {
            world.outcomes.accept(Outcome.CUT);
        }
        return facts;
    }

    /** In some seeds, the topics then follow the source again, for a second failover. */
    private void runBrief() {
        Disaster disaster = new Disaster(world, commands, faults);
        startApplications();
        world.mirror.startMirror();
        failOverSoon(disaster);
        if (random.nextInt(6) == 0) {
            world.source.startAll();
            liftThrottle();
            commands.start(
                    random.nextBoolean()
                            ? new Order(Command.RESTORE, world.topics(), List.of(), Order.TIMEOUT_MS)
                            : new Order(Command.START, world.topics(), List.of("truncate-local"), Order.TIMEOUT_MS));
            commands.awaitIdle();
            traffic.release();
            failOverSoon(disaster);
        }
        LifecycleWorld.TOPICS.stream()
                .filter(name -> world.role(name) == Role.WRITABLE)
                .forEach(readBack::check);
    }

    private void stepBriefly(Disaster disaster) {
        world.pipelines.delayFetches(Mix.pick(random, List.of(0, 1_000, 2_000)));
        world.mirror.run(SETTLE_MS);
        world.simulated.nodes().forEach(node -> node.metadata().slow(mix.metadataFlushMs()));
        if (outgrowsListing) {
            hideNewTopic();
        }
        for (int step = 0; step < BRIEF_STEPS; step++) {
            if (random.nextInt(BRIEF_STEPS) == 0) {
                disaster.startFault();
            }
            step();
        }
    }

    /** Transactions use a topic that no listing shows, and then another coordinator must not take it for newer than its cut. */
    private void hideNewTopic() {
        sourceFaults.outgrowListing(UNLISTED_MS_MAX);
        world.pipelines.churn.createTransactional();
        world.mirror.run(SETTLE_MS);
        faults.kill(world.mirror.coordinator());
        world.mirror.run(random.nextInt(UNLISTED_MS_MAX));
    }

    private void failOverSoon(Disaster disaster) {
        stepBriefly(disaster);
        failOver(disaster);
        world.cutAudit.readBack();
    }

    private void failOver(Disaster disaster) {
        disaster.strike();
        sourceFaults.end();
        faults.end();
        awaitEndOfFaults();
        commands.awaitIdle();
        disaster.complete();
        faults.end();
        Health.awaitRecovery(world.simulated);
    }

    private void awaitEndOfFaults() {
        world.simulated.await(
                Faults.RECOVERY_MS, () -> !faultsRun && sourceFaults.haveEnded(), () -> "The faults do not end");
        faults.repairAll();
        traffic.hold();
        Health.awaitRecovery(world.simulated);
    }

    private void run(UserEvents users, Optional<Relays> relays) {
        Optional<Mistakes> mistakes = mix.mistakes()
                ? Optional.of(new Mistakes(world, commands, faults, false, fate -> {}))
                : Optional.empty();
        startApplications();
        world.mirror.startMirror();
        mistakes.ifPresent(Mistakes::awaitTopics);
        if (mix.throttled()) {
            Operator.ok(world.mirror.operator.alter(Commands.THROTTLE, "300"));
        }
        world.mirror.run(SETTLE_MS);
        int faultsFrom = random.nextInt(STEPS * 2 / 3);
        for (int step = 0; step < STEPS; step++) {
            if (step == faultsFrom) {
                startFaults(FAULTS_MS);
            }
            users.step();
            relays.ifPresent(each -> each.step(topic, faultsRun));
            step();
            mistakes.ifPresent(Mistakes::step);
        }
        mistakes.ifPresent(Mistakes::end);
        awaitEndOfFaults();
        liftThrottle();
        commands.awaitIdle();
        Health.awaitRecovery(world.simulated);
        if (world.cutAudit != null) {
            world.cutAudit.readBack();
        }
        // A handover is refused until the upgrade has finished.
        if (!world.isUpgraded()
                && (relays.isPresent()
                        || LifecycleWorld.TOPICS.stream().anyMatch(name -> world.role(name) == Role.PUSHED))) {
            faults.kill(world.oldNode.node());
            awaitEndOfFaults();
            Health.awaitRecovery(world.simulated);
        }
        if (world.isUpgraded()) {
            checkPrefixed();
        }
        // The operator's file has no throttle and excludes nothing.
        commands.apply(Map.of(), false);
        if (relays.isPresent()) {
            // A relay waits for the cut, which any paused topic can hold back.
            LifecycleWorld.TOPICS.forEach(name -> finish(name, Remedies.Goal.EITHER));
        }
        for (String name : LifecycleWorld.TOPICS) {
            finish(name, Remedies.Goal.EITHER);
            relays.ifPresent(each -> each.check(name));
            finish(
                    name,
                    world.role(name) == Role.WRITABLE || random.nextBoolean()
                            ? Remedies.Goal.MIRRORED
                            : Remedies.Goal.WRITABLE);
        }
        faults.corruption().audit();
        mistakes.ifPresent(Mistakes::check);
        users.finish();
        relays.ifPresent(Relays::handOver);
        if (world.oldNode != null && world.isUpgraded()) {
            world.outcomes.accept(Outcome.UPGRADE);
        }
        if (!prefixed.isEmpty() && !world.isUpgraded()) {
            faults.kill(world.oldNode.node());
        }
        checkPrefixed();
    }

    private void checkPrefixed() {
        prefixed.forEach(each -> each.check(false));
        if (prefixed.stream().anyMatch(PrefixedSource::drills)) {
            world.outcomes.accept(Outcome.PREFIXED_RESTORE);
        }
    }

    private void startApplications() {
        for (Write.Kind kind : Write.Kind.values()) {
            if (!brief) {
                KagamiProducer producer = new KagamiProducer(world, history, kind);
                traffic.start(producer.applications.client.process(), producer::step);
            }
            traffic.start(
                    world.simulated.newMachine("direct " + kind).newProcess("direct " + kind),
                    new SourceProducer(world, history, traffic, kind)::step);
        }
        traffic.start(group.applications.client.process(), group::step);
        queue.workers.forEach(worker -> traffic.start(worker.client.process(), worker::step));
        if (world.pipelines != null) {
            world.mirror.run(SETTLE_MS / 2 + random.nextInt(STEP_MS_MAX));
        }
    }

    private void startFaults(long durationMs) {
        faultsRun = true;
        world.source.env.after(0, () -> {
            world.simulated.nodes().forEach(node -> node.metadata().slow(mix.metadataFlushMs()));
            faults.run(durationMs);
            faults.end();
            faults.corruption().heal();
            faultsRun = false;
        });
    }

    private void step() {
        world.mirror.run(random.nextInt(STEP_MS_MAX));
        startSourceFault();
        evictFiles();
        if (brief || random.nextInt(3) == 0) {
            world.churn();
        }
        if (!world.isUpgraded() && random.nextInt(brief ? 2 * BRIEF_STEPS : STEPS / 2) == 0) {
            faults.kill(world.oldNode.node());
        }
        Order order = draw();
        if (brief) {
            commands.start(order);
        } else if (order.command().hasDryRun() && isCalm() && random.nextInt(3) == 0) {
            rehearse(order);
        } else {
            commands.start(order.command().hasDryRun() && random.nextInt(10) == 0 ? order.dryRun() : order);
            if (random.nextInt(4) == 0) {
                world.mirror.run(random.nextInt(50));
                commands.start(draw());
            }
            world.simulated.scheduler().awaitUntil(random.nextInt(RESPONSE_MS_MAX), commands::areIdle);
        }
    }

    private void startSourceFault() {
        if ((faultsRun || brief) && !mix.sourceFaults().isEmpty() && random.nextInt(3) == 0) {
            sourceFaults.start(Mix.pick(random, mix.sourceFaults()));
        }
    }

    private void evictFiles() {
        for (Node node : world.simulated.nodes()) {
            if (mix.evictsFiles() && node.ready() && random.nextInt(4) == 0) {
                node.evictFiles();
            }
        }
    }

    /** Most orders are for the topic of the previous one, so that they meet its unfinished work. */
    private Order draw() {
        topic = random.nextInt(4) == 0 ? Mix.pick(random, LifecycleWorld.TOPICS) : topic;
        Command command = Mix.pick(
                random, !brief && random.nextInt(5) < 2 ? world.role(topic).exits() : mix.commands());
        List<String> topics = random.nextInt(5) == 0 ? LifecycleWorld.TOPICS : List.of(topic);
        if (world.pipelines != null && random.nextInt(brief ? 2 : 4) == 0) {
            String name = Mix.pick(random, Pipelines.TOPICS);
            command = brief ? command : Mix.pick(random, world.role(name).exitsOfPipelines());
            topics = world.role(name) == Role.MIRRORED ? List.of(name) : Pipelines.TOPICS;
        }
        List<String> options = new ArrayList<>(world.failoverOptions(command, Order.SMALL_GAP));
        if (!command.permissions.isEmpty() && random.nextBoolean()) {
            options.add(Mix.pick(random, command.permissions));
        }
        return new Order(
                command,
                command == Command.CONSISTENT && random.nextInt(5) > 0 ? world.topics() : topics,
                options,
                Mix.pick(random, List.of(1_000L, 12_000L, Order.TIMEOUT_MS)));
    }

    private boolean isCalm() {
        return !faultsRun && sourceFaults.haveEnded() && commands.areIdle() && Health.recovered(world.simulated);
    }

    /** A restore waits for as long as it makes progress. */
    private void liftThrottle() {
        world.attempt(() -> world.mirror.operator.alter(Commands.THROTTLE, null));
    }

    private void rehearse(Order order) {
        traffic.hold();
        if (order.command() == Command.RESTORE) {
            liftThrottle();
        }
        world.mirror.run(SETTLE_MS);
        if (isCalm()) {

            commands.rehearse(order);
            order.topics().stream()
                    .filter(name -> LifecycleWorld.TOPICS.contains(name)
                            && world.role(name) == Role.WRITABLE
                            && history.lastStop(name).orElseThrow().receipt != null)
                    .forEach(this::check);
        }
        traffic.release();
    }

    private void finish(String name, Remedies.Goal goal) {
        remedies.reach(name, goal);
        Role role = world.role(name);
        if (role != Role.MIRRORED) {
            for (TopicPartition partition : LifecycleWorld.partitions(name)) {
                world.require(
                        probe.write(partition),
                        role == Role.FORWARDED ? Invariant.OPEN_FORWARDING : Invariant.NO_DEAD_END,
                        () -> partition + " is " + role + ", but refuses a write");
            }
            remedies.reach(name, goal);
        }
        check(name);
        sourceAudit.check(name);
    }

    private void check(String name) {
        long mirroredId = readBack.check(name);
        if (!world.role(name).isWritable()) {
            LifecycleWorld.partitions(name).forEach(group::consumeOnSource);
            LifecycleWorld.partitions(name).forEach(queue::consumeOnSource);
            return;
        }
        long id = probe.newProducerId();
        world.require(
                id > mirroredId,
                Invariant.FRESH_PRODUCER_IDS,
                () -> "A new producer gets the ID " + id + ", although " + name + " has mirrored the ID " + mirroredId);
        for (TopicPartition partition : LifecycleWorld.partitions(name)) {
            group.applications.client.retry(LifecycleWorld.PATIENCE_MS, () -> {
                group.consumeOnKagami(partition);
                return null;
            });
            queue.finish(partition);
        }
    }
}
