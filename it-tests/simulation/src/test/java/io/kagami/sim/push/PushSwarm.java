package io.kagami.sim.push;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;
import static io.kagami.sim.push.PushWorld.HANDOVER_MS;

import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Applications write to a pushed topic while faults hit both clusters. Then it is handed over, first under faults, and
 * if that fails, without.
 *
 * <p>The target applies a late write within 4 seconds, which a push must survive, or after at least 30, which may fail
 * it. Every seed allows PUSH_UNVERIFIABLE. Kagami's disks do not fail.
 */
public final class PushSwarm {
    /** A group that only the target has. */
    private static final String BYSTANDER = "bystander";

    private final PushWorld world;
    private final Mix mix;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final List<Writer> writers;
    private final PushFaults faults;
    private long bystanderOffset;

    /** The bystander has consumed the records below this offset. */
    private long consumedOffset;

    /** What Kagami had synced for it before a recreate, or -1. The handover may commit that, if it skips no record. */
    private long syncedOffset = -1;

    /** Whether the failover leaves an offset gap that becomes fillers. */
    private boolean fills;

    private PushSwarm(World simulated, Mix mix, Consumer<Outcome> outcomes) {
        this.world = new PushWorld(simulated, mix.nodes());
        this.mix = mix;
        this.outcomes = outcomes;
        this.random = simulated.scheduler().newRandom();
        this.writers = List.of(new Writer(world, "first"), new Writer(world, "second"));
        this.faults = new PushFaults(world, mix, outcomes);
        for (Writer writer : writers) {
            writer.oldBatches = mix.oldBatches();
            writer.transactions = mix.transactions();
        }
        world.configs.putAll(mix.configs());
        world.target.expiryChecks = mix.expiryChecks();
        world.target.replicationMsMax = mix.replicationMsMax();
        world.mirror.auditor.allowInFlight(PushWorld.PATIENCE_MS);
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Outcome> outcomes) {
        return World.run(
                seed, simulated -> run(simulated, Mix.draw(simulated.scheduler().newRandom()), () -> {}, outcomes));
    }

    /** As {@link #run}, for a compacted topic with fillers. Returns the hash of the run. */
    static long runWithFillers(long seed, Consumer<FillerOutcome> outcomes) {
        return World.run(seed, simulated -> {
            RandomGenerator random = simulated.scheduler().newRandom();
            Mix mix = Stream.generate(() -> Mix.draw(random))
                    .filter(drawn -> drawn.origin() == Mix.Origin.DISASTER
                            && drawn.configs().containsKey("cleanup.policy"))
                    .findFirst()
                    .orElseThrow();
            simulated.describe(mix.toString());
            PushSwarm swarm = new PushSwarm(simulated, mix, outcome -> {});
            swarm.fills = true;
            TargetFillers.watch(swarm.world, outcomes);
            swarm.run(() -> {});
        });
    }

    /** @param beforeStep may wait before the push and before a handover */
    public static void runUncompacted(World simulated, Runnable beforeStep) {
        RandomGenerator random = simulated.scheduler().newRandom();
        Mix mix = Stream.generate(() -> Mix.draw(random))
                .filter(drawn -> !drawn.configs().containsKey("cleanup.policy"))
                .findFirst()
                .orElseThrow();
        run(simulated, mix, beforeStep, outcome -> {});
    }

    private static void run(World simulated, Mix mix, Runnable beforeStep, Consumer<Outcome> outcomes) {
        simulated.describe(mix.toString());
        new PushSwarm(simulated, mix, outcomes).run(beforeStep);
    }

    private void run(Runnable beforeStep) {
        startPush(beforeStep);
        bystanderOffset = world.log(0).end;
        consumedOffset = bystanderOffset;
        world.commitOnTarget(BYSTANDER, bystanderOffset);
        world.source.configs.get(TOPIC).put("min.insync.replicas", "2");
        world.configs.put("min.insync.replicas", "2");
        if (fills && random.nextInt(4) > 0) {
            disturbSweep();
        }
        int rounds = random.nextInt(1, 3);
        for (int round = 1; round <= rounds; round++) {
            if (round == rounds && mix.hazard() != Mix.Hazard.NONE) {
                faults.armHazard();
            }
            for (int left = random.nextInt(1, 4); left > 0; left--) {
                faults.arm(Mix.pick(random, mix.events()));
            }

            write(8).join();
            world.mirror.run(500);
            faults.end();
            awaitPushedOrRepair();
        }
        world.mayFail.clear();
        beforeStep.run();
        if (random.nextInt(3) == 0) {
            failOverAfterHandover();
        }
        handOver();
        reached(Outcome.COMPACTION_GAP, world.audit(0).hasCompactionGap());
        reached(Outcome.EXPIRED_PRODUCER, world.target.expiries > 0);
        reached(Outcome.DROPPED_APPEND, world.target.droppedAppends > 0);
    }

