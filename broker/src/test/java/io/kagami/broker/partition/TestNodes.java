package io.kagami.broker.partition;

import io.kagami.broker.time.Clocks;
import io.kagami.protocol.platform.Platform;
import java.time.InstantSource;
import java.util.Map;

/** What tests pass in place of the parts of a running node. */
public final class TestNodes {
    /** Hosts every partition that has no assignment. */
    public static final LocalNode UNREGISTERED = new LocalNode(-1, () -> 0, Map.of(), DirectoryEvidence.NONE);

    private TestNodes() {}
    /** For a process that never stands still, on a machine whose clock is right. */
    public static Clocks clocks(InstantSource wall) {
        long originNanos = Platform.nanoTime(); // it may overflow
        return new Clocks(wall, wall, () -> Platform.nanoTime() - originNanos);
    }
}
