package io.kagami.broker.bucket.round;

import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** How a coordinator learns that the brokers share its bucket and its key file. */
public interface AccessCalls {
    /** The broker's {@code bucket.url}; empty without one. */
    CompletionStage<String> url();

    /** Reads an object that the coordinator sees. A result says why the broker must not upload. */
    CompletionStage<Optional<Notice>> probe(int coordinator, String url, String key);

    /** Whether the broker's key file opens a sealed text. */
    CompletionStage<Boolean> opens(String sample);

    /** A replica has no records below the offset on its disk. */
    record Evicted(PartitionId partition, long endOffset) {}

    /** The broker's replicas that have evicted records. */
    CompletionStage<List<Evicted>> evicted();
}
