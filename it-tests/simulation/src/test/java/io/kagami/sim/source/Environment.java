package io.kagami.sim.source;

import io.kagami.sim.world.Machine;
import io.kagami.sim.world.World;
import java.util.Random;
import org.apache.kafka.common.Uuid;

/** The time and the random choices of the source. */
public final class Environment {
    public final Random random;
    private final World world;

    Environment(World world) {
        this.world = world;
        this.random = new Random(world.scheduler().newRandom().nextLong());
    }

    public long nowMs() {
        return world.scheduler().nowMs();
    }

    /** The true wall clock, which stamps the source's records. */
    public long wallMs() {
        return Machine.EPOCH_MS + nowMs();
    }

    public boolean chance(double probability) {
        return probability > 0 && random.nextDouble() < probability;
    }

    public Uuid uuid() {
        return new Uuid(random.nextLong(), random.nextLong());
    }

    public void after(long delayMs, Runnable action) {
        world.scheduler().after(delayMs, action);
    }

    void note(String text) {
        world.note("source", text);
    }

    void fail(Throwable cause) {
        world.scheduler().fail(cause);
    }
}
