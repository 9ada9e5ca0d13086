package io.kagami.broker.partition.api.fetch;

import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.api.disk.RequestReads;
import io.kagami.broker.partition.api.fetch.FetchSessions.Wanted;
import io.kagami.log.Fetched;
import io.kagami.log.LogFetch;
import io.kagami.log.LogView;

/**
 * What a response can still take of its next partition.
 *
 * @param responseBytesMax of all partitions together
 * @param bytesMax at most this many bytes
 * @param atLeastOne but one whole batch however large
 */
record Room(RequestReads reads, int responseBytesMax, int bytesMax, boolean atLeastOne) {
    boolean isFull() {
        return bytesMax <= 0 && !atLeastOne;
    }

    Room none() {
        return new Room(reads, responseBytesMax, 0, false);
    }

    /** See {@link RequestReads#fetch}. */
    Fetched fetch(Partition partition, LogView view, Wanted wanted, LogFetch.Kind kind, long upperOffset) {
        int wholeBytes = Math.clamp(wanted.bytesMax(), 0, responseBytesMax);
        LogFetch whole = new LogFetch(kind, wanted.offset(), upperOffset, wholeBytes, true);
        return reads.fetch(partition, view, whole.within(bytesMax, atLeastOne), whole);
    }
}
