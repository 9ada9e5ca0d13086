package io.kagami.broker.storage.disk;

import io.kagami.broker.partition.core.FullDisks;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The call by which a broker reports its full disks to another. Nothing is sent while no disk is full. */
interface DiskReports {
    /** Replaces the node's last report. It expires unless it is repeated. */
    CompletionStage<Void> report(int node, List<FullDisks.Disk> disks);
}
