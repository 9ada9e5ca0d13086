package io.kagami.it.support;

import java.util.Random;

/** Random choices that can be made again: the seed is printed, {@code -Dseed=} replays it. */
public final class Seed {
    private Seed() {}

    public static Random random(String test) {
        long seed = Long.getLong("seed", 1);
        Announce.say(test + ": seed " + seed + " (replay with -Dseed=" + seed + ")");
        return new Random(seed);
    }
}
