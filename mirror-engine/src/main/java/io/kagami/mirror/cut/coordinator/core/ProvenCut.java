package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.core.TopicStanding;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A consistent cut.
 *
 * @param atMs it includes all that consumers could read on the source at this time, on the monotonic clock, in the topics that are current
 * @param plainLagMs the offsets of groups without transactions can be this much older
 * @param counted whether it relies on counting the markers of transaction version 1
 * @param topics by name, those that are not outside, each with a list by partition
 * @param offsets all of them, or those that have changed since the previous cut
 * @param standings by name, except those that are {@link TopicStanding#PLAIN}
 * @param producersWithOffsets see {@link OffsetProducers}
 * @param bookmark null if none was proposed
 */
public record ProvenCut(
        long atMs,
        long plainLagMs,
        boolean counted,
        Map<String, List<PartitionCut>> topics,
        Collection<GroupOffsets> offsets,
        Map<String, TopicStanding> standings,
        Set<Long> producersWithOffsets,
        Bookmark bookmark) {}
