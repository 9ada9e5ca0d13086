package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.SyncedOffsets;

/**
 * What the parts of one mirror share.
 *
 * @param name the mirror
 * @param settings as they are now; nobody keeps what he read of them
 * @param budget common to all mirrors
 */
record MirrorContext(
        String name,
        Settings settings,
        Turns turns,
        LocalPartitions local,
        LocalCluster cluster,
        MirrorJournal journal,
        LossLedger ledger,
        LocalGroups groups,
        SyncedOffsets synced,
        FlightBudget budget,
        MirrorMeters meters) {
    MirrorContext(
            String name,
            MirrorConfig config,
            EngineOptions options,
            Turns turns,
            LocalPartitions local,
            LocalCluster cluster,
            MirrorJournal journal,
            LossLedger ledger,
            LocalGroups groups,
            SyncedOffsets synced,
            FlightBudget budget,
            MirrorMeters meters) {
        this(
                name,
                new Settings(config, options),
                turns,
                local,
                cluster,
                journal,
                ledger,
                groups,
                synced,
                budget,
                meters);
    }

    MirrorConfig config() {
        return settings.config();
    }

    EngineOptions options() {
        return settings.options();
    }

    /** Whether the topic's overrides here, which are the source's, say that it is compacted. */
    boolean compacted(String topic) {
        return cluster.configs(topic).getOrDefault("cleanup.policy", "").contains("compact");
    }

    /** Whether the topic is active in this mirror, or would be started by {@code topics.include}. */
    boolean covers(String topic) {
        return cluster.topic(topic)
                .map(local -> name.equals(local.mirror()) && local.desired() != Desired.STOPPED)
                .orElseGet(() ->
                        config().discovery() != null && config().discovery().matches(topic));
    }
}
