package io.kagami.broker.network;

import java.util.function.IntPredicate;

/** The state that client quotas keep for one connection. It belongs to the connection's I/O thread. */
public interface QuotaAccount {
    /** The fetch quota of a client that has none. */
    IntPredicate UNLIMITED = bytes -> true;

    /** The quota of the Fetch or ShareFetch request that is being started. It is given the bytes of records found, and decides whether they are sent. */
    IntPredicate fetchQuota();

    /** Called when the connection has ended, possibly more than once. */
    void close();
}
