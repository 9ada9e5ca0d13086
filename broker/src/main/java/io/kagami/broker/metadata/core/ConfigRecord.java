package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.ClusterState.Change;
import java.util.Map;
import org.apache.kafka.common.Uuid;

/** Changes the dynamic configs of a topic, broker, group or client metrics subscription. */
public sealed interface ConfigRecord extends ClusterRecord {
    /** @param changes new overrides; a null value removes one */
    record TopicConfigChanged(Uuid id, Map<String, String> changes) implements ConfigRecord {
        @Override
        public RecordType type() {
            return RecordType.TOPIC_CONFIG_CHANGED;
        }

        @Override
        public Refusal check(ClusterState state) {
            return state.topic(id).isPresent() ? null : ClusterRules.unknownTopic(id);
        }

        @Override
        public void apply(Change change) {
            change.put(withConfigs(change.topic(id), changes));
            change.assign(assignments -> assignments.settle(change.topic(id)));
        }

        static TopicImage withConfigs(TopicImage topic, Map<String, String> changes) {
            return topic.withConfigs(Change.changed(topic.configs(), changes));
        }

        @Override
        public void write(ByteWriter out) {
            out.uuid(id).strings(changes);
        }

        static TopicConfigChanged read(ByteReader in) {
            return new TopicConfigChanged(in.uuid(), in.strings());
        }
    }

    /**
     * @param broker id of one broker, or {@link ClusterImage#ALL_BROKERS}
     * @param changes new settings, which that broker has judged; a null value removes one
     */
    record BrokerConfigChanged(String broker, Map<String, String> changes) implements ConfigRecord {
        @Override
        public RecordType type() {
            return RecordType.BROKER_CONFIG_CHANGED;
        }

        @Override
        public void apply(Change change) {
            change.brokerConfigs = changed(change.brokerConfigs, broker, changes);
            change.assign(Assignments::settleAll);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(broker).strings(changes);
        }

        static BrokerConfigChanged read(ByteReader in) {
            return new BrokerConfigChanged(in.string(), in.strings());
        }
    }

    /** @param changes new settings of a consumer group, which need not exist; a null value removes one */
    record GroupConfigChanged(String group, Map<String, String> changes) implements ConfigRecord {
        @Override
        public RecordType type() {
            return RecordType.GROUP_CONFIG_CHANGED;
        }

        @Override
        public void apply(Change change) {
            change.groupConfigs = changed(change.groupConfigs, group, changes);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(group).strings(changes);
        }

        static GroupConfigChanged read(ByteReader in) {
            return new GroupConfigChanged(in.string(), in.strings());
        }
    }

    /** @param changes new settings of a subscription to metrics of clients, which need not exist; a null value removes one */
    record SubscriptionChanged(String name, Map<String, String> changes) implements ConfigRecord {
        @Override
        public RecordType type() {
            return RecordType.SUBSCRIPTION_CHANGED;
        }

        @Override
        public void apply(Change change) {
            change.subscriptions = changed(change.subscriptions, name, changes);
        }

        @Override
        public void write(ByteWriter out) {
            out.string(name).strings(changes);
        }

        static SubscriptionChanged read(ByteReader in) {
            return new SubscriptionChanged(in.string(), in.strings());
        }
    }

    /** An entry that has no settings left is removed. */
    private static ChunkedMap<String, Map<String, String>> changed(
            ChunkedMap<String, Map<String, String>> all, String name, Map<String, String> changes) {
        Map<String, String> configs = Change.changed(all.getOrDefault(name, Map.of()), changes);
        return configs.isEmpty() ? all.without(name) : all.with(name, configs);
    }
}
