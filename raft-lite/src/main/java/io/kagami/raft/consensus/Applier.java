package io.kagami.raft.consensus;

import io.kagami.raft.core.Entry;
import io.kagami.raft.core.Snapshot;

/** Port: receives what is committed, in index order. */
public interface Applier {
    /** The index last applied. */
    long index();

    void apply(Entry entry);

    /** Takes a snapshot at the index last applied. */
    Snapshot snapshot();

    void restore(Snapshot snapshot);
}