    private void disturbSweep() {
        CompletableFuture<Void> writes = write(4);
        Push.Stage stage = Mix.pick(random, List.of(Push.Stage.MEASURING, Push.Stage.SEALING, Push.Stage.SWEEPING));
        world.mirror.await(
                "the stage " + stage, () -> world.mirror.topic(TOPIC).push().stage() == stage);
        world.mirror.run(random.nextInt(1, 1_500));
        faults.strike(Mix.pick(
                random,
                List.of(
                        Mix.pick(random, mix.events()),
                        Mix.pick(random, mix.events()),
                        Mix.Event.PAUSE_AND_RESUME,
                        Mix.Event.KILL)));
        writes.join();
        faults.end();
    }

    private void startPush(Runnable beforeStep) {
        if (mix.origin() == Mix.Origin.LOCAL) {
            boolean deletable = !"compact".equals(mix.configs().get("cleanup.policy"));
            world.createLocalTopic(
                    !deletable ? 0 : mix.configs().isEmpty() && random.nextBoolean() ? 10_100 : random.nextInt(40));
            outcomes.accept(Outcome.EMPTY_TARGET);
        } else if (mix.origin() == Mix.Origin.DRAIN) {
            world.mirrorTopic();
            world.drain();
            outcomes.accept(Outcome.DRAINED_TARGET);
        } else if (fills) {
            world.mirrorTopic();
            world.source.stopAll();
            world.source.produce(world.log(0), random.nextInt(1, 4));
            ok(world.operator.stopWithGap(TOPIC, (long) TargetFillers.GAP));
            world.source.startAll();
        } else {
            world.mirrorTopic();
            world.failOver(() -> world.source.produce(world.log(0), random.nextInt(1, 4)));
        }
        write(6).join();
        if (mix.configs().containsKey("cleanup.policy")) {
            world.mirror.run(1_500);
        }
        beforeStep.run();
        if (mix.origin() == Mix.Origin.DISASTER) {
            recreate();
        } else {
            ok(world.operator.push(TOPIC, Permit.ACCEPT_MARKERS));
        }
    }

    private CompletableFuture<Void> write(int batches) {
        int pauseMsMax = Mix.pick(random, List.of(20, 100, 300));
        return CompletableFuture.allOf(writers.stream()
                .map(writer -> writer.writeInBackground(batches, pauseMsMax))
                .toArray(CompletableFuture<?>[]::new));
    }

    private void recreate() {
        SourceLog before = world.log(0);
        world.insist(() -> {
            MirrorResponse response = world.operator.push(TOPIC, Permit.RECREATE, Permit.ACCEPT_MARKERS);
            boolean named = response.topics().stream()
                    .flatMap(topic -> topic.causes().stream())
                    .anyMatch(cause -> cause.is(StatusCode.PUSH_LOWERED_OFFSETS)
                            && cause.values().get("offsets").contains(BYSTANDER));
            if (named) {
                bystanderOffset = Math.max(0, Math.min(bystanderOffset, world.offsetOnTarget(BYSTANDER)));
            }
            return response;
        });
        reached(Outcome.RECREATED_TARGET, world.log(0) != before);
        if (world.log(0) != before) {
            syncedOffset = world.mirror.committed(BYSTANDER, TOPIC, 0);
        }
    }

    private List<Notice> awaitPushed() {
        return fills ? TargetFillers.awaitSwept(world) : world.awaitPushed();
    }

