package io.kagami.mirror.sync.core;

import java.util.List;
import org.apache.kafka.common.Uuid;

/** How far each partition of a topic is mirrored. */
public record TopicProgress(Uuid id, String name, List<Progress> partitions) {}
