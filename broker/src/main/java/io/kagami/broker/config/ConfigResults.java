package io.kagami.broker.config;

import io.kagami.broker.metadata.core.Refusal;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;

/** Builds the parts of a DescribeConfigs response that all resource types share. */
public final class ConfigResults {
    private ConfigResults() {}

    public static DescribeConfigsResult refused(Errors error, String message) {
        return new DescribeConfigsResult()
                .setErrorCode(error.code())
                .setErrorMessage(Refusal.of(error, message).message());
    }

    public static ConfigType typeOf(ConfigDef.Type type) {
        return switch (type) {
            case BOOLEAN -> ConfigType.BOOLEAN;
            case STRING -> ConfigType.STRING;
            case INT -> ConfigType.INT;
            case SHORT -> ConfigType.SHORT;
            case LONG -> ConfigType.LONG;
            case DOUBLE -> ConfigType.DOUBLE;
            case LIST -> ConfigType.LIST;
            case CLASS -> ConfigType.CLASS;
            case PASSWORD -> ConfigType.PASSWORD;
        };
    }
}
