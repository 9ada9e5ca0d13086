package io.kagami.cli.wire;

import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorResource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/** Reads the configs that mirrors set. */
public final class StoredMirrors {
    private StoredMirrors() {}

    /**
     * The value of a secret is null.
     *
     * @param names empty for all visible mirrors
     */
    public static Map<String, Map<String, String>> read(Wire wire, List<String> names) {
        // A listing also makes the broker catch up with the metadata.
        List<String> all =
                wire.listMirrors().stream().map(MirrorListing::mirror).toList();
        DescribeConfigsRequestData request = new DescribeConfigsRequestData();
        for (String name : names.isEmpty() ? all : names) {
            request.resources()
                    .add(new DescribeConfigsResource()
                            .setResourceType(MirrorResource.TYPE)
                            .setResourceName(name)
                            .setConfigurationKeys(null));
        }
        Map<String, Map<String, String>> mirrors = new TreeMap<>();
        for (DescribeConfigsResult result : wire.read(
                wire.client().sendToAny(request), reply -> ((DescribeConfigsResponseData) reply.body()).results())) {
            wire.check(result.errorCode(), result.errorMessage(), "Cannot describe mirror " + result.resourceName());
            Map<String, String> configs = new TreeMap<>();
            result.configs().stream()
                    .filter(config -> config.configSource() == MirrorResource.SOURCE)
                    .forEach(config -> configs.put(config.name(), config.isSensitive() ? null : config.value()));
            mirrors.put(result.resourceName(), configs);
        }
        return mirrors;
    }
}
