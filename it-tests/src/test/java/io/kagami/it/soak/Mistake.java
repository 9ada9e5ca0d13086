package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.security.ClientProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** A new topic on Kafka with a group that has read a part of it, one change that removes records, and what consumers must get. */
final class Mistake {
    enum Change {
        DELETE_TOPIC("DELETED"),
        DELETE_RECORDS("UNREAD_DELETED"),
        SHORT_RETENTION("CONFIG_HELD");

        /** What {@code mirrors kept} shows. */
        final String cause;

        Change(String cause) {
            this.cause = cause;
        }
    }

    private static final String GROUP = "editors";
    private static final int RECORDS = 200;
    private static final long COMMITTED = 80;
    private static final long DELETED_BEFORE = 150;

    final String topic;
    final Change change;

    private final Sites sites;
    private final Admin kafka;
    private final Findings findings;
    private final List<TopicPartition> partitions;
    private final List<Seen> expected = new ArrayList<>();

    Mistake(String topic, Change change, Sites sites, Findings findings) {
        this.topic = topic;
        this.change = change;
        this.sites = sites;
        this.findings = findings;
        kafka = sites.kafka.admin();
        partitions = Topics.create(kafka, topic, 2);
        write(RECORDS);
        Fill.get(kafka.alterConsumerGroupOffsets(GROUP, each(new OffsetAndMetadata(COMMITTED)))
                .all());
    }

    void awaitMirrored() {
        Eventually.succeeds(Commands.PATIENCE, () -> assertThat(Sites.committed(sites.nodes.admin(), GROUP))
                .containsAllEntriesOf(each(COMMITTED)));
        check(sites.onKagami);
    }

    void make() {
        Report.say("Making the mistake " + change + " in " + topic);
        switch (change) {
            case DELETE_TOPIC -> Topics.delete(kafka, topic);
            case DELETE_RECORDS -> {
                Fill.get(kafka.deleteRecords(each(RecordsToDelete.beforeOffset(DELETED_BEFORE)))
                        .all());
                write(RECORDS / 10);
            }
            case SHORT_RETENTION -> {
                setRetention(1_000);
                awaitStart(sites.onKafka, RECORDS);
            }
        }
    }

    /** Until somebody decides, Kagami serves all records, or has saved those that it has deleted. */
    void checkKept() {
        if (change == Change.DELETE_RECORDS) {
            awaitStart(sites.onKagami, DELETED_BEFORE);
        } else {
            check(sites.onKagami);
        }
    }

    void checkAccepted() {
        if (change == Change.DELETE_TOPIC) {
            awaitGone();
            return;
        }
        long start = change == Change.DELETE_RECORDS ? DELETED_BEFORE : RECORDS;
        expected.removeIf(record -> record.offset() < start);
        awaitStart(sites.onKagami, start);
        if (change == Change.SHORT_RETENTION) {
            setRetention(-1);
        }
        checkBoth();
    }

    /** Waits until neither cluster has the topic or the group's offsets in it. */
    void awaitGone() {
        for (Admin cluster : List.of(kafka, sites.nodes.admin())) {
            Eventually.succeeds(Progress.STALL, () -> {
                assertThat(Fill.get(cluster.listTopics().names())).doesNotContain(topic);
                assertThat(Sites.committed(cluster, GROUP).keySet()).doesNotContainAnyElementsOf(partitions);
            });
        }
    }

    /** Both clusters have all records that were not accepted as lost. New ones show that the mirror continues. */
    void checkBoth() {
        write(RECORDS / 10);
        for (ClientProperties cluster : List.of(sites.onKafka, sites.onKagami)) {
            check(cluster);
            compare(
                    "the group on " + cluster.address(),
                    Records.resume(cluster, GROUP, ends()),
                    expected.stream()
                            .filter(record -> record.offset() >= COMMITTED)
                            .toList());
        }
    }

    private void check(ClientProperties cluster) {
        compare("a reader on " + cluster.address(), Records.read(cluster, ends()), expected);
    }

    private void compare(String reader, List<Seen> received, List<Seen> wanted) {
        Records.compare(reader + " after " + change, received, wanted, findings);
    }

    private Map<TopicPartition, Long> ends() {
        return expected.stream().collect(Collectors.toMap(Seen::partition, record -> record.offset() + 1, Math::max));
    }

    private void write(int records) {
        expected.addAll(Records.write(
                sites.onKafka, new Checker(findings, System::currentTimeMillis), partitions, records, Records.SMALL));
    }

    private void setRetention(long ms) {
        Sites.configure(kafka, new ConfigResource(ConfigResource.Type.TOPIC, topic), "retention.ms", Long.toString(ms));
        sites.kafka.awaitMetadata();
    }

    private void awaitStart(ClientProperties cluster, long offset) {
        Commands.await(() -> assertThat(Records.offsets(cluster, partitions, OffsetSpec.earliest()))
                .as("the log start offsets on %s", cluster.address())
                .isEqualTo(each(offset)));
    }

    private <T> Map<TopicPartition, T> each(T value) {
        return partitions.stream().collect(Collectors.toMap(partition -> partition, partition -> value));
    }
}
