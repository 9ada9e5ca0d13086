package io.kagami.sim.cut;

import io.kagami.sim.source.Source;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.TransactionalId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** What an application has read and written in one transaction, or in one step without a transaction. */
final class Unit {
    final String name;

    /** Null without a transaction. */
    final TransactionalId.Transaction transaction;

    /** Null if it consumes nothing. */
    final String group;

    /** The consumed records, and the changelog's records whose values it has updated. */
    final List<Output> inputs = new ArrayList<>();

    final List<Output> outputs = new ArrayList<>();

    /** The offsets that it commits. */
    final Map<TopicPartition, Long> offsets = new LinkedHashMap<>();

    /** When a step without a transaction was done. */
    long doneAtMs = Long.MAX_VALUE;

    /** One record. Its value is its name. */
    static final class Output {
        final String name;
        final Unit unit;
        final TopicPartition partition;
        /** A later topic can have the same name. */
        final Source.Topic topic;

        final String key;

        /** -1 until it is acknowledged or consumed. */
        long offset = -1;

        Output(String name, Unit unit, Source.Topic topic, int partition, String key) {
            this.name = name;
            this.unit = unit;
            this.topic = topic;
            this.partition = new TopicPartition(topic.name, partition);
            this.key = key;
        }

        SourceLog log() {
            return topic.partitions.get(partition.partition());
        }

        @Override
        public String toString() {
            return name + " (" + key + ") at " + partition + "@" + offset;
        }
    }

    Unit(String name, TransactionalId.Transaction transaction, String group) {
        this.name = name;
        this.transaction = transaction;
        this.group = group;
    }

    /** {@link Long#MAX_VALUE} until all its records, offsets and markers are written. */
    long completedAtMs() {
        return transaction == null ? doneAtMs : transaction.completedAtMs();
    }

    /** Whether a {@code read_committed} consumer of the source gets its records. */
    boolean isCommitted() {
        return transaction == null || transaction.isCommitted();
    }

    @Override
    public String toString() {
        return name + " with " + outputs + (group == null ? "" : " and the offsets " + offsets + " of " + group);
    }
}
