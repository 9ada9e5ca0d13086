package io.kagami.sim.push;

/** What the push swarm must reach with fillers, so that its invariants are not checked in vain. */
enum FillerOutcome {
    SWEEP,
    /** The push has continued before the proof was checked. */
    INTERRUPTED_SWEEP,
    /** A leader has begun more than one round in a stage of a sweep. */
    DISTURBED_SWEEP,
    /** Only a follower of the target had fillers. */
    LATE_FOLLOWER
}
