package io.kagami.mirror.push.leader;

import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.push.core.Divergence;

/** Ends a round at a {@link Divergence}. */
final class Diverged extends Halt {
    private static final long serialVersionUID = 1L;
    private final transient Divergence divergence;

    Diverged(Divergence divergence) {
        super(divergence.notice());
        this.divergence = divergence;
    }

    Divergence divergence() {
        return divergence;
    }
}
