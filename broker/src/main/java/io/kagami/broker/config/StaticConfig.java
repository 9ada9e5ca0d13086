package io.kagami.broker.config;

import io.kagami.broker.config.BrokerConfig.Listener;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** What this package reads of a loaded server file. {@code BrokerConfig} implements it, and documents the values. */
public interface StaticConfig {
    int nodeId();

    List<Listener> listeners();

    List<Path> logDirs();

    Path metadataDir();

    Map<String, String> topicDefaults();

    Map<String, BrokerSetting> shown();

    ClusterConfig cluster();

    SecurityConfig security();
}
