package io.kagami.mirror.source;

import io.kagami.mirror.Flow;
import io.kagami.mirror.Stages;
import io.kagami.mirror.Texts;
import io.kagami.mirror.Windows;
import io.kagami.protocol.LongNames;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;

/** One read of the configs of source groups, which needs DESCRIBE_CONFIGS on each. Used on the mirror's loop only. */
public final class SourceGroupConfigs {
    private static final byte DYNAMIC_GROUP_CONFIG = 8;
    private static final int GROUPS_PER_REQUEST = 500;
    private static final int GROUP_BYTES_PER_REQUEST = 1 << 18;
    private static final int REQUESTS_IN_FLIGHT = 8;

    private final SourceCluster source;
    private final List<String> keys;
    private final Found found = new Found(new TreeMap<>(), new TreeMap<>(), new TreeSet<>(), new TreeMap<>());

    /** Why a request has failed. The remaining ones are not sent, because each could take a whole timeout. */
    private String failure;

    /**
     * Each requested group is in one of {@code overrides}, {@code denied} and {@code failures}.
     *
     * @param defaults the values that groups inherit from the source's brokers
     */
    public record Found(
            Map<String, Map<String, Integer>> overrides,
            Map<String, Integer> defaults,
            Set<String> denied,
            Map<String, String> failures) {}

    private SourceGroupConfigs(SourceCluster source, Set<String> keys) {
        this.source = source;
        this.keys = List.copyOf(keys);
    }

    /** The future never fails. */
    public static CompletableFuture<Found> read(
            SourceCluster source, Flow flow, List<String> groups, Set<String> keys) {
        SourceGroupConfigs read = new SourceGroupConfigs(source, keys);
        List<List<String>> batches =
                Windows.split(groups, GROUPS_PER_REQUEST, GROUP_BYTES_PER_REQUEST, LongNames::bytes);
        return flow.each(batches, REQUESTS_IN_FLIGHT, read::request).thenApply(all -> read.found);
    }

    private CompletableFuture<Void> request(List<String> groups) {
        if (failure != null) {
            groups.forEach(group -> found.failures().put(group, failure));
            return CompletableFuture.completedFuture(null);
        }
        DescribeConfigsRequestData request = new DescribeConfigsRequestData();
        for (String group : groups) {
            request.resources()
                    .add(new DescribeConfigsResource()
                            .setResourceType(ConfigResource.Type.GROUP.id())
                            .setResourceName(group)
                            .setConfigurationKeys(keys));
        }
        return Stages.of(done -> source.sendToAny(
                request,
                reply -> {
                    try (reply) {
                        onResponse(groups, (DescribeConfigsResponseData) reply.body());
                    }
                    done.complete(null);
                },
                cause -> {
                    failure = Texts.reason(cause);
                    groups.forEach(group -> found.failures().put(group, failure));
                    done.complete(null);
                }));
    }

    private void onResponse(List<String> groups, DescribeConfigsResponseData response) {
        Set<String> missing = new HashSet<>(groups);
        for (DescribeConfigsResult result : response.results()) {
            if (missing.remove(result.resourceName())) {
                Errors error = Errors.forCode(result.errorCode());
                switch (error) {
                    case NONE -> onConfigs(result.resourceName(), result.configs());
                    case GROUP_AUTHORIZATION_FAILED -> found.denied().add(result.resourceName());
                    default -> found.failures().put(result.resourceName(), "the source returned " + error.name());
                }
            }
        }
        missing.forEach(group -> found.failures().put(group, "the source's response omits the group"));
    }

    private void onConfigs(String group, List<DescribeConfigsResourceResult> configs) {
        Map<String, Integer> overrides = new TreeMap<>();
        for (DescribeConfigsResourceResult config : configs) {
            if (keys.contains(config.name()) && config.value() != null) {
                Map<String, Integer> values =
                        config.configSource() == DYNAMIC_GROUP_CONFIG ? overrides : found.defaults();
                try {
                    values.put(config.name(), Integer.valueOf(config.value().trim()));
                } catch (NumberFormatException e) {
                    found.failures().put(group, config.name() + " is not an integer on the source");
                    return;
                }
            }
        }
        found.overrides().put(group, overrides);
    }
}
