package io.kagami.sim.forward;

import static io.kagami.sim.mirror.Operator.ok;
import static io.kagami.sim.mirror.TargetWorld.TOPIC;

import io.kagami.mirror.core.Forwarding.Stage;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Producers write through Kagami while faults hit both clusters. A drain or a failover follows, under the same load and
 * while the faults last.
 *
 * <p>There are no unclean elections, and producer state does not expire. A write that a fault has delayed by more than
 * 10 seconds may reach the source after the drain.
 */
final class ForwardSwarm {
    private static final int ROUND_MS = 4_000;
    private static final int SWITCH_MS = 300;

    private final ForwardWorld world;
    private final Mix mix;
    private final Consumer<Outcome> outcomes;
    private final SplittableRandom random;
    private final List<Producer> producers;

    /** Its first batches meet the switch, when neither cluster has state for it. */
    private final Producer newcomer;

    private final ForwardFaults faults;

    /** The attempts of each unacknowledged idempotent write when the stop was recorded. */
    private Map<Write, Integer> attemptsAtStop;

    private boolean disturbsSwitch = true;

    private ForwardSwarm(World simulated, Mix mix, Consumer<Outcome> outcomes) {
        this.world = new ForwardWorld(simulated, mix.nodes());
        this.mix = mix;
        this.outcomes = outcomes;
        this.random = simulated.scheduler().newRandom();
        this.producers = Stream.of(Producer.Kind.values())
                .map(kind -> world.newProducer(kind, mix.requestTimeoutMs()))
                .collect(Collectors.toCollection(ArrayList::new));
        this.newcomer = world.newProducer(Producer.Kind.JAVA, mix.requestTimeoutMs());
        this.faults = new ForwardFaults(world, outcomes);
        world.target.replicationMsMax = mix.replicationMsMax();
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Outcome> outcomes) {
        return World.run(seed, simulated -> {
            Mix mix = Mix.draw(simulated.scheduler().newRandom());
            simulated.describe(mix.toString());
            new ForwardSwarm(simulated, mix, outcomes).run();
        });
    }

    private void run() {
        world.onClose = this::onClose;
        world.mirror.auditor.always(this::noteStop);
        world.forward();
        List<DirectWriter> direct = producers.stream()
                .filter(producer -> mix.directWriters())
                .map(producer -> new DirectWriter(world, producer.id))
                .toList();
        if (mix.directWriters()) {
            producers.add(world.newRedirectedProducer(0));
            world.flush();
            outcomes.accept(Outcome.REDIRECTED_PRODUCER);
        }
        direct.forEach(DirectWriter::start);
        for (Producer producer : producers) {
            producer.losesResponse = this::losesResponse;
            producer.delayResponses(Mix.pick(random, List.of(0, 0, 20, 200)));
            producer.start(mix.pauseMsMax());
        }
        arm(random.nextInt(1, 4));
        world.simulated.scheduler().awaitUntil(ROUND_MS, () -> !faults.isArmed());
        world.mirror.run(random.nextInt(ROUND_MS));
        Mix.pick(random, producers).bumpEpochIfIdle();
        if (mix.directWriters() && random.nextInt(5) == 0) {
            Violation.require(
                    !attemptDrain(random.nextInt(15_000)),
                    Invariant.COMPLETE_DRAIN,
                    () -> "A drain ignores the direct writers");
        }
        direct.forEach(DirectWriter::stop);
        arm(random.nextInt(3));
        if (mix.ending() != Mix.Ending.DRAIN) {
            failOver();
        } else if (mix.nodes() > 1 && random.nextInt(3) == 0) {
            world.operator.via(faults.deposeUntilStop(), this::drain);
        } else {
            drain();
        }
        reached(Outcome.COLLIDING_IDS, mix.directWriters());
        reached(Outcome.SEQUENCE_RESTART, producers.stream().anyMatch(producer -> producer.sequenceRestarts > 0));
        reached(Outcome.DROPPED_APPEND, world.target.droppedAppends > 0);
        reached(Outcome.REOPENED, world.closes > 1);
        reached(
                Outcome.DUPLICATE_ACROSS_STOP,
                attemptsAtStop.keySet().stream()
                        .anyMatch(write -> write.attempts > attemptsAtStop.get(write) && wasForwarded(write)));
    }

