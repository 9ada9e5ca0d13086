package io.kagami.sim.replication;

import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.World;
import java.time.Duration;
import java.util.SplittableRandom;

/** A client that repeats one step until it is stopped. */
abstract class Workload {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(7);

    final World world;
    final Client client;
    final Records records;
    final SplittableRandom random;

    private long succeededAtMs = -1;
    private String lastFailure = "no failure";
    private boolean stopping;
    private boolean stopped;

    Workload(World world, String name) {
        this.world = world;
        this.client = new Client(world, name, REQUEST_TIMEOUT);
        this.records = new Records(client);
        this.random = world.scheduler().newRandom();
    }

    /** @throws RequestFailed to be repeated after a backoff */
    abstract void step();

    /** The longest pause between two steps. */
    abstract int pauseMs();

    /** The topics that must be available for a step, internal ones included. */
    abstract boolean needs(String topic, int partition);

    final void start() {
        client.process().spawn("main", () -> {
            while (!stopping) {
                long beganMs = world.scheduler().nowMs();
                try {
                    step();
                    succeededAtMs = beganMs;
                    world.sleep(random.nextInt(pauseMs()));
                } catch (RequestFailed e) {
                    if (!e.getMessage().equals(lastFailure)) {
                        world.note(this, e.getMessage());
                    }
                    lastFailure = e.getMessage();
                    client.backOff();
                }
            }
            stopped = true;
        });
    }

    /** Whether a step that began after that time has succeeded. */
    final boolean progressedSince(long timeMs) {
        return succeededAtMs >= timeMs;
    }

    final String lastFailure() {
        return lastFailure;
    }

    /** Asks it to stop, and returns whether it has. */
    final boolean stop() {
        stopping = true;
        return stopped;
    }

    @Override
    public final String toString() {
        return client.process().toString();
    }
}
