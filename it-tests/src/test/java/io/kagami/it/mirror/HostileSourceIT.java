package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.ScriptedSource;
import io.kagami.it.support.ScriptedSource.Log;
import io.kagami.it.support.ScriptedSource.Topic;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The source as an untrusted server: each test is a source of its own that lies, and one Kagami mirrors them all. What has to hold in
 * each: nothing is appended that an honest source would not have served, only the partition concerned suffers, and it recovers by itself
 * where the source does. The letters are rows of a list of failures of mirrors.
 */
@Execution(ExecutionMode.CONCURRENT)
@FullTier
class HostileSourceIT extends OnScriptedSource {
    private static final int HARD_MAX = 4 << 20;

    private static KagamiProcess kagami;

    HostileSourceIT() {
        super(kagami);
    }

    @BeforeAll
    static void start() {
        kagami = startKagami("hostile", Map.of("mirror.fetch.hard.max.bytes", "" + HARD_MAX));
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    /** Makes the next fetch answers with records of a partition something else, as often as told. */
    private void twist(int partition, int times, Twist how) {
        AtomicInteger left = new AtomicInteger(times);
        source.lie((node, api, request, honest) -> {
            if (api == ApiKeys.FETCH) {
                for (FetchResponseData.FetchableTopicResponse t : ((FetchResponseData) honest).responses()) {
                    for (FetchResponseData.PartitionData p : t.partitions()) {
                        boolean has =
                                p.partitionIndex() == partition && p.records().sizeInBytes() > 0;
                        if (has && left.getAndDecrement() > 0) {
                            how.on(p);
                        }
                    }
                }
            }
            return honest;
        });
    }

    private interface Twist {
        void on(FetchResponseData.PartitionData data);
    }

    private static byte[] bytes(FetchResponseData.PartitionData data) {
        return ScriptedSource.bytes((MemoryRecords) data.records());
    }

    private static void set(FetchResponseData.PartitionData data, byte[] bytes) {
        data.setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)));
    }

    @Test
    void m3_theOldLeaderGoesOnAnsweringAndNothingOfItIsTaken() {
        mirrorIt();
        Log log = topic.log(0);
        source.change(() -> {
            log.elect(2, 4);
            log.append(2);
        });
        mirrored();
        // node 1 has not heard of it: it names itself the leader of epoch 3 and serves a tail of its own
        byte[] foreign = bytesOf(new SimpleRecord(Fill.bytes("written to the old leader")), log.end, 3);
        AtomicInteger looks = new AtomicInteger();
        source.lie((node, api, request, honest) -> {
            if (node == 1 && api == ApiKeys.METADATA) {
                looks.incrementAndGet();
                ((MetadataResponseData) honest)
                        .topics()
                        .forEach(t ->
                                t.partitions().forEach(p -> p.setLeaderId(1).setLeaderEpoch(3)));
            } else if (node == 1 && api == ApiKeys.FETCH) {
                ((FetchResponseData) honest)
                        .responses()
                        .forEach(t -> t.partitions().stream()
                                .filter(p -> p.partitionIndex() == 0)
                                .forEach(p -> {
                                    p.setErrorCode((short) 0).setHighWatermark(99);
                                    set(p, foreign);
                                }));
            }
            return honest;
        });
        source.cutConnections();
        Eventually.within(SOON).until(() -> looks.get() > 4);
        source.change(() -> log.append(1));
        becomes(0, p -> p.destinationOffset() == log.end);
        source.honest();
        mirrored();
        assertThat(described(0).state()).isEqualTo("MIRRORING");
    }

    @Test
    void m7_aLowerEpochInTheMetadataOfALaggingBrokerIsIgnored() {
        mirrorIt();
        source.lie((node, api, request, honest) -> {
            if (api == ApiKeys.METADATA) {
                ((MetadataResponseData) honest)
                        .topics()
                        .forEach(t -> t.partitions().forEach(p -> p.setLeaderEpoch(1)));
            }
            return honest;
        });
        source.change(() -> topic.log(0).append(2));
        mirrored();
        assertThat(described(0).state()).isEqualTo("MIRRORING");
    }

    @Test
    void m8_aBatchOfAnEpochThatNoLeaderHasIsNotAppendedUntilTheMetadataSaysSo() {
        mirrorIt();
        Log log = topic.log(0);
        long before = log.end;
        AtomicInteger looks = new AtomicInteger();
        source.lie((node, api, request, honest) -> {
            if (api == ApiKeys.METADATA) {
                looks.incrementAndGet();
                ((MetadataResponseData) honest)
                        .topics()
                        .forEach(t -> t.partitions().forEach(p -> p.setLeaderEpoch(3)));
            }
            return honest;
        });
        source.change(() -> log.put(before, bytesOf(new SimpleRecord(Fill.bytes("early")), before, 5), before + 1));
        int seen = looks.get();
        Eventually.within(SOON).until(() -> looks.get() > seen + 2);
        assertThat(described(0).destinationOffset()).isEqualTo(before);
        source.change(() -> log.elect(1, 5));
        source.honest();
        mirrored();
    }

    @Test
    void m9_anEpochAtTheEndOfItsRangeFailsThePartitionAndOverflowsNothing() {
        mirrorIt();
        source.change(() -> {
            topic.log(0).elect(1, Integer.MAX_VALUE);
            topic.log(0).append(1);
            topic.log(1).append(1);
        });
        MirrorPartitionDescription p = becomes(0, OnScriptedSource::failedForGood);
        assertThat(Notices.values(p.error(), StatusCode.EPOCH_TOO_HIGH)).containsEntry("epoch", "" + Integer.MAX_VALUE);
        assertThat(p.destinationOffset()).isEqualTo(3);
        becomes(1, other -> other.destinationOffset() == 4 && other.state().equals("MIRRORING"));
    }

    @Test
    void m11_aTopicCreatedAnewWithTheSameOffsetsIsNeverAppended() {
        mirrorIt();
        source.change(() -> {
            source.topics.remove(topic.name);
            Topic again = source.create(topic.name, 2);
            again.logs.forEach(log -> {
                log.elect(1, 3);
                log.append(3);
                log.append(5);
            });
        });
        becomes(0, anew -> anew.destinationOffset() == 8);
        becomes(1, anew -> anew.destinationOffset() == 8);
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.ledger(topic.name))
                        .hasSize(2)
                        .allSatisfy(entry -> assertThat(entry).containsEntry("kind", "SOURCE_RECREATED")));
    }

    @Test
    void aSourceThatLostItsNewestRecordsAndWroteAsManyAgainIsNoticed() {
        mirrorIt();
        Log log = topic.log(0);
        source.change(() -> log.append(2));
        mirrored();
        source.change(() -> {
            source.cutConnections();
            log.cutTo(3);
            for (int i = 0; i < 3; i++) {
                log.put(
                        log.end,
                        bytesOf(new SimpleRecord(Fill.bytes("written after a crash")), log.end, 3),
                        log.end + 1);
            }
        });
        MirrorPartitionDescription p = becomes(0, OnScriptedSource::failedForGood);
        assertThat(Notices.values(p.error(), StatusCode.LOGS_DIVERGE).get("evidence"))
                .contains("from offset 3 ", "same leader epoch");
        assertThat(p.destinationOffset()).isEqualTo(5);
        kagami.mirrors("--recover", "--mirror", mirror, "--topics", topic.name, "--truncate-local")
                .ok();
        mirrored();
    }

    @Test
    void m14_anotherClusterBehindTheSameAddressGivesNotOneByte() {
        mirrorIt();
        source.change(() -> source.clusterId = Uuid.randomUuid().toString());
        source.cutConnections();
        source.change(() -> topic.logs.forEach(log -> log.append(4)));
        for (int partition = 0; partition < 2; partition++) {
            MirrorPartitionDescription p = becomes(partition, OnScriptedSource::failedForGood);
            assertThat(Notices.values(p.error(), StatusCode.WRONG_CLUSTER)).containsValue(source.clusterId);
            assertThat(p.destinationOffset()).isEqualTo(3);
        }
    }

    @Test
    void m18_aSourceThatNeverAnswersIsLeftAndAskedAnew() {
        mirrorIt();
        source.lie((node, api, request, honest) -> null);
        source.change(() -> topic.log(0).append(2));
        Eventually.succeeds(SOON, () -> assertThat(described(0).lag()).isEqualTo(-1));
        assertThat(described(0).state()).isEqualTo("MIRRORING");
        source.honest();
        mirrored();
    }

    @Test
    void m19_aCutInsideAnAnswerLosesNothingAndDoublesNothing() {
        mirrorIt();
        AtomicInteger cut = new AtomicInteger(1);
        source.wire((node, api, frame) -> {
            if (api != ApiKeys.FETCH || frame.length < 150) {
                return frame;
            }
            int keep = cut.getAndAdd(111);
            // every second answer comes through, so that the waits between reconnects stay short
            return keep < frame.length && keep % 2 == 1 ? java.util.Arrays.copyOf(frame, keep) : frame;
        });
        for (int i = 0; i < 6; i++) {
            source.change(() -> topic.logs.forEach(log -> {
                log.append(1);
                log.append(2);
                log.append(1);
            }));
            long end = topic.log(0).end;
            becomes(0, p -> p.destinationOffset() == end);
            becomes(1, p -> p.destinationOffset() == end);
        }
        source.honest();
        mirrored();
        assertThat(cut.get()).isGreaterThan(111 * 6);
    }

    @Test
    void m20_aFlippedBitAnywhereInABatchIsNeverAppended() {
        mirrorIt();
        int size = topic.log(0).batches.firstEntry().getValue().length;
        for (int at = 0; at < size; at += 7) {
            int byteAt = at;
            twist(0, 1, p -> {
                byte[] flipped = bytes(p);
                flipped[byteAt] = (byte) (flipped[byteAt] ^ 1 << byteAt % 8);
                set(p, flipped);
            });
            source.change(() -> topic.log(0).append(3));
            mirrored();
        }
        assertThat(described(1).state()).isEqualTo("MIRRORING");
    }

    @Test
    void m21_batchesAtWrongOffsetsAreRefused() {
        mirrorIt();
        Log log = topic.log(0);
        long end = log.end;
        for (long wrong : new long[] {end - 3, end - 1, 0}) {
            twist(0, 2, p -> set(p, bytesOf(new SimpleRecord(Fill.bytes("wrong")), wrong, 3)));
            source.change(() -> log.append(1));
            mirrored();
        }
        // a jump may be a hole that compaction left: it is asked about again, and then there is none
        long jump = log.end + 5;
        twist(0, 1, p -> set(p, bytesOf(new SimpleRecord(Fill.bytes("wrong")), jump, 3)));
        source.change(() -> log.append(10));
        mirrored();
    }

    @Test
    void m22_anAnswerAboveTheHardLimitFailsOnePartitionWithSizesAndTheOtherGoesOn() {
        mirrorIt();
        Log log = topic.log(0);
        source.change(() -> {
            log.append(MemoryRecords.withRecords(
                    log.end, Compression.NONE, 3, new SimpleRecord(new byte[HARD_MAX + 100_000])));
            topic.log(1).append(1);
        });
        MirrorPartitionDescription p = becomes(0, d -> d.state().equals("FAILED"));
        assertThat(Notices.values(p.error(), StatusCode.FETCH_TOO_LARGE).get("reason"))
                .contains("" + HARD_MAX);
        assertThat(p.destinationOffset()).isEqualTo(3);
        becomes(1, other -> other.destinationOffset() == 4 && other.state().equals("MIRRORING"));
        source.change(() -> topic.log(1).append(1));
        becomes(1, other -> other.destinationOffset() == 5 && other.state().equals("MIRRORING"));
    }

    @Test
    void m23_unknownCodecsAndOldFormatsAreCopiedAsTheyAre() {
        Log log = topic.log(0);
        source.change(() -> {
            log.batches.clear();
            log.epochs.clear();
            log.end = 0;
            log.append(MemoryRecords.withRecords((byte) 0, 0L, Compression.NONE, new SimpleRecord(Fill.bytes("v0"))));
            log.append(MemoryRecords.withRecords(
                    (byte) 1, 1L, Compression.NONE, new SimpleRecord(7L, null, Fill.bytes("v1"))));
            byte[] odd = bytesOf(new SimpleRecord(Fill.bytes("codec 7")), 2, 3);
            odd[22] = 7;
            java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
            crc.update(odd, 21, odd.length - 21);
            ByteBuffer.wrap(odd).putInt(17, (int) crc.getValue());
            log.put(2, odd, 3);
        });
        mirrorIt();
        assertThat(described(0).state()).isEqualTo("MIRRORING");
    }

    @Test
    void anAnswerToAnotherQuestionEndsTheConnectionAndIsNotTaken() {
        mirrorIt();
        AtomicInteger wrong = new AtomicInteger(3);
        source.wire((node, api, frame) -> {
            if (api == ApiKeys.FETCH && wrong.getAndDecrement() > 0) {
                byte[] changed = frame.clone();
                changed[7] ^= 0x55;
                return changed;
            }
            return frame;
        });
        source.change(() -> topic.log(0).append(2));
        mirrored();
        assertThat(wrong.get()).isLessThanOrEqualTo(0);
    }

    @Test
    void anEmptyListOfBrokersAndTopicsIsNoEvidenceOfAnything() {
        mirrorIt();
        AtomicInteger looks = new AtomicInteger();
        source.lie((node, api, request, honest) -> {
            if (api == ApiKeys.METADATA) {
                looks.incrementAndGet();
                return new MetadataResponseData().setClusterId(source.clusterId).setControllerId(-1);
            }
            return honest;
        });
        Eventually.within(SOON).until(() -> looks.get() > 4);
        assertThat(described(0).state()).isEqualTo("MIRRORING");
        source.honest();
        source.change(() -> topic.log(0).append(1));
        mirrored();
    }

    /** If the guard fails, these addresses reach only the test's own servers. {@code AdvertisedHostsTest} has the others, and opens no socket. */
    @Test
    void brokersAtAddressesThatNoBrokerHasAreNotConnectedTo() {
        mirrorIt();
        AtomicReference<String> place = new AtomicReference<>("0.0.0.0:" + source.port(2));
        source.lie((node, api, request, honest) -> {
            if (honest instanceof MetadataResponseData data && !data.brokers().isEmpty()) {
                String[] where = place.get().split(":");
                data.brokers().find(2).setHost(where[0]).setPort(Integer.parseInt(where[1]));
            }
            return honest;
        });
        source.change(() -> topic.log(1).elect(2, 4));
        for (String where : List.of(place.get(), kagami.bootstrap())) {
            place.set(where);
            source.change(() -> topic.logs.forEach(log -> log.append(1)));
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(described(1).notes()).anySatisfy(note -> {
                        assertThat(Notices.values(note, StatusCode.BROKER_NOT_RESPONDING))
                                .containsEntry("broker", "2");
                        assertThat(note.values().get("reason")).contains("the cluster advertises this address", where);
                    }));
            assertThat(described(1).destinationOffset()).isEqualTo(3);
            becomes(0, p -> p.destinationOffset() == topic.log(0).end);
        }
        source.honest();
        mirrored();
    }

    @Test
    void namesThatArePathsAreNotCreatedHere() {
        for (String evil : List.of("../../evil", "..", "a/b", "x".repeat(250), "nul\0")) {
            source.create(evil, 1);
        }
        createMirror(".*");
        mirrored();
        ApiMessage all = topicsHere();
        assertThat(((MetadataResponseData) all).topics())
                .noneMatch(t -> t.name().contains("evil")
                        || t.name().contains("/")
                        || t.name().length() > 249);
    }

    private static ApiMessage topicsHere() {
        try (RawKafka here = new RawKafka(kagami.bootstrap())) {
            return here.send(
                    RawKafka.address(kagami.bootstrap()),
                    ApiKeys.METADATA,
                    (short) 7,
                    new org.apache.kafka.common.message.MetadataRequestData().setTopics(null));
        }
    }
}
