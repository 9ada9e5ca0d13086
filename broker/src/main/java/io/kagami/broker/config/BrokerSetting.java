package io.kagami.broker.config;

import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.types.Password;

/**
 * One of the broker's own keys as DescribeConfigs shows it; none is a secret.
 *
 * @param inFile the value in the configuration file, null when it is not there
 * @param fallback what holds then, null for nothing
 * @param doc what it is for
 * @param live whether it can be changed while the broker runs
 * @param reference reads a listener's value again from its config provider; null if it has none
 */
public record BrokerSetting(
        String inFile, String fallback, ConfigDef.Type type, String doc, boolean live, Supplier<String> reference) {
    public BrokerSetting(String inFile, String fallback, ConfigDef.Type type, String doc, boolean live) {
        this(inFile, fallback, type, doc, live, null);
    }

    @Override
    public String toString() {
        return type == ConfigDef.Type.PASSWORD ? Password.HIDDEN : String.valueOf(inFile == null ? fallback : inFile);
    }
}
