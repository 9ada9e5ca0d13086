package io.kagami.broker.mirror.undo;

import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.Cluster;
import io.kagami.mirror.ports.BackupPoints;
import java.util.Optional;

/** The points of this cluster's backup, as an undo reads them. Thread-safe. */
public final class BucketPoints implements BackupPoints, AutoCloseable {
    public BucketPoints(Cluster cluster, Optional<ObjectStore> store) {}

    @Override
    public void close() {}
}
