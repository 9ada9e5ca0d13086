package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Reading;
import io.kagami.it.support.ScriptedSource.Log;
import io.kagami.it.support.ScriptedSource.Topic;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What happens to honest sources in the course of the years, and to the mirrors of them. */
@Execution(ExecutionMode.CONCURRENT)
@FullTier
class MirrorLifeIT extends OnScriptedSource {
    private static final String FOLLOW = "mirror.unclean.leader.election.enable";

    private static KagamiProcess kagami;

    MirrorLifeIT() {
        super(kagami);
    }

    @BeforeAll
    static void start() {
        kagami = startKagami("life", Map.of());
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    /** Waits until the source has been looked at so often from now on. */
    private void looks(int times) {
        int before = source.asked(ApiKeys.METADATA);
        Eventually.within(SOON).until(() -> source.asked(ApiKeys.METADATA) >= before + times);
    }

    private static void configure(String topic, String key, String value) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        AlterConfigOp set = new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET);
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            Fill.get(admin.incrementalAlterConfigs(Map.of(resource, List.of(set)))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture());
        }
    }

    private static long number(Map<String, Object> json, String member) {
        return ((Number) json.get(member)).longValue();
    }

    @Test
    void theHighWatermarkOfANewLeaderBehindOurEndIsWaitedFor() {
        mirrorIt();
        Log log = topic.log(0);
        source.change(() -> {
            log.elect(2, 4);
            log.highWatermark = 1;
        });
        MirrorPartitionDescription waiting = becomes(0, p -> p.sourceOffset() == 1);
        assertThat(waiting.lag()).as("lag is not known").isEqualTo(-1);
        looks(3);
        assertThat(described(0).state()).isEqualTo("MIRRORING");
        assertThat(described(0).destinationOffset()).isEqualTo(3);
        source.change(() -> {
            log.highWatermark = -1;
            log.append(2);
        });
        mirrored();
        assertThat(operator.ledger(topic.name)).isEmpty();
    }

    /** The source elects a leader that lacks the last records, and writes others in their place. */
    private void electUncleanly(Log log) {
        source.change(() -> log.append(2));
        becomes(0, p -> p.destinationOffset() == 5);
        source.change(() -> {
            log.cutTo(3);
            log.elect(2, 4);
            log.append(1);
        });
    }

    private MirrorPartitionDescription diverged() {
        MirrorPartitionDescription failed = becomes(0, OnScriptedSource::failedForGood);
        Notices.assertDiverged(failed.error(), 3, 5);
        assertThat(failed.error().values()).containsEntry("config", FOLLOW);
        assertThat(failed.destinationOffset()).isEqualTo(5);
        assertThat(operator.ledger(topic.name)).isEmpty();
        return failed;
    }

    @Test
    void m4_aDivergingEpochWithSupportOffCutsNothingAndWithSupportOnWhatIsInLedgerAndSalvage() {
        mirrorIt();
        electUncleanly(topic.log(0));
        diverged();
        assertThat(operator.refused(PrivateApi.RECOVER_MIRROR_TOPICS, mirror, topic.name))
                .contains("the logs diverge");
        looks(2);
        diverged();
        assertThat(described(1).state()).isEqualTo("MIRRORING");

        configure(topic.name, FOLLOW, "true");
        operator.done(PrivateApi.RECOVER_MIRROR_TOPICS, mirror, topic.name);
        mirrored();
        List<Map<String, Object>> ledger = operator.ledger(topic.name);
        assertThat(ledger).hasSize(1);
        assertThat(ledger.get(0))
                .containsEntry("kind", "TRUNCATED")
                .extractingByKey("salvaged")
                .isNotNull();
        assertThat(number(ledger.get(0), "firstOffset")).isEqualTo(3);
        assertThat(number(ledger.get(0), "lastOffset")).isEqualTo(4);

        // once more, with support on from the beginning
        source.change(() -> topic.log(0).append(2));
        mirrored();
        source.change(() -> {
            topic.log(0).cutTo(4);
            topic.log(0).elect(1, 6);
            topic.log(0).append(4);
        });
        mirrored();
        assertThat(operator.ledger(topic.name)).hasSize(2);
    }

    @Test
    void pauseAndResumeOfAFailedPartitionDoNotGetAroundTheFailure() {
        mirrorIt();
        electUncleanly(topic.log(0));
        Notice reason = diverged().error();
        operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, mirror, topic.name);
        becomes(0, p -> p.state().equals("PAUSED"));
        becomes(1, p -> p.state().equals("PAUSED"));
        assertThat(operator.refused(PrivateApi.RESUME_MIRROR_TOPICS, mirror, topic.name))
                .contains("partition 0 (" + reason.text());
        becomes(1, OnScriptedSource::isMirroring);
        assertThat(diverged().error()).isEqualTo(reason);
    }

    /** Kafka before 2.7 does not compare epochs in Fetch. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aSourceEndBelowOursInTheSameEpochCutsNothing(boolean old) {
        if (old) {
            source.speaks.put(ApiKeys.FETCH, (short) 11);
        }
        mirrorIt();
        source.change(() -> topic.log(0).append(2));
        becomes(0, p -> p.destinationOffset() == 5);
        source.change(() -> topic.log(0).cutTo(3));
        diverged();
        source.change(() -> topic.log(1).append(1));
        becomes(1, p -> p.destinationOffset() == 4 && isMirroring(p));
    }

    @Test
    void m10_aTopicDeletedAtTheSourceFailsForGoodKeepsItsRecordsAndCanBeStopped() {
        mirrorIt();
        source.change(() -> source.topics.remove(topic.name));
        for (int partition = 0; partition < 2; partition++) {
            MirrorPartitionDescription p = becomes(partition, OnScriptedSource::failedForGood);
            assertThat(p.error()).isEqualTo(StatusCode.TOPIC_DELETED.of());
            assertThat(p.destinationOffset()).isEqualTo(3);
        }
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        write(0, "after");
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_committed"))
                .filteredOn(line -> line.startsWith("0 "))
                .hasSize(1 + 3 + 1);
    }

    @Test
    void partitionsThatTheSourceAddsAreMirroredAndThoseItLosesFail() {
        mirrorIt();
        Log lost = topic.log(1);
        source.change(() -> {
            Log added = new Log();
            added.elect(2, 7);
            added.append(4);
            topic.logs.add(added);
        });
        Eventually.succeeds(
                SOON, () -> assertThat(described(2).destinationOffset()).isEqualTo(4));
        mirrored();
        source.change(() -> topic.logs.subList(1, 3).clear());
        MirrorPartitionDescription failed = becomes(1, OnScriptedSource::failedForGood);
        assertThat(failed.error()).isEqualTo(StatusCode.PARTITIONS_REMOVED.of("source", 1, "destination", 3));
        assertThat(failed.destinationOffset()).isEqualTo(lost.end);
        source.change(() -> topic.log(0).append(1));
        becomes(0, p -> p.destinationOffset() == 4 && isMirroring(p));
    }

    @Test
    void m12_retentionThatOvertakesAPausedMirrorIsInTheLedgerToTheOffset() {
        mirrorIt();
        operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, mirror, topic.name);
        becomes(0, p -> p.state().equals("PAUSED"));
        becomes(1, p -> p.state().equals("PAUSED"));
        source.change(() -> {
            for (int i = 0; i < 10; i++) {
                topic.logs.forEach(log -> log.append(4));
            }
            // one start between two batches and one inside a batch; both above our end
            topic.log(0).start = 23;
            topic.log(1).start = 25;
            topic.logs.forEach(log -> log.batches.headMap(23L, false).clear());
        });
        operator.done(PrivateApi.RESUME_MIRROR_TOPICS, mirror, topic.name);
        Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of(topic.name));
        Eventually.succeeds(
                SOON, () -> RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), topic.name));
        Set<List<Object>> told = operator.ledger(topic.name).stream()
                .map(e -> List.<Object>of(
                        e.get("kind"), number(e, "partition"), number(e, "firstOffset"), number(e, "lastOffset")))
                .collect(Collectors.toSet());
        assertThat(told)
                .containsExactlyInAnyOrder(
                        List.of("RETENTION_GAP", 0L, 3L, 22L), List.of("RETENTION_GAP", 1L, 3L, 24L));
        assertThat(operator.ledger(topic.name))
                .as("what lay before a gap is kept, and is not its size")
                .allMatch(e -> number(e, "bytes") == -1 && e.get("salvaged") != null);
    }

    @Test
    void m12_withThePolicyHaltAGapFailsThePartitionIsInTheLedgerAndCutsNothing() {
        mirrorIt("retention.gap.policy=halt");
        operator.done(PrivateApi.PAUSE_MIRROR_TOPICS, mirror, topic.name);
        becomes(0, p -> p.state().equals("PAUSED"));
        source.change(() -> {
            topic.log(0).append(10);
            topic.log(0).start = 9;
        });
        assertThat(operator.refused(PrivateApi.RESUME_MIRROR_TOPICS, mirror, topic.name))
                .contains("retention.gap.policy is halt");
        MirrorPartitionDescription failed = becomes(0, OnScriptedSource::failedForGood);
        assertThat(failed.error())
                .isEqualTo(StatusCode.RETENTION_GAP_HALTED.of("firstOffset", 3, "lastOffset", 8, "mirror", mirror));
        assertThat(failed.destinationStartOffset()).isZero();
        assertThat(failed.destinationOffset()).isEqualTo(3);
        assertThat(operator.refused(PrivateApi.RECOVER_MIRROR_TOPICS, mirror, topic.name))
                .contains("retention.gap.policy is halt");
        becomes(0, OnScriptedSource::failedForGood);
        assertThat(operator.ledger(topic.name)).singleElement().satisfies(entry -> {
            assertThat(entry).containsEntry("kind", "RETENTION_GAP");
            assertThat(number(entry, "firstOffset")).isEqualTo(3);
            assertThat(number(entry, "lastOffset")).isEqualTo(8);
        });
    }

    @Test
    void aTopicThatIsExcludedWhileItIsMirroredIsPausedAndNotWritable() {
        mirrorIt();
        Cli.kagami(
                        "configs",
                        "--bootstrap-server",
                        kagami.bootstrap(),
                        "--alter",
                        "--entity-type",
                        "cluster-mirrors",
                        "--entity-name",
                        mirror,
                        "--add-config",
                        "topics.exclude=" + topic.name)
                .ok();
        becomes(0, p -> p.state().equals("PAUSED"));
        source.change(() -> topic.log(0).append(1));
        looks(3);
        assertThat(described(0).destinationOffset()).isEqualTo(3);
        assertThatThrownBy(() -> write(0, "too early")).hasMessageContaining("read-only");
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        write(0, "now");
    }

    @Test
    void aPromotedMirrorThatIsStartedAgainByPatternCutsNothing() {
        mirrorIt();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        write(0, "written here");
        List<String> before = Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted");
        for (String pattern : List.of("all", topic.name + ".*")) {
            assertThat(operator.tell(PrivateApi.START_MIRROR_TOPICS, mirror, pattern, "truncate-local", "from-scratch"))
                    .as(pattern)
                    .noneMatch(result -> result.topic().equals(topic.name));
        }
        List<TopicResult> named = operator.tell(PrivateApi.START_MIRROR_TOPICS, mirror, topic.name);
        assertThat(named).hasSize(1);
        assertThat(named.get(0).errorMessage())
                .contains("destination records would be truncated", "[3, 5)", "--truncate-local");
        looks(2);
        assertThat(operator.partitions(mirror, topic.name))
                .allMatch(p -> p.state().equals("STOPPED"));
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted"))
                .isEqualTo(before);
    }

    @Test
    void aNewTopicStopsDuringItsAlignmentAndThenNothingIsAppendedAnyMore() {
        source.lie((node, api, request, honest) -> api == ApiKeys.LIST_OFFSETS ? null : honest);
        createMirror(topic.name);
        Eventually.succeeds(
                SOON, () -> assertThat(operator.partitions(mirror, topic.name)).hasSize(2));
        becomes(0, p -> p.state().equals("LOG_ALIGNMENT"));
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        source.honest();
        looks(3);
        assertThat(operator.partitions(mirror, topic.name))
                .allMatch(p -> p.state().equals("STOPPED"));
        write(0, "the first and only one");
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_committed"))
                .filteredOn(line -> line.endsWith("the first and only one"))
                .hasSize(1);
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_committed"))
                .hasSize(3);
    }

    @Test
    void aStopCalledTwiceIsOneStopAndOneAfterANewStartIsAnother() {
        mirrorIt();
        String first = operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name)
                .get(0)
                .errorMessage();
        Map<String, Long> ends = Eventually.ends(kagami.bootstrap(), List.of(topic.name));
        assertThat(operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name)
                        .get(0)
                        .errorMessage())
                .startsWith("the topic was already stopped at ")
                .endsWith(": " + first);
        assertThat(Eventually.ends(kagami.bootstrap(), List.of(topic.name))).isEqualTo(ends);
        assertThat(operator.receipts(topic.name)).hasSize(1);

        // the marks of the stop are local records too
        operator.done(PrivateApi.START_MIRROR_TOPICS, mirror, topic.name, "truncate-local");
        source.change(() -> topic.logs.forEach(log -> log.append(4)));
        mirrored();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        List<Map<String, Object>> receipts = operator.receipts(topic.name);
        assertThat(receipts).hasSize(2);
        assertThat(number(receipts.get(1), "stopId")).isGreaterThan(number(receipts.get(0), "stopId"));
        assertThat(lastMirrored(receipts.get(0))).containsExactly(3L, 3L);
        assertThat(lastMirrored(receipts.get(1))).containsExactly(7L, 7L);
    }

    private static List<Long> lastMirrored(Map<String, Object> receipt) {
        return ((List<?>) receipt.get("partitions"))
                .stream()
                        .map(p -> ((Number) ((Map<?, ?>) p).get("lastMirroredOffset")).longValue())
                        .toList();
    }

    @Test
    void aPoisonedPartitionAmongAThousandFailsAlone() {
        Topic many = create(topic.name + "-many", 1_000);
        topic = many;
        source.change(() -> {
            Log poisoned = many.log(500);
            byte[] bad = poisoned.append(5);
            bad[bad.length - 1] ^= 1;
        });
        createMirror(many.name);
        Eventually.succeeds(
                SOON, () -> assertThat(operator.partitions(mirror, many.name)).hasSize(1_000));
        MirrorPartitionDescription failed =
                operator.becomes(mirror, many.name, 500, p -> p.state().equals("FAILED") && p.retryAttempt() > 1);
        assertThat(failed.error().code()).isEqualTo("CORRUPT_BATCH");
        source.change(() -> many.logs.forEach(log -> log.append(1)));
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.partitions(mirror, many.name))
                        .filteredOn(p -> p.partition() != 500)
                        .hasSize(999)
                        .allMatch(p -> isMirroring(p) && p.destinationOffset() == 4));
        assertThat(described(500).destinationOffset()).isEqualTo(3);
    }

    @Test
    void m48_aLinkThatFlapsFiftyTimesFailsNothingAndLosesNothing() {
        mirrorIt();
        int cut = 0;
        for (int flap = 0; flap < 50; flap++) {
            source.change(() -> topic.logs.forEach(log -> log.append(1)));
            cut += source.cutConnections();
            long next = System.nanoTime() + 100_000_000;
            Eventually.within(SOON).pollInterval(Duration.ofMillis(10)).until(() -> System.nanoTime() > next);
        }
        assertThat(cut).as("connections that were cut").isGreaterThan(5);
        mirrored();
        for (int partition = 0; partition < 2; partition++) {
            assertThat(described(partition).state()).isEqualTo("MIRRORING");
            assertThat(described(partition).retryAttempt()).isZero();
        }
    }

    @Test
    void m27_aTopicThatMayNotBeReadFailsAloneAndRecoversWhenItMay() {
        Topic secret = create(topic.name + "-secret", 1);
        createMirror(topic.name + ".*");
        mirrored();
        source.lie((node, api, request, honest) -> {
            if (honest instanceof FetchResponseData data) {
                data.responses().stream()
                        .filter(t -> t.topicId().equals(secret.id))
                        .forEach(t ->
                                t.partitions().forEach(p -> p.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())));
            } else if (honest instanceof OffsetForLeaderEpochResponseData data) {
                data.topics().stream()
                        .filter(t -> t.topic().equals(secret.name))
                        .forEach(t ->
                                t.partitions().forEach(p -> p.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())));
            }
            return honest;
        });
        MirrorPartitionDescription failed =
                operator.becomes(mirror, secret.name, 0, p -> p.state().equals("FAILED"));
        assertThat(failed.error()).isEqualTo(StatusCode.READ_DENIED.of("topic", secret.name));
        source.change(() -> topic.log(0).append(2));
        mirrored();
        source.honest();
        source.change(() -> secret.log(0).append(2));
        operator.becomes(mirror, secret.name, 0, p -> isMirroring(p) && p.destinationOffset() == 5);
    }

    /** Request sizes follow the measured rate, so the use of the link is asserted in simulated time, by LongLinkTest. */
    @Test
    void m16_aBacklogCrossesALongLinkWithoutRetries() {
        source.away(200);
        // With the default request timeout, so that a busy machine repeats no fetch.
        operator.create(mirror, source.bootstrap(), "topics.include=" + topic.name);
        Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of(topic.name));
        byte[] value = new byte[100_000];
        source.change(() -> {
            for (int i = 0; i < 50; i++) {
                topic.logs.forEach(log -> append(log, value));
            }
        });
        Eventually.mirrored(SOON, source.bootstrap(), kagami.bootstrap(), List.of(topic.name));
        assertThat(described(0).state()).isEqualTo("MIRRORING");
        assertThat(described(0).retryAttempt()).isZero();
    }

    @Test
    void m17_aBacklogArrivesOverALineThatNeedsLongerForAWholeAnswerThanARequestMayTake() {
        mirrorIt();
        // 1 MB/s, and a request may take 1.5 s
        source.wire((node, api, frame) -> {
            long until = System.nanoTime() + frame.length * 1000L;
            while (System.nanoTime() < until) {
                LockSupport.parkNanos(until - System.nanoTime());
            }
            return frame;
        });
        byte[] value = new byte[100_000];
        source.change(() -> {
            for (int i = 0; i < 20; i++) {
                topic.logs.forEach(log -> append(log, value));
            }
        });
        becomes(0, p -> p.destinationOffset() == 23);
        becomes(1, p -> p.destinationOffset() == 23);
        source.honest();
        mirrored();
    }

    @Test
    void m24_emptyBatchesControlBatchesTombstonesAndHolesAreCopied() {
        Log log = topic.log(0);
        source.change(() -> {
            ByteBuffer empty = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
            DefaultRecordBatch.writeEmptyHeader(
                    empty, (byte) 2, 7, (short) 1, 0, 3, 9, 3, TimestampType.CREATE_TIME, 5, false, false);
            log.put(3, empty.array(), 10);
            log.append(MemoryRecords.withEndTransactionMarker(
                    log.end, 5, 3, 7, (short) 1, new EndTransactionMarker(ControlRecordType.COMMIT, 2)));
            log.append(MemoryRecords.withRecords(
                    log.end,
                    Compression.NONE,
                    3,
                    new SimpleRecord(1, Fill.bytes("gone"), null),
                    new SimpleRecord(2, Fill.bytes("gone too"), null)));
            log.end = 40; // compaction has taken what was between
            log.append(2);
        });
        mirrorIt();
        source.change(() -> {
            log.end = 60;
            log.append(1);
        });
        mirrored();
        assertThat(described(0).destinationOffset()).isEqualTo(61);
        assertThat(operator.ledger(topic.name)).isEmpty();
    }

    @Test
    void m46_settingsOfTheSourceThatNoTopicHereCanHaveAreNamedAndTheOthersApply() {
        Map<String, String> there = Map.of(
                "max.message.bytes", "2000000",
                "segment.bytes", "many",
                "retention.ms", "-5",
                "from.a.later.kafka", "1",
                "cleanup.policy", "delete,shred");
        source.lie((node, api, request, honest) -> {
            if (honest instanceof DescribeConfigsResponseData data) {
                data.results()
                        .forEach(result -> there.forEach((key, value) -> result.configs()
                                .add(new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                                        .setName(key)
                                        .setValue(value)
                                        .setConfigSource((byte) 1))));
            }
            return honest;
        });
        mirrorIt();
        Eventually.succeeds(
                SOON, () -> assertThat(overrides(topic.name)).isEqualTo(Map.of("max.message.bytes", "2000000")));
        Eventually.succeeds(
                SOON,
                () -> assertThat(operator.describe(mirror).syncs())
                        .filteredOn(sync -> sync.name().equals("configs"))
                        .singleElement()
                        .satisfies(sync -> assertThat(sync.notes() + " " + sync.errorMessage())
                                .contains("segment.bytes", "retention.ms", "from.a.later.kafka", "cleanup.policy")));
        assertThat(described(0).state()).isEqualTo("MIRRORING");
    }

    private static Map<String, String> overrides(String topic) {
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        try (Admin admin = Fill.admin(kagami.bootstrap())) {
            return Fill.get(admin.describeConfigs(List.of(resource))
                            .values()
                            .get(resource)
                            .toCompletionStage()
                            .toCompletableFuture())
                    .entries()
                    .stream()
                    .filter(entry -> entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG)
                    .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
        }
    }

    private static MemoryRecords transactional(Log log, long producerId) {
        return MemoryRecords.withTransactionalRecords(
                (byte) 2,
                log.end,
                Compression.NONE,
                producerId,
                (short) 0,
                0,
                log.leaderEpoch,
                new SimpleRecord(1_600_000_000_000L, null, Fill.bytes("open")));
    }

    @Test
    void m41_tenThousandTransactionsThatAreOpenAtTheStopAreAbortedOneByOne() {
        int open = 10_000;
        source.change(() -> topic.logs.forEach(log -> {
            for (int i = 0; i < open; i++) {
                log.append(transactional(log, 100_000 + i));
            }
        }));
        mirrorIt();
        String line = operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name)
                .get(0)
                .errorMessage();
        assertThat(line).contains(open + " transactions aborted");
        write(0, "after");
        write(1, "after");
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_committed"))
                .hasSize(2 * (1 + 3 + 1))
                .noneMatch(read -> read.endsWith("open"));
        // markers and one reset
        assertThat(Eventually.ends(kagami.bootstrap(), List.of(topic.name)).values())
                .containsOnly(3L + open + open + 1 + 1);
        List<?> partitions = (List<?>) operator.receipts(topic.name).get(0).get("partitions");
        assertThat(partitions)
                .allSatisfy(p ->
                        assertThat((List<?>) ((Map<?, ?>) p).get("aborted")).hasSize(open));
    }

    private static short produce(String topic, MemoryRecords batch) {
        try (RawKafka kafka = new RawKafka(kagami.bootstrap())) {
            ProduceRequestData.TopicProduceDataCollection topics = new ProduceRequestData.TopicProduceDataCollection();
            topics.add(new ProduceRequestData.TopicProduceData()
                    .setName(topic)
                    .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                            .setIndex(0)
                            .setRecords(batch))));
            ProduceResponseData answer = (ProduceResponseData) kafka.send(
                    RawKafka.address(kagami.bootstrap()),
                    ApiKeys.PRODUCE,
                    (short) 9,
                    new ProduceRequestData()
                            .setAcks((short) -1)
                            .setTimeoutMs(10_000)
                            .setTopicData(topics));
            return answer.responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .get(0)
                    .errorCode();
        }
    }

    private static long newProducerId() {
        try (RawKafka kafka = new RawKafka(kagami.bootstrap())) {
            InitProducerIdResponseData answer = (InitProducerIdResponseData) kafka.send(
                    RawKafka.address(kagami.bootstrap()),
                    ApiKeys.INIT_PRODUCER_ID,
                    (short) 4,
                    new InitProducerIdRequestData().setTransactionalId(null).setTransactionTimeoutMs(1));
            assertThat(answer.errorCode()).isZero();
            return answer.producerId();
        }
    }

    private static MemoryRecords idempotent(long offset, long producerId, int epoch, int sequence, String value) {
        return MemoryRecords.withIdempotentRecords(
                (byte) 2,
                offset,
                Compression.NONE,
                producerId,
                (short) epoch,
                sequence,
                3,
                new SimpleRecord(1_600_000_000_000L, null, Fill.bytes(value)));
    }

    @Test
    void m42_aNewProducerIsNeverTakenForAMirroredOneAlsoWhenItHasTheSameId() {
        // ids follow that this broker has reserved for itself already
        long next = newProducerId() + 1;
        source.change(() -> {
            Log log = topic.log(0);
            log.append(idempotent(log.end, next, 0, 0, "mirrored"));
            log.append(idempotent(log.end, next + 1, 9, 70, "mirrored"));
            log.append(idempotent(log.end, Long.MAX_VALUE - 1, 1, 5, "mirrored"));
        });
        mirrorIt();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        assertThat(newProducerId()).isBetween(next + 2, 1L << 62);
        for (int i = 0; i < 3; i++) {
            write(0, "new");
        }
        // the very ids, epochs and sequences of the source's
        assertThat(produce(topic.name, idempotent(0, next, 0, 0, "forced"))).isZero();
        assertThat(produce(topic.name, idempotent(0, next + 1, 2, 0, "forced"))).isZero();
        assertThat(produce(topic.name, idempotent(0, Long.MAX_VALUE - 1, 1, 0, "forced")))
                .isZero();
        // sent again, it is the same one
        assertThat(produce(topic.name, idempotent(0, next, 0, 0, "forced"))).isZero();
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_committed"))
                .filteredOn(line -> line.endsWith("forced") || line.endsWith("new"))
                .hasSize(6);
    }
}
