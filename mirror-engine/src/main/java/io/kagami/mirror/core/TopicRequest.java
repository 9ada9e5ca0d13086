package io.kagami.mirror.core;

import java.util.List;
import java.util.Set;

/**
 * The topics and options of a command.
 *
 * @param topics names, patterns or {@code all}
 */
public record TopicRequest(List<String> topics, List<String> exclude, Set<Flag> permits) {}
