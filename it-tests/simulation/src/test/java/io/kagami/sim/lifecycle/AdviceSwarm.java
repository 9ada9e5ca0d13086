package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Phase;
import io.kagami.sim.fault.Fault;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.fault.Health;
import io.kagami.sim.lifecycle.AdviceAudit.Preview;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.source.ManagedTopic;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.Target;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/**
 * The seeds of the lifecycle swarm in which the {@link TrustingOperator} follows the guides. Two sources have the same names of topics and groups, and
 * Kagami copies each name from one of them. Their owners change the cleanup policy and the retention in both directions, and write old timestamps.
 *
 * <p>The steps run one at a time, so that the {@link AdviceAudit} can attribute each difference. The only faults on Kagami are kills and lost
 * disks. In odd seeds, the owners also purge, delete and recreate topics, and make any of their mistakes in the middle of a step.
 */
final class AdviceSwarm {
    private static final int STEPS_WHILE_MIRRORED = 3;
    private static final int STEPS_AFTER_FAILOVER = 4;
    private static final int KILL_MS_MAX = 300;
    private static final int STEP_RECORDS_MAX = 24;
    private static final List<String> ALL = List.of("all");

    /** A config sync, and then Kagami's retention and cleaner, have run by then. */
    private static final long SETTLE_MS = 3_500;

    /** What the default seeds must reach. */
    enum Reached {
        /** A step has removed records that its preview had counted. */
        COUNTED_REMOVAL,
        ACCEPT_CONFIG,
        END_HOLD,
        UNDO,
        RECREATE,
        RESTORE,
        SALVAGE,
        ADD_TRUNCATE_LOCAL,
        LOST_DISK,
        MISTAKE_IN_STEP,
        MISTAKE_IN_UNDO
    }

    private final LifecycleWorld world;
    private final Random random;
    private final Consumer<Reached> reached;
    private final List<Site> sites;
    private final List<AdviceAudit> audits = new ArrayList<>();
    private final TrustingOperator operator;
    private final Faults faults;
    private final boolean careless;

    private AdviceSwarm(LifecycleWorld world, boolean careless, Consumer<Reached> reached) {
        this.world = world;
        this.careless = careless;
        this.random = world.random;
        this.reached = reached;
        this.faults = new Faults(world.simulated, Set.of());
        this.operator = new TrustingOperator(
                world,
                this::take,
                advice -> List.of(Reached.values()).stream()
                        .filter(each -> each.name().equals(advice.name()))
                        .forEach(reached));
        List<String> topics = new ArrayList<>(Site.TOPICS);
        Collections.shuffle(topics, random);
        int first = 1 + random.nextInt(topics.size() - 1);
        Source second = world.source.newCluster("second-cluster");
        Site east = new Site(
                MirrorWorld.MIRROR,
                world.source,
                world.target,
                world.mirror.operator,
                topics.subList(0, first),
                random);
        Site west = new Site(
                "n",
                second,
                new Target(second),
                new Operator(world.simulated, "n", world.mirror.auditor),
                topics.subList(first, topics.size()),
                random);
        this.sites = List.of(east, west);
        east.mirrored.forEach(topic -> audits.add(new AdviceAudit(world, topic, east, west)));
        west.mirrored.forEach(topic -> audits.add(new AdviceAudit(world, topic, west, east)));
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Reached> reached) {
        return World.run(seed, simulated -> {
            Mix mix = Mix.drawMistakes(seed, simulated.scheduler().newRandom());
            simulated.describe(mix.nodes() + " nodes");
            new AdviceSwarm(new LifecycleWorld(simulated, mix, outcome -> {}), seed % 2 == 1, reached)
                    .run(seed % 4 == 0 ? 2 : 1);
        });
    }

    private void run(int rounds) {
        for (Site site : sites) {
            Operator.ok(site.operator.create(new TreeMap<>(
                    Map.of("bootstrap.servers", site.source.bootstrapServers(), "groups.sync.interval.ms", "2000"))));
            Operator.ok(site.operator.start(String.join(",", site.mirrored)));
        }
        settle("the start");
        for (int round = 0; round < rounds; round++) {
            for (int step = 0; step < STEPS_WHILE_MIRRORED; step++) {
                useTopics(step == 0 ? 0.8 : 0.2);
                if (random.nextInt(3) == 0) {
                    maintain(Mix.pick(random, audits));
                }
            }
            sites.stream().filter(site -> random.nextInt(5) > 0).forEach(this::failOver);
            for (int step = 0; step < STEPS_AFTER_FAILOVER; step++) {
                if (step % 2 == 0) {
                    useTopics(0.2);
                }
                leaveFailover(Mix.pick(random, sites));
            }
        }
    }

