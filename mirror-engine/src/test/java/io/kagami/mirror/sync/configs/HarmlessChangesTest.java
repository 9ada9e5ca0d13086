package io.kagami.mirror.sync.configs;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.EffectiveConfigs;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.Statuses;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Both clusters have the offsets 0 to 9, in 1,000 bytes. */
class HarmlessChangesTest {
    private static final Map<String, String> SIZE_LIMIT = Map.of("retention.bytes", "1000");
    private static final Map<String, String> COMPACT = Map.of("cleanup.policy", "compact");

    private final MirrorFixture fixture = new MirrorFixture();
    private final HarmlessChanges changes = new HarmlessChanges(fixture.mirror, fixture.source, fixture.leaders);
    private Position log = new Position(0, 10, 10, 0, 0, 1_000);
    private long openTransaction = -1;
    private CompletableFuture<RemovalCount> count = completedFuture(RemovalCount.NONE);

    @BeforeEach
    void start() {
        fixture.client.startOffsets.put(0, 0L);
        fixture.client.endOffsets.put(0, 10L);
        PartitionState mirroring = new PartitionState(Phase.MIRRORING, 1, null, 0, null);
        fixture.leader.put(
                "statuses",
                any -> completedFuture(new StatusSnapshot(
                        fixture.topics.keySet().stream()
                                .collect(Collectors.toMap(
                                        topic -> topic,
                                        topic -> List.of(
                                                Statuses.of(topic, mirroring, log, -1, openTransaction, null)))),
                        List.of())));
        fixture.leader.put("countRemovals", any -> count);
    }

    private CompletableFuture<List<String>> find(Map<String, String> wanted) {
        Map<String, EffectiveConfigs> held = new TreeMap<>();
        fixture.topics.keySet().forEach(topic -> held.put(topic, EffectiveConfigs.of(wanted, wanted.keySet())));
        return changes.find(held);
    }

    private boolean isHarmless(Map<String, String> wanted) {
        return fixture.result(find(wanted)).contains("t");
    }

    @Test
    void aSizeLimitIsHarmlessIfTheLogFitsIt() {
        assertThat(isHarmless(SIZE_LIMIT)).isTrue();
        assertThat(isHarmless(Map.of("retention.bytes", "999"))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 10, true", "-1, 10, false", "0, -1, false", "0, 11, false", "1, 10, false"})
    void theLogMustBeKnownToHaveTheSourcesRangeOfOffsets(long sourceStart, long sourceEnd, boolean expected) {
        fixture.client.startOffsets.put(0, sourceStart);
        fixture.client.endOffsets.put(0, sourceEnd);
        assertThat(isHarmless(SIZE_LIMIT)).isEqualTo(expected);
    }

    @Test
    void aTopicWithItsOwnRetentionMayKeepWhatTheSourceHasDeleted() {
        fixture.client.startOffsets.put(0, 1L);
        fixture.overrides.put("retention.ms", "-1");
        assertThat(isHarmless(SIZE_LIMIT)).isFalse();
        fixture.configure("topic.properties.exclude", "retention.ms");
        assertThat(isHarmless(SIZE_LIMIT)).isTrue();
    }

    @Test
    void aChangeStaysHeldWhileTheTopicLacksPartitionsOrIsCopiedAgain() {
        fixture.setRole(new TopicRole.Mirrored("m", false, Refill.RECOPY, Trigger.NONE, Set.of()));
        assertThat(isHarmless(SIZE_LIMIT)).isFalse();
        fixture.setRole(MIRRORED);
        assertThat(isHarmless(SIZE_LIMIT)).isTrue();
        fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
        fixture.refreshMetadata();
        assertThat(isHarmless(SIZE_LIMIT)).isFalse();
    }

    @Test
    void aChangeOfTheTopicDuringTheReviewKeepsItHeld() {
        CompletableFuture<List<String>> beforeCommand = find(SIZE_LIMIT);
        fixture.setRole(MIRRORED);
        assertThat(fixture.result(beforeCommand)).isEmpty();
        assertThat(isHarmless(SIZE_LIMIT)).isTrue();
        CompletableFuture<List<String>> beforeGrowth = find(SIZE_LIMIT);
        fixture.addTopic("t", 2);
        assertThat(fixture.result(beforeGrowth)).isEmpty();
    }

    @Test
    void aTopicThatHoldsCompactionIsCountedForAnyChange() {
        count = completedFuture(new RemovalCount(1, true));
        assertThat(isHarmless(SIZE_LIMIT)).isTrue();
        fixture.overrides.put(RetentionRules.COMPACTION_HELD, "true");
        assertThat(isHarmless(SIZE_LIMIT)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"-1, 67108864, true", "0, 1000, false", "-1, 67108865, false"})
    void compactionStaysHeldIfItsRemovalsCannotBeCounted(long open, long bytes, boolean expected) {
        openTransaction = open;
        log = new Position(0, 10, 10, 0, 0, bytes);
        assertThat(isHarmless(COMPACT)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1999, 2", "2000, 1"})
    void aSlowCountLeavesTheOtherTopicsForTheNextRound(long countMs, int expected) {
        fixture.addTopic("u", 1);
        count = new CompletableFuture<>();
        CompletableFuture<List<String>> found = fixture.run(find(COMPACT), countMs);
        count.complete(RemovalCount.NONE);
        assertThat(fixture.result(found)).hasSize(expected);
    }
}
