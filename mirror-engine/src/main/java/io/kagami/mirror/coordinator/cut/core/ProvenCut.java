package io.kagami.mirror.coordinator.cut.core;

import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import java.util.List;
import java.util.Map;

/**
 * A consistent cut.
 *
 * @param atMs it includes all that consumers could read on the source at this time, on the monotonic clock
 * @param counted whether it relies on counting the markers of transaction version 1
 * @param topics by name, each with a list by partition
 * @param offsets all of them, or those that have changed since the previous cut
 */
public record ProvenCut(
        long atMs, boolean counted, Map<String, List<PartitionCut>> topics, List<GroupOffsets> offsets) {}
