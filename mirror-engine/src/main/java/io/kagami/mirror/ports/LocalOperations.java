package io.kagami.mirror.ports;

import io.kagami.mirror.core.StoredOperation;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The operations in the local metadata. */
public interface LocalOperations {
    /** The mirror's running and recent operations. */
    List<StoredOperation> of(String mirror);

    /** Completes with the index of the record. Refused with NOT_COORDINATOR unless the term is that of the mirror's coordinator. */
    CompletionStage<Long> store(String mirror, int term, StoredOperation operation);
}
