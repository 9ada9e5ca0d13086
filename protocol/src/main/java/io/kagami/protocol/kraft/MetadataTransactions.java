package io.kagami.protocol.kraft;

import io.kagami.protocol.kraft.KafkaRecord.TransactionAborted;
import io.kagami.protocol.kraft.KafkaRecord.TransactionBegun;
import io.kagami.protocol.kraft.KafkaRecord.TransactionEnded;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Passes on the records that are outside a metadata transaction, and those of a transaction once it has ended. */
public final class MetadataTransactions {
    private final Consumer<KafkaRecord> committed;
    /** Null outside a transaction. */
    private List<KafkaRecord> pending;

    public MetadataTransactions(Consumer<KafkaRecord> committed) {
        this.committed = committed;
    }

    public void replay(KafkaRecord record) {
        if (record instanceof TransactionBegun) {
            pending = new ArrayList<>();
        } else if (record instanceof TransactionAborted) {
            pending = null;
        } else if (record instanceof TransactionEnded) {
            List<KafkaRecord> all = pending == null ? List.of() : pending;
            pending = null;
            all.forEach(committed);
        } else if (pending != null) {
            pending.add(record);
        } else {
            committed.accept(record);
        }
    }
}
