package io.kagami.sim.runtime;

/** Unwinds a task of an ended process. Whatever its catch and finally blocks still do has no effect outside the process. */
public final class Killed extends Error {
    private static final long serialVersionUID = 1L;

    public Killed() {
        super("the process was killed", null, false, false);
    }
}
