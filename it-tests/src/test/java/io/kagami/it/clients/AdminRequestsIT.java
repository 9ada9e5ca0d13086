package io.kagami.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What operators' tools ask through Kafka's own admin client, of a cluster of one broker without security. */
@FullTier
class AdminRequestsIT {
    private static final TopicPartition PARTITION = new TopicPartition("asked", 1);

    private static KagamiProcess kagami;
    private static Admin admin;

    @BeforeAll
    static void start() {
        kagami = KagamiProcess.start("admin-requests", Map.of());
        admin = Fill.admin(kagami.bootstrap());
        Fill.create(kagami.bootstrap(), PARTITION.topic(), 2, Map.of());
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(kagami.bootstrap(), Map.of())) {
            producer.send(new ProducerRecord<>(PARTITION.topic(), PARTITION.partition(), null, Fill.bytes("value")));
        }
    }

    @AfterAll
    static void stop() {
        if (admin != null) {
            admin.close();
        }
        if (kagami != null) {
            kagami.close();
        }
    }

    @Test
    void theDirectoryOfEveryPartitionIsShownWithItsSize() throws ExecutionException, InterruptedException {
        Map<String, LogDirDescription> all =
                admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1);
        assertThat(all).hasSize(1);
        LogDirDescription directory = all.values().iterator().next();
        assertThat(directory.error()).isNull();
        assertThat(directory.totalBytes().orElseThrow()).isPositive();
        assertThat(directory.replicaInfos().get(PARTITION).size()).isPositive();
        assertThat(directory.replicaInfos().get(PARTITION).isFuture()).isFalse();
    }

    @Test
    void thePreferredReplicaLeadsAlready() throws ExecutionException, InterruptedException {
        Optional<Throwable> outcome = admin.electLeaders(ElectionType.PREFERRED, Set.of(PARTITION))
                .partitions()
                .get()
                .get(PARTITION);
        assertThat(outcome.orElseThrow()).isInstanceOf(ElectionNotNeededException.class);
    }

    @Test
    void aReplicaStaysWhereItIsAndCannotGoToABrokerThatThereIsNot() throws ExecutionException, InterruptedException {
        admin.alterPartitionReassignments(Map.of(PARTITION, Optional.of(new NewPartitionReassignment(List.of(1)))))
                .all()
                .get();
        assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
        assertThatThrownBy(() -> admin.alterPartitionReassignments(
                                Map.of(PARTITION, Optional.of(new NewPartitionReassignment(List.of(1, 2)))))
                        .all()
                        .get())
                .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
    }

    @Test
    void whoeverAsksForAclsIsToldThatThereAreNone() {
        assertThatThrownBy(
                        () -> admin.describeAcls(AclBindingFilter.ANY).values().get())
                .hasCauseInstanceOf(SecurityDisabledException.class);
    }

    @Test
    void whatHasAConfigurationIsListed() throws ExecutionException, InterruptedException {
        assertThat(admin.listConfigResources().all().get())
                .extracting(resource -> resource.type() + " " + resource.name())
                .contains(ConfigResource.Type.TOPIC + " asked", ConfigResource.Type.BROKER + " 1");
    }
}
