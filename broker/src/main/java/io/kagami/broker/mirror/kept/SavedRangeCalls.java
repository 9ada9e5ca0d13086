package io.kagami.broker.mirror.kept;

import io.kagami.mirror.ports.SavedRanges;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** One node's part of {@link SavedRanges}. */
public interface SavedRangeCalls {
    /** The node reports itself as silent if one of its log directories is offline. */
    CompletionStage<SavedRanges.Inventory> list();

    CompletionStage<ByteBuffer> read(String path, long offset);

    CompletionStage<Void> remove(String path);

    /** The paths of the node's files that name the pin. Fails if one of its log directories is offline. */
    CompletionStage<List<String>> filesNaming(String pin, String topic, int partition);
}
