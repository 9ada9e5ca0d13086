package io.kagami.sim.bucket;

import static io.kagami.sim.bucket.OffloadWorld.PARTITION;
import static io.kagami.sim.bucket.OffloadWorld.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kagami.sim.client.Client;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.client.ShareMember;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.SourceLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients get from an offloaded topic. */
class OffloadedClientsTest {
    private static long offset(OffloadWorld offloading, TopicPartition partition, long timestamp) {
        return offloading.mirror.applications.records.offset(partition, timestamp, IsolationLevel.READ_UNCOMMITTED);
    }

    @Test
    void listOffsetsTellsTheTiersApart() {
        OffloadWorld.simulate(1, offloading -> {
            offloading.mirror.applications.admin.createTopic("plain", 1, 1, Map.of());
            offloading.mirror.applications.admin.createTopic("empty", 1, 1, Map.of(OffloadWorld.ENABLE, "true"));
            offloading.mirror.applications.produce("plain", 0);
            offloading.mirror.run(5_000);
            offloading.setBucket(SimBucket.Result.OUTAGE);
            offloading.mirror.run(5_000);
            long end = offloading.head().offloadedEnd();
            List<Long> queries = List.of(-2L, -4L, -5L, -6L);

            assertThat(queries)
                    .map(query -> offset(offloading, PARTITION, query))
                    .containsExactly(0L, offloading.views().get(0).localStartOffset(), end - 1, end);
            assertThat(queries)
                    .map(query -> offset(offloading, new TopicPartition("plain", 0), query))
                    .containsExactly(0L, 0L, -1L, -1L);
            assertThat(queries)
                    .map(query -> offset(offloading, new TopicPartition("empty", 0), query))
                    .containsExactly(0L, 0L, -1L, 0L);
        });
    }

    /** The restart empties the cache. The topic "plain" has one local batch. */
    private static void beginFault(OffloadWorld offloading, SimBucket.Result fault) {
        offloading.setBucket(fault);
        offloading.mirror.crash();
        offloading.mirror.applications.retry(() -> offset(offloading, PARTITION, -1));
        offloading.mirror.applications.admin.createTopic("plain", 1, 1, Map.of());
        offloading.mirror.applications.produce("plain", 0);
    }

