package io.kagami.mirror.core.cut;

import io.kagami.mirror.core.offsets.GroupPosition;
import java.util.Map;

/**
 * The offsets that one group has for one topic at the cut.
 *
 * @param transactional whether the group was seen to commit them in transactions
 * @param offsets by partition
 */
public record GroupOffsets(String group, String topic, boolean transactional, Map<Integer, GroupPosition> offsets) {}
