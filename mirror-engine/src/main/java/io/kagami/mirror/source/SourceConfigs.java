package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.protocol.client.admin.AdminDriver.Job;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.admin.ConfigEntry;
import io.kagami.protocol.client.admin.Limits;
import io.kagami.protocol.client.admin.Result;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.protocol.Errors;

/** Reads the effective configs of source topics in batches, and remembers the last result for each. Used on the mirror's loop only. */
public final class SourceConfigs {
    private static final Limits<String> LIMITS = Limits.<String>keys(200).inFlight(1, 1);
    /** A topic is read before it is created, so a result is kept this long without a destination topic. */
    private static final long UNUSED_KEPT_MS = 60_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Map<String, LastRead> results = new HashMap<>();

    /** Consecutive topics usually have equal configs, which are then parsed once and share one instance. */
    private Parsed previous;

    private record Parsed(List<ConfigEntry> entries, EffectiveConfigs configs, StartOffsets starts) {}

    private record LastRead(Optional<EffectiveConfigs> configs, StartOffsets starts, boolean denied, long atMs) {}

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
        return Optional.ofNullable(results.get(topic)).flatMap(LastRead::configs);
    }

    /** What the source has left out, if the topic there began as a mirror topic with a start position. As of the last read. */
    public StartOffsets startOffsets(String topic) {
        LastRead result = results.get(topic);
        return result == null ? StartOffsets.NONE : result.starts();
    }

    /** The replication factor of the source's topic; 0 if it is unknown, or if that is no longer the mirrored topic. */
    public int replicas(String topic) {
        boolean recreated = mirror.cluster()
                .topic(topic)
                .filter(local -> !source.same(SourceKey.of(local, 0)))
                .isPresent();
        return recreated ? 0 : source.replicas(topic);
    }

    /** Whether the last response for the topic was an authorization failure. */
    public boolean isDenied(String topic) {
        LastRead result = results.get(topic);
        return result != null && result.denied();
    }

    public void forget(String topic) {
        results.remove(topic);
    }

    /** Forgets the results of all other topics. */
    public void retain(Set<String> topics) {
        long oldestMs = mirror.executor().elapsedMs() - UNUSED_KEPT_MS;
        results.entrySet()
                .removeIf(each ->
                        !topics.contains(each.getKey()) && each.getValue().atMs() < oldestMs);
    }

    /** It never fails. */
    public CompletableFuture<Found> read(List<String> topics) {
        Found found = new Found(new TreeMap<>(), new ArrayList<>());
        Set<Problem> failures = new LinkedHashSet<>();
        Map<String, LastRead> changed = new TreeMap<>();
        return source.driver()
                .toAnyBroker(
                        topics,
                        new Job<>(
                                LIMITS,
                                batch -> batch.send(ConfigCalls.describe(ConfigCalls.TOPIC, batch.keys(), null)),
                                batch -> batch.forEach((topic, result) -> {
                                    if (result.failure() == null) {
                                        accept(topic, result, found, changed);
                                    } else {
                                        failures.add(unreadable(result.isOmitted() ? topic : null, result.reason()));
                                    }
                                })))
                .thenCompose(read -> {
                    found.problems().addAll(failures);
                    return confirm(changed, found);
                });
    }

    /** Changed configs may be those of a recreated topic. */
    private CompletableFuture<Found> confirm(Map<String, LastRead> changed, Found found) {
        return source.identity().confirm(changed.keySet()).thenApply(doubts -> {
            doubts.forEach((topic, doubt) -> {
                changed.remove(topic);
                found.configs().remove(topic);
                found.problems()
                        .add(new Problem(
                                topic, unreadable(topic, doubt.reason()).text(), doubt.gone()));
            });
            changed.forEach((topic, read) ->
                    results.merge(topic, read, (other, same) -> other.atMs() > read.atMs() ? other : read));
            return found;
        });
    }

    private void accept(String topic, Result<List<ConfigEntry>> result, Found found, Map<String, LastRead> changed) {
        Errors error = result.error();
        source.faults().onResponse(AclOperation.DESCRIBE_CONFIGS, topic, result.errorCode());
        long nowMs = mirror.executor().elapsedMs();
        if (error == Errors.NONE) {
            Parsed read = parse(result.value());
            found.configs().put(topic, read.configs());
            LastRead now = new LastRead(Optional.of(read.configs()), read.starts(), false, nowMs);
            (now.configs().equals(last(topic)) ? results : changed).put(topic, now);
        } else {
            found.problems()
                    .add(new Problem(
                            topic, unreadable(topic, error.name()).text(), error == Errors.UNKNOWN_TOPIC_OR_PARTITION));
            results.put(
                    topic,
                    new LastRead(last(topic), startOffsets(topic), error == Errors.TOPIC_AUTHORIZATION_FAILED, nowMs));
        }
    }

    private Parsed parse(List<ConfigEntry> entries) {
        if (previous == null || !previous.entries().equals(entries)) {
            Map<String, String> values = ConfigEntry.values(entries);
            EffectiveConfigs read = EffectiveConfigs.of(values, ConfigEntry.topicOverrides(entries));
            previous = new Parsed(
                    entries,
                    previous != null && read.equals(previous.configs()) ? previous.configs() : read,
                    StartOffsets.of(values));
        }
        return previous;
    }

    private static Problem unreadable(String topic, String reason) {
        return new Problem(
                topic,
                "the source's topic configs cannot be read (" + reason
                        + "); the local topic keeps its current configs");
    }
}
