package io.kagami.mirror.cut.coordinator.core;

import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.stream.Stream;

/** Why the cut waits, and the partitions or transactional IDs concerned. The names are neither bounded nor escaped. */
public record CutObstacle(StatusCode code, List<String> names) {
    static CutObstacle of(StatusCode code, Stream<?> items) {
        return new CutObstacle(code, items.map(Object::toString).toList());
    }
}