    private void arm(int events) {
        for (int i = 0; i < events; i++) {
            faults.arm(Mix.pick(random, mix.events()));
        }
    }

    private boolean losesResponse() {
        boolean switching = world.stage() == Stage.CLOSED && !world.mirror.writable(TOPIC, 0);
        return random.nextDouble() < (switching && mix.lostResponses() > 0 ? 0.7 : mix.lostResponses());
    }

    private void onClose() {
        if (!disturbsSwitch || world.closes > 2) {
            return;
        }
        for (Producer producer : producers) {
            world.source.env.after(random.nextInt(SWITCH_MS) >> random.nextInt(10), producer::burst);
        }
        world.source.env.after(random.nextInt(SWITCH_MS), newcomer::burst);
        if (random.nextInt(3 * world.closes) < 2) {
            faults.startInSwitch(random.nextInt(3) == 0 ? Mix.Event.KILL : Mix.pick(random, mix.events()));
        }
    }

    private void noteStop() {
        if (attemptsAtStop == null && world.isStopped()) {
            attemptsAtStop = producers.stream()
                    .filter(producer -> producer.id >= 0)
                    .flatMap(Producer::unacknowledged)
                    .collect(Collectors.toMap(write -> write, write -> write.attempts));
        }
    }

    private boolean wasForwarded(Write write) {
        return world.mirror.auditor.isCopy(
                world.mirror.topic(TOPIC),
                write.partition,
                world.mirror.log(TOPIC, write.partition).batches().get(write.offset));
    }

    private void drain() {
        if (!attemptDrain(random.nextInt(4) == 0 ? random.nextInt(15_000) : ForwardWorld.DRAIN_MS)) {
            disturbsSwitch = false;
            ok(world.operator.drain(TOPIC, ForwardWorld.DRAIN_MS));
        }
        world.mirror.run(SWITCH_MS);
        world.requireDrained();
        outcomes.accept(Outcome.DRAIN);
    }

    /** Waits for the end of the drain and the faults. Returns whether the topic is stopped. */
    private boolean attemptDrain(long timeoutMs) {
        boolean succeeded = attempt(() -> world.operator.drain(TOPIC, timeoutMs));
        if (succeeded) {
            producers.forEach(Producer::stop);
        }
        // The next coordinator continues a drain whose response was lost, and its switch starts further faults.
        faults.end();
        world.mirror.await(
                "the end of the drain",
                () -> world.mirror.auditor.operations().running().isEmpty());
        faults.end();
        if (world.isStopped()) {
            return true;
        }
        Violation.require(!succeeded, Invariant.COMPLETE_DRAIN, () -> "The drain has not stopped the topic");
        world.requireOpen();
        outcomes.accept(Outcome.FAILED_DRAIN);
        return false;
    }

    private void failOver() {
        producers.forEach(Producer::burst);
        newcomer.burst();
        world.mirror.run(random.nextInt(SWITCH_MS));
        if (mix.ending() == Mix.Ending.FAILOVER) {
            world.source.stopAll();
            world.mirror.run(random.nextInt(ROUND_MS));
        }
        Violation.require(
                world.poll(() -> world.isStopped() || attempt(() -> world.operator.stop(TOPIC, Permit.FORCE))),
                Invariant.FAILOVER,
                () -> "The failover keeps failing");
        producers.forEach(Producer::stop);
        faults.end();
        world.requireWritten();
        outcomes.accept(Outcome.FAILOVER);
    }

    private boolean attempt(Supplier<MirrorResponse> command) {
        try {
            MirrorResponse response = command.get();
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
