package io.kagami.broker.partition.shard.core;

import io.kagami.broker.node.ShardSize;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;

/**
 * The state of one partition of a coordinator's topic: what its records say when they are read from start to end, and who waits for an answer.
 * Not thread-safe: one owner, one event at a time, and an event's outcome is done (see {@link ShardOutcome}) before the next one.
 *
 * @param <O> what an event leads to
 */
public interface Shard<O extends ShardOutcome> {
    /** The estimated heap that the state takes. It is a running sum. */
    long bytes();

    /** Takes constant time. */
    ShardSize footprint();

    /** The part of {@link #bytes} that committed offsets take, with the entries of their groups. */
    default long offsetBytes() {
        return 0;
    }

    /** The log is read. */
    void onLoaded(long nowMs);

    /** The clock was set by so many ms, back when it is negative: what is waited for moves along. */
    void onClockSet(long byMs);

    /** When {@link #onTimer} has something to do. */
    OptionalLong nextTimerMs();

    /** Deals with one due timer; an outcome without anything when it changes nothing. */
    O onTimer(long nowMs);

    /** The records of the outcome are in the local log, from that offset on. If they are not committed, the owner discards the shard. */
    void onWritten(O outcome, long baseOffset);

    /** The records of {@code failed} were not written; its replies must not be sent but those of the result. */
    O onRefused(O failed, Errors why, long nowMs);
}
