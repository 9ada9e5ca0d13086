package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.Refusal;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.util.concurrent.CompletionException;

/** Maps failed metadata changes to Kafka errors. */
public final class MetadataErrors {
    private MetadataErrors() {}

    /** Returns the error of a rejected change. Any other failure is a bug and is rethrown. */
    public static Refusal refusalIn(Throwable failure) {
        Throwable cause = Causes.of(failure);
        if (cause instanceof Refused refused) {
            return new Refusal(refused.errorCode(), refused.getMessage());
        }
        throw new CompletionException(cause);
    }
}
