package io.kagami.mirror.copy.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.source.SourceConfigs;
import io.kagami.mirror.status.DeletionCheck.Deletion;
import io.kagami.mirror.status.DeletionCheck.Mistake;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.Salvaged;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The log has the offsets 0 to 9, and the source has deleted those below 5. */
class DeletionReviewTest {
    private static final Deletion DELETION = new Deletion(PARTITION, 0, 5, 10);

    private final MirrorFixture fixture = new MirrorFixture();
    private final SourceConfigs configs = new SourceConfigs(fixture.mirror, fixture.source);
    private final List<String> held = new ArrayList<>();
    private final List<LedgerEntry> entries = new ArrayList<>();
    private final DeletionReview review = new DeletionReview(fixture.mirror, fixture.source, configs, held::add);
    private CompletableFuture<Optional<Salvaged>> salvage =
            completedFuture(Optional.of(new Salvaged(0, "file", "", 1)));
    private CompletableFuture<ByteBuffer> retained =
            completedFuture(TemporaryLog.batch(4, 0).build());
    private long openTransaction = -1;
    private TemporaryLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.fillTo(10);
        fixture.configure("groups.include", ".*");
        fixture.local.put("log", any -> Optional.of(log.leaderLog()));
        fixture.local.put("position", any -> Optional.of(new Position(0, 10, 10, 0, 0, 0)));
        fixture.local.put("openTransaction", any -> openTransaction);
        fixture.local.put("salvage", any -> salvage);
        fixture.groups.put("standings", any -> completedFuture(Map.of()));
        fixture.ledger.put("add", arguments -> Stages.after(() -> entries.add((LedgerEntry) arguments[0])));
        CopyBack copy = new CopyBack(
                1, new CopyBack.Original(0, 0, 10, false, 0), new CopyBack.Pushed(0, 7, 0), List.of(0), 0, 0);
        fixture.pushes.put(
                "retained",
                any -> port(
                        RetainedRecords.class,
                        Map.of("copyBack", same -> Optional.of(copy), "read", same -> retained)));
        fixture.loop.run(1_000_000);
    }

    @AfterEach
    void close() {
        log.close();
    }

    private void readConfigs() {
        assertThat(fixture.run(configs.read(List.of("t")))).isCompleted();
    }

    private boolean isMistake(Deletion deletion) {
        return fixture.result(review.findMistake(deletion), 10_000).isPresent();
    }

    @ParameterizedTest
    @CsvSource({", true", "app, true", "other, false"})
    void streamsHasPurgedARepartitionTopicUnlessOnlyOtherGroupsReadIt(String group, boolean expected) {
        fixture.addTopic("app-x-repartition", 1);
        Optional.ofNullable(group).ifPresent(id -> fixture.client.groups.put(id, 1L));
        Deletion deletion = new Deletion(new MirrorPartition("m", "app-x-repartition", TOPIC_ID, 0), 0, 5, 10);
        assertThat(fixture.result(review.isPurgedByStreams(deletion))).isEqualTo(expected);
    }

    @Test
    void aDeletionInACompactedTopicIsAMistakeUnlessItIsHandedOverOrDestructiveConfigsApply() {
        assertThat(isMistake(DELETION)).isFalse();
        fixture.client.configs.put("cleanup.policy", "compact");
        readConfigs();
        assertThat(isMistake(DELETION)).isTrue();
        assertThat(fixture.result(review.findMistakeInCopyBack(DELETION), 10_000))
                .isEmpty();
        fixture.configure("config.sync.destructive", "apply");
        assertThat(isMistake(DELETION)).isFalse();
    }

    @Test
    void theEvictedRecordsOfACompactedTopicAreReadBeforeTheirDeletionCountsAsAMistake() {
        fixture.client.configs.put("cleanup.policy", "compact");
        readConfigs();
        LogView evicted = port(
                LogView.class,
                Map.of("startOffset", any -> 5L, "localStartOffset", any -> 8L, "endOffset", any -> 10L));
        fixture.local.put("log", any -> Optional.of(new LeaderLog(evicted, 10, 10, 0)));
        assertThat(isMistake(DELETION)).isFalse();
    }

    @Test
    void aMirrorThatAppliesDestructiveConfigsReadsThemAgain() {
        readConfigs();
        fixture.client.groups.put("g", 2L);
        fixture.client.configs.put("retention.ms", "1000");
        assertThat(isMistake(DELETION)).isTrue();
        fixture.configure("config.sync.destructive", "apply");
        assertThat(isMistake(DELETION)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, 1, true",
        "TOPIC_AUTHORIZATION_FAILED, 1, false",
        "TOPIC_AUTHORIZATION_FAILED, 2, true",
        "NONE, 5, false"
    })
    void withoutTheSourcesConfigsAGroupThatAnEarlierDeletionHasPassedDoesNotCount(
            Errors configsError, long groupOffset, boolean expected) {
        fixture.client.configsError = configsError;
        readConfigs();
        fixture.client.groups.put("g", groupOffset);
        assertThat(isMistake(new Deletion(PARTITION, 2, 5, 10))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"10, 1000, true", "1000, 10, false", "-1, 10, true", "-1, 1000, false"})
    void theSourcesEndOffsetTellsWhetherItsSizeLimitExplainsTheDeletion(long reported, long listed, boolean expected) {
        fixture.client.configs.put("retention.bytes", "10000");
        readConfigs();
        fixture.client.groups.put("g", 2L);
        fixture.client.endOffsets.put(0, listed);
        assertThat(isMistake(new Deletion(PARTITION, 0, 5, reported))).isEqualTo(expected);
    }

    @Test
    void aReviewOutlastsAnOutageOfTheBucketButNoOtherFailure() {
        fixture.client.groups.put("g", 2L);
        retained = failedFuture(NotLocalException.unavailable("the bucket is down", null));
        CompletableFuture<Optional<Mistake>> found = fixture.run(review.findMistakeInCopyBack(DELETION), 20_000);
        assertThat(found).isNotDone();
        retained = completedFuture(TemporaryLog.batch(4, 0).build());
        assertThat(fixture.result(found, 5_000)).isPresent();
        retained = failedFuture(new IllegalStateException("the file is damaged"));
        assertThat(fixture.run(review.findMistakeInCopyBack(DELETION), 1_000)).isCompletedExceptionally();
    }

    private CompletableFuture<Void> reviewMistake() {
        fixture.client.groups.put("g", 2L);
        return fixture.run(review.review(DELETION), 1_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMistakeIsRecordedAlsoIfSalvageIsDisabled(boolean salvages) {
        fixture.configure("salvage", Boolean.toString(salvages));
        assertThat(reviewMistake()).isCompleted();
        assertThat(entries)
                .singleElement()
                .extracting(LedgerEntry::kind, LedgerEntry::lastOffset, entry -> entry.salvaged() != null)
                .containsExactly(LedgerEntry.Kind.UNREAD_DELETED, 4L, salvages);
        assertThat(held).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFailedSalvageHoldsTheTopicUnlessTheLeaderHasChanged(boolean leads) {
        salvage = failedFuture(new IllegalStateException("the disk is full"));
        if (!leads) {
            fixture.local.put("position", any -> Optional.empty());
        }
        assertThat(reviewMistake()).isCompletedExceptionally();
        assertThat(held).hasSize(leads ? 1 : 0);
        assertThat(entries).hasSameSizeAs(held);
    }

    @Test
    void theSalvageWaitsOnlyForATransactionWithinTheDeletedRange() {
        openTransaction = 4;
        CompletableFuture<Void> reviewed = reviewMistake();
        assertThat(reviewed).isNotDone();
        openTransaction = 5;
        assertThat(fixture.run(reviewed, 1_000)).isCompleted();
        assertThat(entries).hasSize(1);
    }

    @Test
    void aSourceWithoutASizeLimitIsNotAskedForItsEndOffset() {
        fixture.client.groups.put("g", 2L);
        List<Object> requests = new ArrayList<>();
        fixture.client.on(ListOffsetsRequestData.class, request -> {
            requests.add(request);
            return new ListOffsetsResponseData();
        });
        assertThat(isMistake(new Deletion(PARTITION, 0, 5, -1))).isTrue();
        assertThat(requests).isEmpty();
        fixture.client.configs.put("retention.bytes", "10000");
        readConfigs();
        assertThat(isMistake(new Deletion(PARTITION, 0, 5, -1))).isTrue();
        assertThat(requests).isNotEmpty();
    }
}
