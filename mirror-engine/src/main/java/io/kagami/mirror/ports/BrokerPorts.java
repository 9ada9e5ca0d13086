package io.kagami.mirror.ports;

/** Everything that the engine needs from its broker. */
public record BrokerPorts(
        LocalPartitions local,
        LocalCluster cluster,
        MirrorJournal journal,
        LossLedger ledger,
        LocalGroups groups,
        SyncedOffsets synced,
        LocalPushes pushes,
        LagStore lags,
        FailoverStore failovers,
        InternalRecords internalRecords,
        SavedRanges saved,
        BackupPoints points) {}
