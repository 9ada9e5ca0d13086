package io.kagami.mirror.runtime;

import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;

/** What a verification needs of the other cluster. Each method throws {@code Refused} if there is no such mirror. */
public interface SourceReads {
    CompletionStage<RangeReader.Batches> readSource(String mirror, String topic, int partition, long offset, int bytes);

    CompletionStage<Boolean> isCompacted(String mirror, String topic);

    /** Compares the visible records of a pushed partition that this node leads. */
    CompletionStage<VerifyMirrorRecordsResponse> verifyPushed(VerifyMirrorRecordsRequest request, Uuid topicId);
}
