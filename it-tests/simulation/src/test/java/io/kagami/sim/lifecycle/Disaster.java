package io.kagami.sim.lifecycle;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.sim.cut.StopKiller;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.world.Invariant;
import java.util.List;
import java.util.Random;

/** An operator who fails the whole mirror over: to the cut if that is accepted, and otherwise without it. */
final class Disaster {
    private static final int ATTEMPTS = 3;
    private static final int RETRY_MS = 1_500;
    private static final int STOP_MS = 150;

    private final LifecycleWorld world;
    private final Commands commands;
    private final Faults faults;
    private final Random random;
    private final StopKiller killer;

    Disaster(LifecycleWorld world, Commands commands, Faults faults) {
        this.world = world;
        this.commands = commands;
        this.faults = faults;
        this.random = world.random;
        this.killer = new StopKiller(world.simulated, faults::kill);
    }

    /** The source may be gone, and a fault may hit the stop. Returns when the failover is accepted or given up. */
    void strike() {
        boolean sourceGone = random.nextBoolean();
        if (sourceGone) {
            world.source.stopAll();
        }
        if (random.nextInt(6) == 0) {
            faults.kill(Mix.pick(random, world.simulated.nodes()));
        }
        world.mirror.run(random.nextInt(RETRY_MS));
        Command command = random.nextInt(8) == 0 ? Command.FAILOVER : Command.CONSISTENT;
        boolean kills = random.nextBoolean();
        if (kills) {
            killer.aim(
                    Mix.pick(random, StopKiller.FAILPOINTS),
                    Mix.pick(random, List.of(StopKiller.Victim.values())),
                    random.nextInt(3));
        }
        for (int attempt = 0; attempt < ATTEMPTS && !mirrored().isEmpty(); attempt++) {
            world.mirror.run((long) attempt * RETRY_MS);
            Order order = new Order(
                    command,
                    mirrored(),
                    world.failoverOptions(command, random.nextBoolean() ? Order.SMALL_GAP : Order.ESTIMATED_GAP),
                    Order.TIMEOUT_MS);
            commands.start(attempt > 0 && random.nextBoolean() ? order.with("force") : order);
            if (attempt == 0 && !kills) {
                world.mirror.run(random.nextInt(STOP_MS));
                startFault();
            }
            world.simulated
                    .scheduler()
                    .awaitUntil(
                            Order.TIMEOUT_MS,
                            () -> commands.areIdle() || mirrored().isEmpty());
        }
        world.simulated.scheduler().awaitUntil(RETRY_MS, commands::areIdle);
    }

    /** One of those that the seed has chosen, if there are any. */
    void startFault() {
        if (!world.mix.faults().isEmpty()) {
            faults.start(Mix.pick(random, world.mix.faults().stream().sorted().toList()));
        }
    }

    private List<String> mirrored() {
        return world.topics().stream()
                .filter(name ->
                        world.role(name) != Role.ABSENT && world.role(name).followsSource())
                .toList();
    }

    /** After the faults: what a consistent failover has refused, the ordinary one takes, and every stop finishes. */
    void complete() {
        killer.disarm();
        for (int attempt = 0; attempt < ATTEMPTS && !mirrored().isEmpty(); attempt++) {
            Order order = new Order(
                    Command.FAILOVER,
                    mirrored(),
                    world.failoverOptions(Command.FAILOVER, Order.SMALL_GAP),
                    Order.TIMEOUT_MS);
            commands.start(attempt > 0 ? order.with("force") : order);
            commands.awaitIdle();
        }
        world.require(mirrored().isEmpty(), Invariant.FAILOVER, () -> "No failover takes " + mirrored());
        world.require(
                world.simulated.scheduler().awaitUntil(LifecycleWorld.PATIENCE_MS, () -> unfinished()
                        .isEmpty()),
                Invariant.FAILOVER,
                () -> "The stop of " + unfinished() + " does not finish");
    }

    private List<String> unfinished() {
        return world.topics().stream()
                .filter(name -> {
                    TopicImage topic = world.mirror.topic(name);
                    return topic != null && !world.mirror.auditor.stores().hasReceipt(topic);
                })
                .toList();
    }
}
