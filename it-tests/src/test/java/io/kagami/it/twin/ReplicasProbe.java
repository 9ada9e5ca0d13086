package io.kagami.it.twin;

import io.kagami.it.twin.Verdict.Kind;
import java.util.Map;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.TopicPartition;

/** Each topic has its partitions, and each partition a replica in sync on every broker. */
final class ReplicasProbe implements Probe {
    private final Map<String, TopicDescription> expected;

    ReplicasProbe(Survey original) {
        expected = original.site().describe(original.names());
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        twin.site().describe(twin.names()).forEach((topic, actual) -> {
            int partitions = expected.get(topic).partitions().size();
            if (actual.partitions().size() != partitions) {
                verdict.differs(Kind.PARTITIONS, topic, actual.partitions().size() + " instead of " + partitions);
            }
            actual.partitions()
                    .forEach(partition -> verdict.compare(
                            Kind.REPLICAS_IN_SYNC,
                            new TopicPartition(topic, partition.partition()),
                            twin.site().brokers(),
                            partition.isr().size()));
        });
    }
}
