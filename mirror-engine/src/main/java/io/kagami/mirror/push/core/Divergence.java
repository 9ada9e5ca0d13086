package io.kagami.mirror.push.core;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;

/** Where the target's log is not a prefix of this cluster's, and how. The notice is made from it, and is never read back. */
public sealed interface Divergence {
    long offset();

    Notice notice();

    record Differs(long offset, String reason) implements Divergence {
        @Override
        public Notice notice() {
            return StatusCode.PUSH_DIFFERS.of("offset", offset, "reason", reason);
        }
    }

    /** @param producerId negative for a producer without idempotence */
    record ForeignWrite(long offset, long producerId) implements Divergence {
        @Override
        public Notice notice() {
            return StatusCode.PUSH_FOREIGN_WRITE
                    .of("offset", offset)
                    .with("producerId", producerId < 0 ? null : producerId);
        }
    }

    /** The target's log ends at the offset, although it has acknowledged more. */
    record Truncated(long offset, long previousEnd) implements Divergence {
        @Override
        public Notice notice() {
            return StatusCode.PUSH_TARGET_TRUNCATED.of("previous", previousEnd, "offset", offset);
        }
    }

    /** This replica has compacted the offset of an unconfirmed record, so it cannot tell whether that is misplaced. */
    record Unverifiable(long offset) implements Divergence {
        @Override
        public Notice notice() {
            return StatusCode.PUSH_UNVERIFIABLE.of("offset", offset);
        }
    }
}
