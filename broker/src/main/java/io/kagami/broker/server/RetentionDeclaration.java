package io.kagami.broker.server;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.SharedRetention;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.check.NodeFinding;
import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorConfig;
import io.kagami.mirror.core.configs.SubstituteConfigs;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Declares this broker's {@link SharedRetention} in the metadata, and removes the declarations of former brokers. Thread-safe.
 *
 * <p>A file that has lost a key would delete data as soon as its node starts. So the earlier value stays declared until the node has run, and reported
 * the reduction, for a day. That is measured without the wall clock.
 */
public final class RetentionDeclaration implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RetentionDeclaration.class);
    private static final int NOTICE_SECONDS = 86_400;
    private static final int PROPOSALS_MAX = 1_000;
    private static final long RETRY_MS = 1_000;
    private static final long REVIEW_MS = 60_000;

    private final BrokerConfig file;
    private final DynamicBrokerConfig live;
    private final Cluster cluster;
    private final long startedNanos = Platform.nanoTime();
    private Future<?> timer;
    private boolean closed;

    public RetentionDeclaration(BrokerConfig file, DynamicBrokerConfig live, Cluster cluster) {
        this.file = file;
        this.live = live;
        this.cluster = cluster;
    }

    /** Call it when the node is registered. */
    public void start() {
        Map<String, String> wanted = declaration(cluster.image());
        for (SharedRetention setting : SharedRetention.values()) {
            if (!wanted.get(setting.key()).equals(setting.valueIn(file))) {
                LOG.warn(StatusCode.RETENTION_REDUCED
                        .of("key", setting.key(), "value", setting.valueIn(file), "used", wanted.get(setting.key()))
                        .text());
            }
        }
        review();
    }

    private void review() {
        List<CompletableFuture<ClusterImage>> proposals = nextChanges(cluster.image()).stream()
                .map(change -> cluster.propose(change).toCompletableFuture())
                .toList();
        Tasks.all(proposals).whenComplete((images, failure) -> {
            if (failure != null) {
                LOG.debug("The retention configs are declared again later: {}", Texts.reason(failure));
            }
            reviewAfter(proposals.isEmpty() ? REVIEW_MS : RETRY_MS);
        });
    }

    private synchronized void reviewAfter(long delayMs) {
        if (!closed) {
            timer = Platform.current().schedule(this::review, delayMs);
        }
    }

    private List<ClusterRecord> nextChanges(ClusterImage image) {
        if (!image.brokers().isBroker(file.nodeId())) {
            return List.of();
        }
        Map<String, String> wanted = declaration(image);
        if (!declared(image).entrySet().containsAll(wanted.entrySet())) {
            List<ClusterRecord> overrides = mirrorOverrides(image, wanted);
            return overrides.isEmpty()
                    ? List.of(new BrokerConfigChanged(ClusterImage.SERVER_FILE + file.nodeId(), wanted))
                    : overrides;
        }
        Map<String, Map<String, String>> former = new TreeMap<>(image.brokerConfigs());
        image.brokers().all().forEach(broker -> former.remove(ClusterImage.SERVER_FILE + broker.id()));
        return former.entrySet().stream()
                .filter(entry -> ClusterImage.isServerFile(entry.getKey()))
                .<ClusterRecord>map(entry -> {
                    Map<String, String> removals = new HashMap<>(entry.getValue());
                    removals.replaceAll((key, value) -> null);
                    return new BrokerConfigChanged(entry.getKey(), removals);
                })
                .toList();
    }

    /** A mirror topic has no override where the default equals its source's value. It gets one before the default is reduced, because the source may be lost. */
    private List<ClusterRecord> mirrorOverrides(ClusterImage image, Map<String, String> wanted) {
        Map<String, String> present = new TreeMap<>();
        for (SharedRetention setting : SharedRetention.values()) {
            String value = wanted.get(setting.key());
            String earlier = declared(image).getOrDefault(setting.key(), value);
            if (!setting.safer(value, earlier).equals(value)) {
                setting.topicKey().ifPresent(key -> present.put(key, setting.inCluster(image, live.own(setting))));
            }
        }
        List<ClusterRecord> changes = new ArrayList<>();
        for (MirrorSpec mirror : image.mirrors().values()) {
            Predicate<String> excluded = MirrorConfig.stored(mirror.configs()).propertiesExclude()::includes;
            for (TopicImage topic : image.topicsOf(mirror.name()).values()) {
                Map<String, String> added = SubstituteConfigs.keeping(present, topic.configs(), excluded);
                if (topic.mirrored() && !added.isEmpty() && changes.size() < PROPOSALS_MAX) {
                    changes.add(new TopicConfigChanged(topic.id(), added));
                }
            }
        }
        return changes;
    }

    private Map<String, String> declared(ClusterImage image) {
        return image.brokerConfigs().getOrDefault(ClusterImage.SERVER_FILE + file.nodeId(), Map.of());
    }

    private Map<String, String> declaration(ClusterImage image) {
        boolean noticeGiven = TimeUnit.NANOSECONDS.toSeconds(Platform.nanoTime() - startedNanos) >= NOTICE_SECONDS;
        Map<String, String> values = new TreeMap<>();
        for (SharedRetention setting : SharedRetention.values()) {
            String value = setting.valueIn(file);
            boolean due = noticeGiven
                    || (setting.isKafkaConfig() && setting.statedIn(file).isPresent());
            values.put(
                    setting.key(),
                    due ? value : setting.safer(value, declared(image).getOrDefault(setting.key(), value)));
        }
        return values;
    }

    /** The values of this broker that would delete more than the cluster does. */
    public List<NodeFinding> findings() {
        List<NodeFinding> findings = new ArrayList<>();
        ClusterImage image = cluster.image();
        for (SharedRetention setting : SharedRetention.values()) {
            String own = live.own(setting);
            String used = setting.inCluster(image, own);
            if (!used.equals(own)) {
                findings.add(NodeFinding.ofNode(
                        Severity.WARNING,
                        FindingKind.NODE,
                        StatusCode.RETENTION_REDUCED.of("key", setting.key(), "value", own, "used", used)));
            }
        }
        return findings;
    }

    @Override
    public synchronized void close() {
        closed = true;
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
