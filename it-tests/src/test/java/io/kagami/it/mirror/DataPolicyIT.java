package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What an operator decides about the data of a mirror, and changes while it runs. */
@FullTier
class DataPolicyIT extends OnScriptedSource {
    private static KagamiProcess kagami;

    DataPolicyIT() {
        super(kagami);
    }

    @BeforeAll
    static void start() {
        kagami = startKagami("policy", Map.of());
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    private static void configure(String type, String name, String change, String value) {
        List<String> command = new ArrayList<>(List.of("configs", "--bootstrap-server", kagami.bootstrap(), "--alter"));
        command.addAll(List.of("--entity-type", type, "--entity-name", name, change, value));
        Cli.kagami(command.toArray(String[]::new)).ok();
    }

    @Test
    void aDamagedBatchHaltsUntilItMayBePutAsideWhileTheMirrorRuns() {
        mirrorIt();
        source.change(() -> {
            byte[] damaged = topic.log(0).append(5);
            damaged[damaged.length - 1] ^= 1;
            topic.log(0).append(2);
        });
        MirrorPartitionDescription failed = becomes(0, p -> p.state().equals("FAILED"));
        assertThat(failed.destinationOffset()).isEqualTo(3);
        configure("cluster-mirrors", mirror, "--add-config", "bad.batch.policy=quarantine");
        operator.done(PrivateApi.RECOVER_MIRROR_TOPICS, mirror, topic.name);
        becomes(0, p -> isMirroring(p) && p.destinationOffset() == 10);

        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted"))
                .filteredOn(line -> line.startsWith("0 "))
                .hasSize(1 + 3 + 2);
        assertThat(operator.ledger(topic.name)).singleElement().satisfies(entry -> {
            assertThat(entry).containsEntry("kind", "QUARANTINED");
            assertThat(entry.get("firstOffset")).hasToString("3");
            assertThat(entry.get("lastOffset")).hasToString("7");
            Object path = ((Map<?, ?>) entry.get("salvaged")).get("path");
            assertThat(kagami.data().resolve((String) path)).exists();
        });
    }

    @Test
    void aPartitionIsCopiedAnewWhenTheOperatorSaysSo() {
        mirrorIt();
        // what a compacted source no longer has stays here until then
        source.change(() -> topic.log(0).batches.remove(0L));
        source.change(() -> topic.log(0).append(2));
        becomes(0, p -> p.destinationOffset() == 5);
        operator.done(PrivateApi.RECOVER_MIRROR_TOPICS, mirror, topic.name, "recopy");
        Eventually.succeeds(
                SOON, () -> RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), topic.name));
        assertThat(operator.ledger(topic.name))
                .isNotEmpty()
                .allSatisfy(entry -> assertThat(entry.get("salvaged")).isNotNull());
    }

    @Test
    void m40_aTopicIsInOneMirrorAtATimeAndASecondTakesItOverOnlyAfterItsStop() {
        mirrorIt();
        String second = mirror + "-second";
        operator.create(second, source.bootstrap(), "topics.include=" + topic.name);
        assertThat(operator.tell(PrivateApi.START_MIRROR_TOPICS, second, topic.name))
                .singleElement()
                .satisfies(refused -> {
                    assertThat(refused.errorCode()).isEqualTo(MirrorError.TOPIC_ALREADY_IN_CLUSTER_MIRROR.code());
                    assertThat(refused.errorMessage()).contains("mirror " + mirror);
                });
        assertThat(operator.describe(second).topics()).isEmpty();
        source.change(() -> topic.logs.forEach(log -> log.append(1)));
        mirrored();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        operator.done(PrivateApi.START_MIRROR_TOPICS, second, topic.name);
        source.change(() -> topic.logs.forEach(log -> log.append(5)));
        mirrored();
        assertThat(operator.partitions(second, topic.name)).hasSize(2).allMatch(OnScriptedSource::isMirroring);
        assertThat(operator.describe(mirror).topics()).isEmpty();
    }

    @Test
    void aRateHoldsAtOnceAndIsLiftedAtOnce() {
        mirrorIt();
        configure("brokers", "1", "--add-config", "mirror.replication.throttled.rate=100000");
        // those that were asked before may still bring more
        int asked = source.asked(ApiKeys.FETCH);
        Eventually.within(SOON).until(() -> source.asked(ApiKeys.FETCH) > asked + 2);
        byte[] value = new byte[50_000];
        source.change(() -> {
            for (int i = 0; i < 200; i++) {
                topic.log(0)
                        .append(MemoryRecords.withRecords(
                                topic.log(0).end, Compression.NONE, topic.log(0).leaderEpoch, new SimpleRecord(value)));
            }
        });
        // 10 MB would take 100 s
        becomes(0, p -> p.destinationOffset() > 3);
        assertThat(described(0).destinationOffset()).isLessThan(203);
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.describe(mirror).health().notes()).contains(StatusCode.MIRROR_THROTTLE.of()));
        configure("brokers", "1", "--delete-config", "mirror.replication.throttled.rate");
        mirrored();
    }

    /** Kafka before 2.7 does not compare epochs in Fetch, so an end above ours would hide that the records below are others. */
    @Test
    void anOldSourceWhoseNewLeaderHasOtherRecordsIsNotFollowed() {
        source.speaks.put(ApiKeys.FETCH, (short) 11);
        mirrorIt();
        source.change(() -> topic.log(0).append(2));
        becomes(0, p -> p.destinationOffset() == 5);
        source.change(() -> {
            topic.log(0).cutTo(3);
            topic.log(0).elect(2, 4);
            topic.log(0).append(6);
            topic.log(1).elect(1, 4);
            topic.log(1).append(1);
        });
        MirrorPartitionDescription failed = becomes(0, OnScriptedSource::failedForGood);
        Notices.assertDiverged(failed.error(), 3, 5);
        assertThat(failed.destinationOffset()).isEqualTo(5);
        becomes(1, p -> isMirroring(p) && p.destinationOffset() == 4);
    }
}
