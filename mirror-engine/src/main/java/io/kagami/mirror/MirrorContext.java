package io.kagami.mirror;

import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.DestinationConfigs;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalPartitions;
import io.kagami.mirror.ports.LossLedger;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.SyncedOffsets;
import java.util.Map;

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

    /** The configs of a topic of this mirror that has these overrides. */
    DestinationConfigs destinationConfigs(Map<String, String> overrides) {
        return new DestinationConfigs(
                overrides, cluster::configDefault, config().propertiesExclude()::includes, cluster::configProblem);
    }

    /** Whether the destination topic is compacted, by an override or by the broker's default. */
    boolean compacted(String topic) {
        String policy = destinationConfigs(cluster.configs(topic)).value("cleanup.policy");
        return policy != null && policy.contains("compact");
    }

    /** Whether the topic is active in this mirror, or would be started by {@code topics.include}. */
    boolean covers(String topic) {
        return cluster.topic(topic)
                .map(local -> name.equals(local.mirror()) && local.desired() != Desired.STOPPED)
                .orElseGet(() ->
                        config().discovery() != null && config().discovery().matches(topic));
    }
}