    /** The owners change some configs, and then the applications write. */
    private void useTopics(double changeProbability) {
        List<AdviceAudit> changed = audits.stream()
                .filter(audit -> world.role(audit.topic).followsSource() && audit.origin.serves(audit.topic))
                .filter(audit -> random.nextDouble() < changeProbability)
                .toList();
        changed.forEach(this::reconfigure);
        // Otherwise the new records arrive before the sync of their topic's config.
        if (!changed.isEmpty() && random.nextBoolean()) {
            world.mirror.run(SETTLE_MS);
        }
        for (AdviceAudit audit : audits) {
            Site site = audit.origin;
            Role role = world.role(audit.topic);
            if (role.isWritable() && random.nextBoolean()) {
                world.attempt(() -> world.mirror.applications.records.produce(
                        new TopicPartition(audit.topic, 0), null, site.newBatch(Duration.ZERO)));
            }
            if (random.nextInt(role.followsSource() ? 2 : 6) == 0) {
                site.produce(audit.topic);
                audit.onSourceChange();
            }
        }
        settle("the applications' work");
        if (careless && random.nextBoolean()) {
            removeRecords(Mix.pick(random, audits));
            settle("a mistake");
        }
    }

    private void removeRecords(AdviceAudit audit) {
        if (audit.origin.log(audit.topic) != null) {
            world.simulated.note("EVENT", audit.topic + " is " + audit.origin.removeRecords(audit.topic));
            audit.onMistake();
        }
    }

    /** Strikes a topic of the site that is in an undo, a copy-back or a failback, if there is one. Does not wait. */
    private void blunder(Site site) {
        List<AdviceAudit> own =
                audits.stream().filter(audit -> audit.origin == site).toList();
        AdviceAudit audit = own.stream().filter(this::isMoving).findAny().orElse(Mix.pick(random, own));
        if (site.log(audit.topic) == null) {
            return;
        }
        TopicImage topic = world.mirror.topic(audit.topic);
        boolean undoing = isMoving(audit) && topic.role().lastStop().isUndo();
        reached.accept(undoing ? Reached.MISTAKE_IN_UNDO : Reached.MISTAKE_IN_STEP);
        if (random.nextInt(3) == 0 && (undoing || Role.of(topic).followsSource())) {
            changeConfig(audit);
            audit.onSuddenConfig();
        } else {
            removeRecords(audit);
        }
    }

    private boolean isMoving(AdviceAudit audit) {
        TopicImage topic = world.mirror.topic(audit.topic);
        return topic != null
                && (topic.stopping()
                        || topic.role().isPushed()
                        || topic.partition(0).mirroring().copiesBack());
    }

    private void reconfigure(AdviceAudit audit) {
        changeConfig(audit);
        audit.onSourceChange();
    }

    private void changeConfig(AdviceAudit audit) {
        String key = random.nextInt(4) > 0 ? ManagedTopic.POLICY : ManagedTopic.RETENTION_MS;
        world.simulated.note("EVENT", audit.topic + " gets " + key + "=" + audit.origin.change(audit.topic, key));
    }

    /** The routine tasks of a standby. */
    private void maintain(AdviceAudit audit) {
        Site site = audit.origin;
        switch (random.nextInt(5)) {
            case 0 -> operator.run(site, Order.of(Command.RECOPY, audit.topic));
            case 1 -> electUnclean(audit);
            default -> operator.review(site, audit.topic);
        }
    }

    private void electUnclean(AdviceAudit audit) {
        Site site = audit.origin;
        SourceLog log = site.log(audit.topic);
        if (world.role(audit.topic) == Role.MIRRORED
                && log != null
                && !log.history.isEmpty()
                && log.history.lastKey() > log.start) {
            site.target.elect(log, log.history.lastKey());
            site.produce(audit.topic);
            audit.onSourceChange();
            settle("an unclean election");
            operator.review(site, audit.topic);
        }
    }

    /** The runbook. In half of the cases, the source is down until its end. */
    private void failOver(Site site) {
        if (random.nextBoolean()) {
            site.source.stopAll();
        }
        operator.run(site, new Order(Command.FAILOVER, ALL, List.of(), Order.TIMEOUT_MS));
        site.mirrored.stream()
                .filter(topic -> random.nextInt(4) > 0)
                .forEach(topic -> operator.review(site, topic, Advice.END_HOLD));
        site.source.startAll();
    }

