package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.MirrorRecord.OperationStored;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.ports.LocalOperations;
import java.util.List;
import java.util.concurrent.CompletionStage;

record OperationsPort(Cluster cluster) implements LocalOperations {
    @Override
    public List<StoredOperation> of(String mirror) {
        return cluster.image().operations().of(mirror);
    }

    @Override
    public CompletionStage<Long> store(String mirror, int term, StoredOperation operation) {
        return cluster.propose(new OperationStored(mirror, term, operation)).thenApply(ClusterImage::index);
    }
}
