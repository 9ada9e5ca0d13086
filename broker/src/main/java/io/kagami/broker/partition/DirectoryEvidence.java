package io.kagami.broker.partition;

import io.kagami.broker.metadata.core.PartitionId;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Keeps in the metadata what is known about this broker's log directories. Any thread. The stages wait for the quorum without a limit. */
public interface DirectoryEvidence {
    /** For a node that is not registered, and so has no replica that another node relies on. */
    DirectoryEvidence NONE = new DirectoryEvidence() {
        @Override
        public CompletionStage<Set<Path>> audit(Set<PartitionId> missing) {
            return CompletableFuture.completedFuture(Set.of());
        }

        @Override
        public CompletionStage<Void> restamp() {
            return CompletableFuture.completedFuture(null);
        }
    };

    /**
     * Reports as lost the given replicas, and those in directories that are older copies. Only then may a missing log be created.
     *
     * @return the directories whose logs may go online
     */
    CompletionStage<Set<Path>> audit(Set<PartitionId> missing);

    /** Makes all earlier copies of the directories outdated. To be called after a truncation is flushed. */
    CompletionStage<Void> restamp();
}
