package io.kagami.mirror.ports;

import io.kagami.mirror.core.cut.CutHold;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;

/** The configs of local topics and mirrors, and the cleaning that they allow. */
public interface LocalConfigs {
    /** Why a topic cannot have this override, or null. */
    String problem(String key, String value);

    /** The names of all topic configs. */
    Collection<String> names();

    /** Value of a topic key without an override; null when there is no such key. */
    String defaultValue(String key);

    /** Overrides of a local topic; empty when there is none. */
    Map<String, String> overrides(String topic);

    /** Adds, changes or (null value) removes overrides of a mirror topic. */
    CompletionStage<Void> alter(String topic, Map<String, String> changes);

    /**
     * Replaces one config of a mirror, without losing a concurrent change.
     *
     * @param update may run more than once, on any thread; null stands for a config that is not set
     */
    CompletionStage<Void> updateMirror(String mirror, String key, UnaryOperator<String> update);

    /**
     * Lets retention and compaction run on a mirror topic for as long as these configs are in effect for it. Before this call, and after a
     * restart, they remove nothing above the log start offset. They remove only records that were appended before the previous call.
     */
    void allowCleaning(String topic, Map<String, String> configs);

    /** Withdraws {@link #allowCleaning}. */
    void suspendCleaning(String topic);

    /** Replaces the mirror's holds on this node. Each topic has a list by partition, and a topic without one is not held. */
    void hold(String mirror, Map<Uuid, List<CutHold>> holds);

    /** Everything is held while the mirror keeps a cut and this node has not been given its holds. */
    CutHold hold(MirrorPartition partition);
}