    /** The guides for a failback, a false alarm and a source that has returned. */
    private void leaveFailover(Site site) {
        boolean pushes = site.mirrored.stream().anyMatch(topic -> world.role(topic) == Role.PUSHED);
        Command command = pushes && random.nextBoolean()
                ? Command.HANDOVER
                : Mix.pick(
                        random,
                        List.of(
                                Command.PUSH,
                                Command.PUSH,
                                Command.RECREATE,
                                Command.RESTORE,
                                Command.START,
                                Command.CHECK));
        if (command == Command.CHECK) {
            site.mirrored.forEach(topic -> operator.review(site, topic));
        } else {
            // The first source has further topics, which a start with "all" would add.
            List<String> pattern = command == Command.START ? List.of("o.*") : ALL;
            operator.run(
                    site,
                    new Order(command, random.nextInt(4) == 0 ? site.mirrored : pattern, List.of(), Order.TIMEOUT_MS));
        }
    }

    private void take(Site site, Object step, Map<String, Preview> previews, Runnable requests) {
        if (random.nextInt(10) == 0) {
            Node victim = Mix.pick(random, world.simulated.nodes());
            world.source.env.after(random.nextInt(KILL_MS_MAX), () -> faults.kill(victim));
        } else if (random.nextInt(5) == 0) {
            world.source.env.after(random.nextInt(KILL_MS_MAX), this::loseDisk);
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        boolean undoes = previews.values().stream().anyMatch(Preview::undoes);
        var mistake = careless && random.nextInt(undoes ? 2 : 6) == 0
                ? scheduleMistake(site, ended)
                : CompletableFuture.completedFuture(null);
        world.attempt(requests);
        ended.complete(null);
        mistake.join();
        audits.forEach(audit -> audit.checkOtherSite(step + " in mirror " + site.mirror));
        awaitRest();
        for (AdviceAudit audit : audits) {
            Preview preview =
                    audit.origin == site ? previews.getOrDefault(audit.topic, Preview.NOTHING) : Preview.NOTHING;
            if (audit.check(step + " in mirror " + site.mirror, preview) > 0) {
                reached.accept(Reached.COUNTED_REMOVAL);
            }
        }
    }

    /** The fault budget may prevent it. */
    private void loseDisk() {
        faults.start(Fault.EMPTY_DISK);
        world.source.env.after(1, () -> faults.budget().damaged().ifPresent(node -> reached.accept(Reached.LOST_DISK)));
    }

    /** The mistake follows some of the step's changes of the metadata, or else its end. */
    private CompletableFuture<?> scheduleMistake(Site site, CompletableFuture<Void> ended) {
        long index = world.mirror.auditor.image().index() + random.nextInt(STEP_RECORDS_MAX);
        CompletableFuture<Void> made = new CompletableFuture<>();
        Scheduler scheduler = world.simulated.scheduler();
        scheduler.after(0, () -> {
            scheduler.awaitUntil(LifecycleWorld.PATIENCE_MS, () -> {
                world.mirror.auditor.audit();
                return ended.isDone() || world.mirror.auditor.image().index() >= index;
            });
            blunder(site);
            made.complete(null);
        });
        return made;
    }

    private void settle(String event) {
        awaitRest();
        audits.forEach(audit -> audit.check(event, Preview.FOLLOWS_SOURCE));
    }

    private void awaitRest() {
        world.mirror.run(KILL_MS_MAX);
        faults.end();
        Health.awaitRecovery(world.simulated);
        world.simulated.await(
                LifecycleWorld.PATIENCE_MS,
                () -> sites.stream().allMatch(this::isIdle) && audits.stream().allMatch(this::hasCaughtUp),
                () -> "The topics do not come to rest: "
                        + audits.stream()
                                .filter(audit -> !hasCaughtUp(audit))
                                .map(audit -> world.mirror.topic(audit.topic))
                                .toList());
        sites.forEach(Site::clean);
        world.mirror.run(SETTLE_MS);
    }

    private boolean isIdle(Site site) {
        return world.mirror.auditor.image().operations().of(site.mirror).stream()
                .allMatch(operation -> operation.hasEnded());
    }

    private boolean hasCaughtUp(AdviceAudit audit) {
        TopicImage topic = world.mirror.topic(audit.topic);
        Role role = Role.of(topic);
        if (!audit.origin.serves(audit.topic)) {
            return true;
        }
        ReplicaLog log = world.mirror.log(audit.topic, 0);
        boolean equal = log != null && log.end() == audit.origin.log(audit.topic).end;
        return switch (role) {
            case MIRRORED -> {
                Phase phase = world.mirror.phase(audit.topic);
                yield phase == Phase.FAILED
                        || (phase == Phase.MIRRORING && equal && !topic.role().isRestoring());
            }
            case PUSHED ->
                equal
                        || topic.push().paused()
                        || topic.push().partitions().get(0).failure() != null;
            case STOPPING, HANDING_OVER -> false;
            default -> true;
        };
    }
}
