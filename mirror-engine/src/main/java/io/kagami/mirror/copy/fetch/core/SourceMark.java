package io.kagami.mirror.copy.fetch.core;

import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;

/**
 * What a source's leader last said of a log that it is asked for by name: the only trace by which another topic of the same name can be told. Under
 * one leader epoch neither end of a log goes back.
 *
 * @param leaderEpoch that the leader was asked with, -1 before the first answer
 * @param start -1 when not told
 * @param end high watermark, -1 when not told
 */
public record SourceMark(int leaderEpoch, long start, long end) {
    public static final SourceMark NONE = new SourceMark(-1, -1, -1);

    /** Null, or what speaks against both being of one topic. */
    public Notice contradiction(SourceMark later) {
        if (leaderEpoch < 0 || later.leaderEpoch() != leaderEpoch) {
            return null;
        }
        if (later.start() >= 0 && later.start() < start) {
            return StatusCode.SOURCE_OFFSET_DECREASED.of(
                    "bound", "log start", "previous", start, "offset", later.start(), "epoch", leaderEpoch);
        }
        if (later.end() >= 0 && later.end() < end) {
            return StatusCode.SOURCE_OFFSET_DECREASED.of(
                    "bound", "end", "previous", end, "offset", later.end(), "epoch", leaderEpoch);
        }
        return null;
    }
}
