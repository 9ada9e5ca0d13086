package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.EffectiveConfigs;
import io.kagami.mirror.core.StartOffsets;
import io.kagami.protocol.client.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.protocol.Errors;

/** Reads the effective configs of source topics in batches, and remembers the last result for each. Used on the mirror's loop only. */
public final class SourceConfigs {
    private static final byte TOPIC = 2;
    private static final byte DYNAMIC_TOPIC_CONFIG = 1;
    private static final int TOPICS_PER_REQUEST = 200;
    /** A topic is read before it is created, so a result is kept this long without a destination topic. */
    private static final long UNUSED_KEPT_MS = 60_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Map<String, Result> results = new HashMap<>();

    /** Consecutive topics usually have equal configs, and then share one instance. */
    private EffectiveConfigs previous;

    private record Result(Optional<EffectiveConfigs> configs, StartOffsets starts, boolean denied, long atMs) {}

    /**
     * The outcome of one read.
     *
     * @param configs by topic; a topic that could not be read is missing
     * @param problems why topics are missing
     */
    public record Found(Map<String, EffectiveConfigs> configs, List<Problem> problems) {}

    /**
     * @param topic null when it concerns all topics
     * @param absent whether the source has no such topic, which discovery reports
     */
    public record Problem(String topic, String text, boolean absent) {
        public Problem(String topic, String text) {
            this(topic, text, false);
        }

        @Override
        public String toString() {
            return topic == null ? text : "topic " + topic + ": " + text;
        }
    }

    public SourceConfigs(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /** Empty if the topic has not been read since the broker started. */
    public Optional<EffectiveConfigs> last(String topic) {
        return Optional.ofNullable(results.get(topic)).flatMap(Result::configs);
    }

    /** What the source has left out, if the topic there began as a mirror topic with a start position. As of the last read. */
    public StartOffsets startOffsets(String topic) {
        Result result = results.get(topic);
        return result == null ? StartOffsets.NONE : result.starts();
    }

    /** Whether the last response for the topic was an authorization failure. */
    public boolean isDenied(String topic) {
        Result result = results.get(topic);
        return result != null && result.denied();
    }

    /** Forgets the results of all other topics. */
    public void retain(Set<String> topics) {
        long oldestMs = mirror.executor().elapsedMs() - UNUSED_KEPT_MS;
        results.entrySet()
                .removeIf(each ->
                        !topics.contains(each.getKey()) && each.getValue().atMs() < oldestMs);
    }

    /** {@code done} runs once, also when the source refuses. */
    public void read(List<String> topics, Consumer<Found> done) {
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
                    accept(topics.subList(from, to), reply, found);
                    readFrom(topics, to, found, done);
                },
                failure -> {
                    found.problems().add(unreadable(null, Texts.reason(failure)));
                    done.accept(found);
                });
    }

    private void accept(List<String> requested, Reply reply, Found found) {
        Set<String> missing = new TreeSet<>(requested);
        try (reply) {
            for (DescribeConfigsResult result : ((DescribeConfigsResponseData) reply.body()).results()) {
                if (missing.remove(result.resourceName())) {
                    accept(result, found);
                }
            }
        }
        missing.forEach(topic -> found.problems().add(unreadable(topic, "the response omits the topic")));
    }

    private void accept(DescribeConfigsResult result, Found found) {
        String topic = result.resourceName();
        Errors error = Errors.forCode(result.errorCode());
        source.faults().onResponse(AclOperation.DESCRIBE_CONFIGS, topic, result.errorCode());
        long nowMs = mirror.executor().elapsedMs();
        if (error == Errors.NONE) {
            EffectiveConfigs read = configsOf(result);
            EffectiveConfigs configs = read.equals(previous) ? previous : read;
            previous = configs;
            found.configs().put(topic, configs);
            results.put(topic, new Result(Optional.of(configs), startOffsetsOf(result), false, nowMs));
        } else {
            found.problems()
                    .add(new Problem(
                            topic, unreadable(topic, error.name()).text(), error == Errors.UNKNOWN_TOPIC_OR_PARTITION));
            results.put(
                    topic,
                    new Result(last(topic), startOffsets(topic), error == Errors.TOPIC_AUTHORIZATION_FAILED, nowMs));
        }
    }

    private static Problem unreadable(String topic, String reason) {
        return new Problem(
                topic,
                "the source's topic configs cannot be read (" + reason
                        + "); the destination keeps its current configs");
    }

    private static StartOffsets startOffsetsOf(DescribeConfigsResult result) {
        return result.configs().stream()
                .filter(config -> config.name().equals(StartOffsets.CONFIG) && config.value() != null)
                .findFirst()
                .map(config -> StartOffsets.of(Map.of(config.name(), config.value())))
                .orElse(StartOffsets.NONE);
    }

    private static EffectiveConfigs configsOf(DescribeConfigsResult result) {
        Map<String, String> values = new HashMap<>();
        Set<String> overridden = new HashSet<>();
        for (DescribeConfigsResourceResult config : result.configs()) {
            if (config.value() != null && !config.isSensitive()) {
                values.put(config.name(), config.value());
                if (config.configSource() == DYNAMIC_TOPIC_CONFIG) {
                    overridden.add(config.name());
                }
            }
        }
        return EffectiveConfigs.of(values, overridden);
    }
}
