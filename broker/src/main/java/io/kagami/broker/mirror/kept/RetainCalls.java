package io.kagami.broker.mirror.kept;

import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletionStage;

/** One node's part of {@link RetainedRecords}. */
public interface RetainCalls {
    CompletionStage<Void> retain(MirrorPartition partition, RetainedRecords.Range range);

    CompletionStage<ByteBuffer> read(MirrorPartition partition, long pushId, long offset);
}
