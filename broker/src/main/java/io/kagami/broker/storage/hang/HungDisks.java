package io.kagami.broker.storage.hang;

import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.network.peer.ControllerChannel;
import io.kagami.broker.network.peer.ControllerChannel.Kind;
import io.kagami.protocol.platform.Platform;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The hung disks of the cluster, as far as this node knows them. Any thread. */
public interface HungDisks {
    /** Those of this node come first. */
    List<DiskHang> all();

    /** Starts to exchange reports with the other nodes. */
    static HungDisks ofCluster(DiskWatchLoop local, RaftCluster cluster, ControllerChannel channel) {
        HangReports reports = new HangReports(
                cluster.nodeId(),
                cluster::quorum,
                (address, message) -> channel.send(address, Kind.HUNG_DISKS, message),
                () -> TimeUnit.NANOSECONDS.toMillis(Platform.nanoTime()));
        channel.receive(Kind.HUNG_DISKS, reports::receive);
        local.reportTo(reports);
        return () -> Stream.concat(local.hangs().stream(), reports.ofOthers().stream())
                .toList();
    }
}
