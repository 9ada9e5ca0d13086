package io.kagami.mirror.status;

import io.kagami.mirror.ports.MirrorPartition;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** Saves the records that the source has deleted before a group has read them. Called on the mirror's loop. */
public interface DeletionCheck {
    /**
     * @param startOffset the records below it were reviewed before
     * @param endOffset the source has deleted the destination's records below it
     * @param sourceEnd the source's high watermark, or -1
     */
    record Deletion(MirrorPartition id, long startOffset, long endOffset, long sourceEnd) {}

    /** Completes when the destination may delete the records too. If it fails, they must stay. */
    CompletionStage<Void> review(Deletion deletion);

    /** For handed-over records that are not copied back yet. It saves nothing, and names the groups unless the deletion is ordinary. */
    CompletionStage<Optional<String>> findMistakeInCopyBack(Deletion deletion);
}
