package io.kagami.log;

import io.kagami.log.segment.Damage;

/** A consumer has reached records that are lost, and must not skip them unnoticed. The log stays online. */
public final class UnacceptedLoss extends StorageFault {
    private static final long serialVersionUID = 1L;

    UnacceptedLoss(String message) {
        super(message, new Damage(message));
    }
}
