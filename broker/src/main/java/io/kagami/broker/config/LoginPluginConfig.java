package io.kagami.broker.config;

import io.kagami.protocol.security.LoginPlugins;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The settings that the login plug-ins of all listeners share. */
public record LoginPluginConfig(LoginPlugins plugins, int threads) {
    /** Marks a key that only a plug-in knows, so that a misspelled key is still an error. */
    static final String OWN_PREFIX = "sasl.plugin.config.";

    public static LoginPluginConfig from(StaticConfig config) {
        Map<String, String> own = new HashMap<>();
        config.shown().forEach((key, setting) -> {
            if (key.startsWith(OWN_PREFIX)) {
                own.put(key.substring(OWN_PREFIX.length()), setting.inFile());
            }
        });
        return new LoginPluginConfig(
                new LoginPlugins(path(BrokerKey.LOGIN_PLUGINS.valueIn(config)), config.nodeId(), own),
                Integer.parseInt(BrokerKey.LOGIN_PLUGIN_THREADS.valueIn(config)));
    }

    static List<Path> path(String list) {
        return ValueRule.split(list).stream().map(Path::of).toList();
    }
}
