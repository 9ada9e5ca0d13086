package io.kagami.mirror.cut.coordinator.core;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * Where the {@link BookmarkReplay} of a cut begins to read the source's internal topics. It also holds for the later cuts of the same tracker.
 *
 * @param offsets the cut's group offsets reflect all records of {@code __consumer_offsets} below these positions
 * @param states no commit that was prepared below these positions of the transaction log has an open piece in a log of the cut
 */
public record Bookmark(Positions offsets, Positions states) {
    public record Positions(Uuid topicId, List<Long> byPartition) {}
}
