package io.kagami.protocol.client.admin;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;

/** Describes and alters configs. A resource type is a code, because Kafka's enum has no mirrors. */
public final class ConfigCalls {
    public static final byte TOPIC = ConfigResource.Type.TOPIC.id();
    public static final byte BROKER = ConfigResource.Type.BROKER.id();
    public static final byte GROUP = ConfigResource.Type.GROUP.id();

    private static final byte SET = 0;
    private static final byte DELETE = 1;

    private ConfigCalls() {}

    /** @param keys null for all configs */
    public static Call<Map<String, Result<List<ConfigEntry>>>> describe(
            byte type, List<String> names, List<String> keys) {
        DescribeConfigsRequestData request = new DescribeConfigsRequestData();
        names.forEach(name -> request.resources()
                .add(new DescribeConfigsResource()
                        .setResourceType(type)
                        .setResourceName(name)
                        .setConfigurationKeys(keys)));
        return Call.of(request, DescribeConfigsResponseData.class, response -> {
            Results<String, List<ConfigEntry>> results = new Results<>(names);
            response.results()
                    .forEach(row -> results.add(
                            row.resourceName(),
                            row.errorCode(),
                            row.errorMessage(),
                            () -> row.configs().stream().map(ConfigCalls::entry).toList()));
            return results.toMap();
        });
    }

    private static ConfigEntry entry(DescribeConfigsResourceResult config) {
        return new ConfigEntry(
                config.name(),
                config.isSensitive() ? null : config.value(),
                config.configSource(),
                config.isSensitive(),
                config.readOnly());
    }

    /**
     * Splits values into the requests that set them. A broker refuses a whole request for one unknown key, and hides some keys that it knows. So each
     * key that it has not described goes alone. The others stay together, because one can limit another.
     */
    public static Collection<Map<String, String>> apart(Map<String, String> values, Set<String> described) {
        Map<String, Map<String, String>> requests = new TreeMap<>();
        values.forEach(
                (key, value) -> requests.computeIfAbsent(described.contains(key) ? "" : key, _ -> new TreeMap<>())
                        .put(key, value));
        return requests.values();
    }

    /** A successful result can have a message too. The broker rejects a key that is both set and deleted. */
    public static Call<Result<Void>> alter(
            byte type, String name, Map<String, String> set, Collection<String> delete, boolean validateOnly) {
        AlterConfigsResource resource =
                new AlterConfigsResource().setResourceType(type).setResourceName(name);
        set.forEach((key, value) -> resource.configs()
                .add(new AlterableConfig().setName(key).setConfigOperation(SET).setValue(value)));
        delete.forEach(key -> resource.configs()
                .add(new AlterableConfig()
                        .setName(key)
                        .setConfigOperation(DELETE)
                        .setValue(null)));
        IncrementalAlterConfigsRequestData request =
                new IncrementalAlterConfigsRequestData().setValidateOnly(validateOnly);
        request.resources().add(resource);
        return Call.of(
                request,
                IncrementalAlterConfigsResponseData.class,
                response -> Results.single(
                        response.responses(), row -> Result.status(row.errorCode(), row.errorMessage())));
    }
}
