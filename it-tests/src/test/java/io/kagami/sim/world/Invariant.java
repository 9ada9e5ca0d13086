package io.kagami.sim.world;

/** What the simulation checks. */
public enum Invariant {
    /** No node ends by itself, and no task fails with a programming error. */
    NO_CRASH,
    /** With a healthy majority, writes, reads and commands finish. */
    PROGRESS,
    /** Every node has the same metadata at the same index, and it is well formed. */
    METADATA,
    /** Within the fault budget, an acknowledged or visible record stays. */
    DURABILITY,
    /** An offset has one record, on every replica and at all times, and a record has one offset. */
    CONSISTENCY,
    /** No record of an aborted or open transaction is visible. */
    ISOLATION,
    /** A deleted record does not return. */
    DELETION,
    /** A committed group offset is neither lost nor invented. */
    GROUP_OFFSETS
}
