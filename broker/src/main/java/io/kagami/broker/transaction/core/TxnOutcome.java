package io.kagami.broker.transaction.core;

import io.kagami.broker.partition.shard.core.ShardOutcome;
import java.util.List;

/** What an event of a {@link TxnShard} leads to. Of what a record says is ending, the markers are to be written once it is in the log. */
public record TxnOutcome(List<TxnRecord> records, List<Reply> replies) implements ShardOutcome {
    static final TxnOutcome NOTHING = new TxnOutcome(List.of(), List.of());

    /** @param body what the event says it replies with */
    public record Reply(long token, Object body) implements ShardOutcome.Reply {}

    static TxnOutcome reply(long token, Object body) {
        return new TxnOutcome(List.of(), List.of(new Reply(token, body)));
    }

    static TxnOutcome write(Txn txn, long token, Object body) {
        return new TxnOutcome(List.of(TxnRecord.of(txn)), List.of(new Reply(token, body)));
    }

    @Override
    public boolean writes() {
        return !records.isEmpty();
    }
}
