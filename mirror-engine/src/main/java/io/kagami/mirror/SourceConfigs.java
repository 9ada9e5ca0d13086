package io.kagami.mirror;

import io.kagami.protocol.client.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads the overrides of topics at the source, many topics per request: what somebody set for the topic. Of defaults only those of retention
 * that are others here: else records that the source keeps would go. Loop only.
 */
final class SourceConfigs {
    private static final byte TOPIC = 2;
    private static final byte DYNAMIC_TOPIC_CONFIG = 1;
    private static final int TOPICS_PER_REQUEST = 200;
    private static final Set<String> KEEPING = Set.of("retention.ms", "retention.bytes", "cleanup.policy");

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final String otherwise;

    /**
     * What was read.
     *
     * @param overrides by topic; a topic that could not be read is missing
     * @param problems why not
     */
    record Found(Map<String, Map<String, String>> overrides, List<Problem> problems) {}

    /** @param topic null when it is about all */
    record Problem(String topic, String text) {
        @Override
        public String toString() {
            return topic == null ? text : "topic " + topic + ": " + text;
        }
    }

    /** @param otherwise what holds for a topic whose overrides can't be read */
    SourceConfigs(MirrorContext mirror, SourceCluster source, String otherwise) {
        this.otherwise = otherwise;
        this.mirror = mirror;
        this.source = source;
    }

    /** {@code done} runs once, also when the source refuses. */
    void read(List<String> topics, Consumer<Found> done) {
        readFrom(topics, 0, new Found(new TreeMap<>(), new ArrayList<>()), done);
    }

    private void readFrom(List<String> topics, int from, Found found, Consumer<Found> done) {
        if (from >= topics.size()) {
            done.accept(found);
            return;
        }
        int to = Math.min(topics.size(), from + TOPICS_PER_REQUEST);
        List<DescribeConfigsResource> resources = new ArrayList<>();
        for (String topic : topics.subList(from, to)) {
            resources.add(new DescribeConfigsResource()
                    .setResourceType(TOPIC)
                    .setResourceName(topic)
                    .setConfigurationKeys(null));
        }
        source.sendToAny(
                new DescribeConfigsRequestData().setResources(resources),
                reply -> {
                    accept(reply, found);
                    readFrom(topics, to, found, done);
                },
                failure -> {
                    found.problems()
                            .add(new Problem(
                                    null,
                                    "topic overrides of the source can't be read, " + otherwise + ": "
                                            + SourceCluster.text(failure)));
                    done.accept(found);
                });
    }

    private void accept(Reply reply, Found found) {
        try (reply) {
            DescribeConfigsResponseData body = (DescribeConfigsResponseData) reply.body();
            for (DescribeConfigsResult result : body.results()) {
                Errors error = Errors.forCode(result.errorCode());
                source.faults().onResponse(AclOperation.DESCRIBE_CONFIGS, result.resourceName(), result.errorCode());
                if (error != Errors.NONE) {
                    found.problems()
                            .add(new Problem(
                                    result.resourceName(),
                                    "overrides of the source can't be read (" + error.name() + "), " + otherwise));
                } else {
                    found.overrides().put(result.resourceName(), overridesOf(result));
                }
            }
        }
    }

    private Map<String, String> overridesOf(DescribeConfigsResult result) {
        Map<String, String> overrides = new TreeMap<>();
        for (DescribeConfigsResourceResult config : result.configs()) {
            if (config.value() == null || config.isSensitive()) {
                continue;
            }
            boolean keeps = KEEPING.contains(config.name())
                    && !config.value().equals(mirror.cluster().configDefault(config.name()));
            if (config.configSource() == DYNAMIC_TOPIC_CONFIG || keeps) {
                overrides.put(config.name(), config.value());
            }
        }
        return overrides;
    }
}
