package io.kagami.mirror;

import io.kagami.mirror.config.Settings;
import io.kagami.mirror.loop.MirrorExecutor;
import io.kagami.mirror.meters.MirrorMeters;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.MirrorJournal;

/** Adds the logs and the partition states, which only the code of partition leaders may use. */
public final class LeaderContext extends MirrorContext {
    public LeaderContext(
            String name, Settings settings, MirrorExecutor executor, BrokerPorts ports, MirrorMeters meters) {
        super(name, settings, executor, ports, meters);
    }

    public LocalPartitions local() {
        return ports.local();
    }

    public MirrorJournal journal() {
        return ports.journal();
    }
}
