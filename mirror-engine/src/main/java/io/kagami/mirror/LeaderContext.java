package io.kagami.mirror;

import io.kagami.mirror.config.Settings;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorJournal;

/** Adds the logs and the partition states, which only the code of partition leaders may use. */
public final class LeaderContext extends MirrorContext {
    private final RelayBuffer buffer;

    /** @param buffer shared by all mirrors of this broker */
    public LeaderContext(
            String name,
            Settings settings,
            MirrorExecutor executor,
            BrokerPorts ports,
            MirrorMeters meters,
            RelayBuffer buffer) {
        super(name, settings, executor, ports, meters);
        this.buffer = buffer;
    }

    public RelayBuffer buffer() {
        return buffer;
    }

    public LocalPartitions local() {
        return ports.local();
    }

    public MirrorJournal journal() {
        return ports.journal();
    }
}
