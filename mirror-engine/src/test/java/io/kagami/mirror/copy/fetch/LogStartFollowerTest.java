package io.kagami.mirror.copy.fetch;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.DeletionCheck;
import io.kagami.mirror.status.RetentionCheck;
import io.kagami.mirror.status.RetentionCheck.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log has the offsets 0 to 9, and the source has deleted those below 5. */
class LogStartFollowerTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition part = new FetchedPartition(fixture, 0);
    private final List<CompletableFuture<Verdict>> checks = new ArrayList<>();
    private final List<Long> removals = new ArrayList<>();
    private CompletableFuture<Void> review = completedFuture(null);
    private CompletableFuture<Void> disk = completedFuture(null);
    private long sourceCopyStart;
    private long heldOffset = Long.MAX_VALUE;
    private long startOffset;
    private LogStartFollower follower;

    @BeforeEach
    void start() {
        RetentionCheck guard = port(
                RetentionCheck.class,
                Map.of("keeps", any -> false, "sourceCopyStart", any -> sourceCopyStart, "check", any -> {
                    checks.add(new CompletableFuture<>());
                    return checks.get(checks.size() - 1);
                }));
        follower = new LogStartFollower(fixture.mirror, guard, port(DeletionCheck.class, "review", any -> review));
        fixture.local.put("position", any -> Optional.of(position()));
        fixture.local.put("remove", arguments -> {
            long offset = ((Removal) arguments[1]).offset();
            removals.add(offset);
            return disk.thenApply(removed -> {
                startOffset = Math.min(offset, heldOffset);
                return position();
            });
        });
        part.fetch.onSourceStart(5);
    }

    private Position position() {
        return new Position(startOffset, 10, 10, 0, 0, 0);
    }

    private void decide(Verdict verdict) {
        checks.get(checks.size() - 1).complete(verdict);
        fixture.loop.run(0);
    }

    private void follow(Verdict verdict) {
        follower.follow(part.fetch);
        decide(verdict);
    }

    @ParameterizedTest
    @CsvSource({"0, 0, false", "5, 4, false", "5, 5, true"})
    void theRecordsBelowTheStartOfTheSourcesOwnCopyAreKept(long sourceStart, long copyStart, boolean kept) {
        part.fetch.onSourceStart(sourceStart);
        sourceCopyStart = copyStart;
        assertThat(follower.keeps(part.fetch)).isEqualTo(kept);
        follower.follow(part.fetch);
        assertThat(checks).hasSize(sourceStart > copyStart ? 1 : 0);
    }

    @ParameterizedTest
    @CsvSource({"4, 5", "5, 0"})
    void theCheckCanRevealTheStartOfTheSourcesOwnCopy(long copyStart, long expected) {
        follower.follow(part.fetch);
        sourceCopyStart = copyStart;
        decide(Verdict.DELETE);
        assertThat(startOffset).isEqualTo(expected);
    }

    @Test
    void onlyAMirroringPartitionFollows() {
        part.state = new PartitionState(Phase.PAUSING, 1, null, 0, null);
        follower.follow(part.fetch);
        assertThat(checks).isEmpty();
        part.state = new PartitionState(Phase.MIRRORING, 2, null, 0, null);
        follow(Verdict.DELETE);
        assertThat(startOffset).isEqualTo(5);
    }

    @Test
    void anUnknownVerdictIsRepeatedUntilAnotherActionBegins() {
        follow(Verdict.UNKNOWN);
        assertThat(checks).hasSize(2);
        part.action++;
        decide(Verdict.UNKNOWN);
        assertThat(checks).hasSize(2);
        assertThat(removals).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 5", "1, 0"})
    void aFailedReviewKeepsTheRecordsAndIsRepeatedInTheSameAction(int laterActions, long expected) {
        review = failedFuture(new IllegalStateException("the salvage has failed"));
        follow(Verdict.DELETE);
        assertThat(removals).isEmpty();
        review = completedFuture(null);
        part.action += laterActions;
        fixture.loop.run(10_000);
        decide(Verdict.DELETE);
        assertThat(startOffset).isEqualTo(expected);
    }

    @Test
    void aFailedRemovalWaitsForTheNextFetchResponse() {
        disk = failedFuture(new IllegalStateException("the disk has failed"));
        follow(Verdict.DELETE);
        fixture.loop.run(10_000);
        assertThat(checks).hasSize(1);
        disk = completedFuture(null);
        follow(Verdict.DELETE);
        assertThat(removals).containsExactly(5L, 5L);
        assertThat(startOffset).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"0, 5", "1, 2"})
    void aRemovalThatAHoldHasLimitedIsRepeatedInTheSameAction(int laterActions, long expected) {
        heldOffset = 2;
        follow(Verdict.DELETE);
        assertThat(follower.keeps(part.fetch)).isTrue();
        heldOffset = Long.MAX_VALUE;
        part.action += laterActions;
        fixture.loop.run(1_000);
        decide(Verdict.DELETE);
        assertThat(startOffset).isEqualTo(expected);
        assertThat(follower.keeps(part.fetch)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"0, 7", "1, 5"})
    void aDeletionDuringTheRemovalIsFollowedInTheSameAction(int laterActions, long expected) {
        disk = new CompletableFuture<>();
        follow(Verdict.DELETE);
        part.fetch.onSourceStart(7);
        part.action += laterActions;
        disk.complete(null);
        fixture.loop.run(0);
        decide(Verdict.DELETE);
        assertThat(startOffset).isEqualTo(expected);
    }
}
