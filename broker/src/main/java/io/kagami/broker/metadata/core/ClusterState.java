package io.kagami.broker.metadata.core;

import io.kagami.mirror.MirrorSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * The image as a value: {@link #apply} gives the next one and shares nearly everything with it, so that old images cost little and any
 * thread may keep one.
 */
public final class ClusterState implements ClusterImage {
    /** With names some 500 kB; a topic that comes back after more deletions is taken for a new one. */
    public static final int RETIRED_MAX = 10_000;

    public static final ClusterState EMPTY = new Change().result();

    private final long index;
    private final String clusterId;
    private final ChunkedMap<String, TopicImage> topics;
    private final ChunkedMap<Uuid, String> names;
    /** Topic name by itself with dots as underscores; at most one topic may have each, beside one of the broker's own. */
    private final ChunkedMap<String, String> namesByLikeness;

    private final TopicIndex topicIndex;
    private final RetiredTopics retired;
    private final Map<String, MirrorSpec> mirrors;
    private final ChunkedMap<String, Map<String, String>> brokerConfigs;
    private final ChunkedMap<String, Map<String, String>> groupConfigs;
    private final ChunkedMap<String, Map<String, String>> subscriptions;
    private final SecurityState security;
    private final Brokers brokers;
    private final long nextProducerId;
    private final long producerIdsPassed;
    private final Incidents incidents;
    private final OperationTable operations;
    private final BucketState bucket;

    private ClusterState(Change change) {
        this.index = change.index;
        this.clusterId = change.clusterId;
        this.topics = change.topics;
        this.names = change.names;
        this.namesByLikeness = change.namesByLikeness;
        this.topicIndex = change.topicIndex;
        this.retired = change.retired;
        this.mirrors = change.mirrors;
        this.brokerConfigs = change.brokerConfigs;
        this.groupConfigs = change.groupConfigs;
        this.subscriptions = change.subscriptions;
        this.security = change.security;
        this.brokers = change.brokers;
        this.nextProducerId = change.nextProducerId;
        this.producerIdsPassed = change.producerIdsPassed;
        this.incidents = change.incidents;
        this.operations = change.operations;
        this.bucket = change.bucket;
    }

    /** What applying a record gave: the next state, and why it equals the last one but for its index when the rules refused. */
    public record Applied(ClusterState state, Optional<Refusal> refusal) {}

    @Override
    public long index() {
        return index;
    }

    /** Null before the first start has named the cluster. */
    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public Map<String, TopicImage> topics() {
        return topics;
    }

    @Override
    public TopicIndex topicIndex() {
        return topicIndex;
    }

    @Override
    public Optional<TopicImage> topic(Uuid id) {
        return Optional.ofNullable(names.get(id)).map(topics::get);
    }

    @Override
    public Map<String, MirrorSpec> mirrors() {
        return mirrors;
    }

    @Override
    public Map<Uuid, RetiredTopic> retired() {
        return retired.byId();
    }

    @Override
    public Map<String, Map<String, String>> brokerConfigs() {
        return brokerConfigs;
    }

    @Override
    public Map<String, Map<String, String>> groupConfigs() {
        return groupConfigs;
    }

    @Override
    public Map<String, Map<String, String>> subscriptions() {
        return subscriptions;
    }

    @Override
    public SecurityState security() {
        return security;
    }

    @Override
    public Brokers brokers() {
        return brokers;
    }

    @Override
    public long nextProducerId() {
        return nextProducerId;
    }

    @Override
    public long producerIdsPassed() {
        return producerIdsPassed;
    }

    @Override
    public Incidents incidents() {
        return incidents;
    }

    @Override
    public OperationTable operations() {
        return operations;
    }

    @Override
    public BucketState bucket() {
        return bucket;
    }

    ClusterState with(BucketState next) {
        Change change = new Change(this, index);
        change.bucket = next;
        return change.result();
    }

    @Override
    public Optional<String> topicLike(String name) {
        return Optional.ofNullable(namesByLikeness.get(likeness(name)));
    }

    /** The estimated heap of all settings. It visits the mirrors, and otherwise only what has changed since an earlier state was asked. */
    public long settingsBytes() {
        return security.heapBytes()
                + mirrors.values().stream()
                        .mapToLong(mirror -> SettingsSize.ofMirror(mirror.configs()))
                        .sum()
                + topics.weight((name, topic) -> SettingsSize.of("", topic.configs()))
                + brokerConfigs.weight(SettingsSize::of)
                + groupConfigs.weight(SettingsSize::of)
                + subscriptions.weight(SettingsSize::of);
    }

    /** Judges and applies one committed record. */
    public Applied apply(long atIndex, ClusterRecord record) {
        Optional<Refusal> refusal = Optional.ofNullable(record.check(this));
        Change change = new Change(this, atIndex);
        if (refusal.isEmpty()) {
            record.apply(change);
        }
        return new Applied(change.result(), refusal);
    }

    /** A state from its parts, as a snapshot has them. It has no backup, so a recovered cluster takes a new prefix. */
    static ClusterState of(
            long index,
            String clusterId,
            List<TopicImage> topics,
            List<MirrorSpec> mirrors,
            Map<String, Map<String, String>> brokerConfigs,
            Map<String, Map<String, String>> groupConfigs,
            Map<String, Map<String, String>> subscriptions,
            SecurityState security,
            Brokers brokers,
            long nextProducerId,
            long producerIdsPassed,
            Map<Uuid, RetiredTopic> retired,
            Incidents incidents,
            OperationTable operations) {
        Change change = new Change(EMPTY, index);
        change.retired = RetiredTopics.of(retired);
        change.clusterId = clusterId;
        change.nextProducerId = nextProducerId;
        change.brokerConfigs = ChunkedMap.from(brokerConfigs);
        change.groupConfigs = ChunkedMap.from(groupConfigs);
        change.subscriptions = ChunkedMap.from(subscriptions);
        change.security = security;
        change.brokers = brokers;
        change.producerIdsPassed = producerIdsPassed;
        change.incidents = incidents;
        change.operations = operations;
        topics.forEach(change::put);
        mirrors.forEach(change::put);
        return change.result();
    }

    private static String likeness(String name) {
        return name.replace('.', '_');
    }

    /** The next state while a record is applied. Topics change only through {@link #put} and {@link #delete}, which maintain the indexes. */
    static final class Change {
        final long index;
        String clusterId;
        ChunkedMap<String, TopicImage> topics = ChunkedMap.empty();
        ChunkedMap<Uuid, String> names = ChunkedMap.empty();
        private ChunkedMap<String, String> namesByLikeness = ChunkedMap.empty();
        TopicIndex topicIndex = TopicIndex.EMPTY;
        RetiredTopics retired = RetiredTopics.NONE;
        Map<String, MirrorSpec> mirrors = Map.of();
        ChunkedMap<String, Map<String, String>> brokerConfigs = ChunkedMap.empty();
        ChunkedMap<String, Map<String, String>> groupConfigs = ChunkedMap.empty();
        ChunkedMap<String, Map<String, String>> subscriptions = ChunkedMap.empty();
        SecurityState security = SecurityState.EMPTY;
        Brokers brokers = Brokers.NONE;
        long nextProducerId;
        long producerIdsPassed;
        private Incidents incidents = Incidents.NONE;
        OperationTable operations = OperationTable.EMPTY;
        BucketState bucket = BucketState.NONE;

        private Change() {
            this.index = 0;
        }

        Change(ClusterState from, long index) {
            this.index = index;
            this.clusterId = from.clusterId;
            this.topics = from.topics;
            this.names = from.names;
            this.namesByLikeness = from.namesByLikeness;
            this.topicIndex = from.topicIndex;
            this.retired = from.retired;
            this.mirrors = from.mirrors;
            this.brokerConfigs = from.brokerConfigs;
            this.groupConfigs = from.groupConfigs;
            this.subscriptions = from.subscriptions;
            this.security = from.security;
            this.brokers = from.brokers;
            this.nextProducerId = from.nextProducerId;
            this.producerIdsPassed = from.producerIdsPassed;
            this.incidents = from.incidents;
            this.operations = from.operations;
            this.bucket = from.bucket;
        }

        ClusterState result() {
            return new ClusterState(this);
        }

        void assign(Consumer<Assignments> event) {
            Assignments assignments = new Assignments(result());
            event.accept(assignments);
            brokers = assignments.brokers();
            incidents = assignments.incidents();
            bucket = assignments.bucket();
            assignments.changedTopics().forEach(this::put);
        }

        TopicImage topic(Uuid id) {
            return topics.get(names.get(id));
        }

        void put(TopicImage topic) {
            TopicImage before = topics.get(topic.name());
            topicIndex = topicIndex.updated(before, topic);
            if (before == null) {
                names = names.with(topic.id(), topic.name());
                namesByLikeness = namesByLikeness.with(likeness(topic.name()), topic.name());
            }
            topics = topics.with(topic.name(), topic);
        }

        void put(MirrorSpec mirror) {
            Map<String, MirrorSpec> changed = new HashMap<>(mirrors);
            changed.put(mirror.name(), mirror);
            mirrors = Map.copyOf(changed);
        }

        void delete(TopicImage topic) {
            bucket = bucket.without(topic);
            topicIndex = topicIndex.updated(topic, null);
            topics = topics.without(topic.name());
            names = names.without(topic.id());
            if (topic.name().equals(namesByLikeness.get(likeness(topic.name())))) {
                namesByLikeness = namesByLikeness.without(likeness(topic.name()));
            }
        }

        static Map<String, String> changed(Map<String, String> before, Map<String, String> changes) {
            Map<String, String> configs = new HashMap<>(before);
            changes.forEach((key, value) -> {
                if (value == null) {
                    configs.remove(key);
                } else {
                    configs.put(key, value);
                }
            });
            return Map.copyOf(configs);
        }
    }
}