    /** From offset 0 of each topic. */
    private static List<PartitionData> fetch(
            OffloadWorld offloading, int version, int waitMs, int bytesMax, String... topics) {
        Client client = offloading.mirror.applications.client;
        FetchRequestData request =
                new FetchRequestData().setMaxWaitMs(waitMs).setMinBytes(1).setMaxBytes(bytesMax);
        for (String topic : topics) {
            request.topics()
                    .add(new FetchRequestData.FetchTopic()
                            .setTopic(topic)
                            .setPartitions(
                                    List.of(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20))));
        }
        return client.send(client.leader(PARTITION), request, version, FetchResponseData.class).responses().stream()
                .map(topic -> topic.partitions().get(0))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"HANG, 12, NONE", "OUTAGE, 12, KAFKA_STORAGE_ERROR", "OUTAGE, 5, NOT_LEADER_OR_FOLLOWER"})
    void aFailingBucketNeitherDelaysOtherPartitionsNorMakesAConsumerSpin(
            SimBucket.Result fault, int version, Errors error) {
        OffloadWorld.simulate(1, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            offloading.bucket.timeoutMs = 20_000;
            beginFault(offloading, fault);

            long beganMs = mirror.nowMs();
            assertThat(fetch(offloading, version, 5_000, 1 << 20, TOPIC, "plain"))
                    .map(data -> data.records().sizeInBytes() > 0)
                    .containsExactly(false, true);
            assertThat(mirror.nowMs() - beganMs).isLessThan(200);
            assertThat(fetch(offloading, version, 0, 1 << 20, TOPIC).get(0).errorCode())
                    .isEqualTo(error.code());
            assertThat(mirror.nowMs() - beganMs).isGreaterThan(490);

            offloading.setBucket(SimBucket.Result.SUCCESS);
            offloading.assertReadable(mirror.applications);
        });
    }

    /** KAFKA-19795: each partition that was read remotely returned a batch above the response's limit. */
    @Test
    void onlyOneBatchExceedsTheLimitOfAResponse() {
        OffloadWorld.simulate(1, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            SourceLog second = mirror.source.create("t1", 1).partitions.get(0);
            mirror.setTopicConfig("t1", OffloadWorld.ENABLE, "true");
            mirror.await("the second topic's eviction", () -> {
                second.appendBatch(2, 250);
                mirror.run(500);
                return mirror.applications.retry(() -> offset(offloading, new TopicPartition("t1", 0), -4)) > 0;
            });

            // The first fetch waits for downloads, and the second finds both partitions cached.
            for (int i = 0; i < 2; i++) {
                long beganMs = mirror.nowMs();
                assertThat(fetch(offloading, 12, 5_000, 10, TOPIC, "t1"))
                        .filteredOn(data -> data.records().sizeInBytes() > 0)
                        .singleElement()
                        .satisfies(data -> assertThat(((MemoryRecords) data.records()).batches())
                                .hasSize(1));
                assertThat(mirror.nowMs() - beganMs).isLessThan(400);
                mirror.run(500);
            }
        });
    }

    /** KAFKA-15859: lookups in remote storage occupied the request threads. */
    @Test
    @Tag("full")
    void aHangingTimeLookupStarvesNoOtherRequest() {
        OffloadWorld.simulate(1, Map.of("num.network.threads", "1"), offloading -> {
            MirrorWorld mirror = offloading.mirror;
            beginFault(offloading, SimBucket.Result.HANG);
            Records other = new Records(new Client(offloading.world, "lookup", Duration.ofSeconds(30)));
            CompletableFuture<Errors> lookup = mirror.operator.async(() -> catchThrowableOfType(
                            RequestFailed.class, () -> other.offset(PARTITION, 0, IsolationLevel.READ_COMMITTED))
                    .error());
            mirror.run(1_000);

            mirror.applications.produce("plain", 0);
            assertThat(offset(offloading, new TopicPartition("plain", 0), 0)).isZero();
            assertThat(lookup).isNotDone();
            mirror.await("the timeout", lookup::isDone);
            assertThat(lookup).isCompletedWithValue(Errors.REQUEST_TIMED_OUT);

            offloading.setBucket(SimBucket.Result.SUCCESS);
            mirror.run(offloading.bucket.timeoutMs);
            assertThat(offset(offloading, PARTITION, 0)).isZero();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"earliest", "by_duration:P36500D"})
    void aShareGroupSkipsNothingInAnOutage(String reset) {
        OffloadWorld.simulate(1, offloading -> {
            MirrorWorld mirror = offloading.mirror;
            Operator.ok(mirror.operator.stop(TOPIC));
            beginFault(offloading, SimBucket.Result.OUTAGE);
            ShareMember member = new ShareMember(mirror.applications.client, "q", "a");
            mirror.applications.retry(() -> member.join(TOPIC));
            member.configure(Map.of("share.auto.offset.reset", reset, "share.isolation.level", "read_committed"));
            mirror.run(2_000);

            mirror.await("the error", () -> failsAfterItsWait(mirror, member));
            offloading.setBucket(SimBucket.Result.SUCCESS);

            List<Long> visible = mirror
                    .applications
                    .retry(() -> mirror.applications.records.consume(PARTITION, 0, offloading.source.end))
                    .stream()
                    .map(record -> record.offset())
                    .toList();
            List<ShareMember.Delivery> delivered = new ArrayList<>();
            mirror.await("all records", () -> {
                delivered.addAll(mirror.applications.retry(() -> member.fetch(PARTITION, 100, false, 500)));
                delivered.removeIf(delivery -> delivery.record() == null);
                return delivered.size() >= visible.size();
            });
            assertThat(delivered)
                    .allMatch(delivery -> delivery.count() == 1)
                    .map(ShareMember.Delivery::offset)
                    .isEqualTo(visible);
        });
    }

    private static boolean failsAfterItsWait(MirrorWorld mirror, ShareMember member) {
        long beganMs = mirror.nowMs();
        try {
            assertThat(member.fetch(PARTITION, 100, false, 500)).isEmpty();
            return false;
        } catch (RequestFailed failed) {
            assertThat(failed.error()).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
            assertThat(mirror.nowMs() - beganMs).isGreaterThan(450);
            return true;
        }
    }
}