    /** A failed partition blocks the handover until the operator follows its remedy. */
    private void awaitPushedOrRepair() {
        if (awaitPushed().isEmpty()) {
            return;
        }
        outcomes.accept(Outcome.FAILED_PARTITION);
        reached(
                Outcome.DETECTED_MISPLACEMENT,
                world.mayFail.stream()
                        .anyMatch(partition -> world.audit(partition)
                                .difference(world.log(partition).end)
                                .isPresent()));
        MirrorResponse response = world.operator.handOver(TOPIC, 3_000, Permit.FORCE);
        Violation.require(
                Operator.errorOf(response) != 0 && !world.awaitHandover(),
                Invariant.IDENTICAL_PUSH,
                () -> "A failed partition is handed over");
        world.operator.recover(TOPIC);
        if (!awaitPushed().isEmpty()) {
            recreate();
        }
        List<Notice> failures = awaitPushed();
        Violation.require(failures.isEmpty(), Invariant.NO_NEEDLESS_FAILURE, () -> "The repair leaves " + failures);
    }

    private void failOverAfterHandover() {
        EarlyOutage outage = new EarlyOutage(world);
        outage.handOver();
        world.mirror.run(Mix.pick(random, List.of(1, 100, 3_000)));
        outage.strike(Mix.pick(random, List.of(EarlyOutage.Kind.values())));
        if (random.nextBoolean()) {
            Node leader = world.mirror.leader(TOPIC, 0);
            CompletableFuture<Void> due = new CompletableFuture<>();
            boolean losesPower = random.nextBoolean();
            leader.machine().crashAt(random.nextInt(1, 60), () -> {
                if (due.complete(null)) {
                    world.mirror.kill(leader, losesPower);
                }
            });
            var stop = world.operator.async(() -> world.operator.stop(TOPIC, Permit.FORCE));
            world.mirror.await("the failover or the crash", () -> stop.isDone() || due.isDone());
            reached(Outcome.DISTURBED_RESTORE, !due.complete(null));
            world.mirror.run(random.nextInt(10_000));
            world.mirror.restartAll();
        }
        outage.failOver();
        outcomes.accept(Outcome.RESTORED_HANDOVER);
        outage.end();
        recreate();
        awaitPushedOrRepair();
    }

    private void handOver() {
        world.commitOffsets();
        world.setConfig("retention.ms", "900000000");
        int faultsBefore = faults.started();
        faults.aimAtHandover();
        if (mix.hazard() == Mix.Hazard.FOREIGN_WRITE && random.nextBoolean()) {
            faults.armHazard();
        }
        faults.arm(random.nextInt(3) == 0 ? Mix.Event.KILL : Mix.pick(random, mix.events()));
        CompletableFuture<Void> writes = write(random.nextInt(5));
        boolean succeeded = attemptHandover(random.nextInt(3) == 0 ? random.nextInt(2_000) : HANDOVER_MS);
        writes.join();
        faults.end();
        if (world.awaitHandover()) {
            reached(Outcome.DISTURBED_HANDOVER, faults.started() > faultsBefore);
        } else {
            Violation.require(
                    !succeeded, Invariant.COMPLETE_HANDOVER, () -> "The topic is writable after a successful handover");
            outcomes.accept(Outcome.FAILED_HANDOVER);
            awaitPushedOrRepair();
            world.handOver();
        }
        long offset = world.offsetOnTarget(BYSTANDER);
        boolean synced =
                offset >= 0 && offset == syncedOffset && offset <= Math.max(consumedOffset, world.log(0).start);
        Violation.require(
                (offset == bystanderOffset || synced)
                        && world.source.configs.get(TOPIC).equals(world.configs),
                Invariant.UNHARMED_TARGET,
                () -> "The target has " + world.source.configs + " and " + world.source.groups.committed
                        + " instead of " + world.configs + " and offset " + bystanderOffset);
        outcomes.accept(Outcome.HANDOVER);
    }

    private boolean attemptHandover(long timeoutMs) {
        try {
            MirrorResponse response = world.operator.handOver(TOPIC, timeoutMs);
            world.simulated.note("operator", response.toString());
            return Operator.errorOf(response) == 0;
        } catch (RequestFailed e) {
            world.simulated.note("operator", e.getMessage());
            return false;
        }
    }

    private void reached(Outcome outcome, boolean condition) {
        if (condition) {
            outcomes.accept(outcome);
        }
    }
}
