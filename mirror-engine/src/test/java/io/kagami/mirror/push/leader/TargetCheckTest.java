package io.kagami.mirror.push.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.LocalPushes.SourceRange;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Causes;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** This cluster's log has 20 records, and the target has confirmed the first 10. */
class TargetCheckTest {
    private static final PushProgress PROGRESS = new PushProgress(
            new PushProgress.Origin(10, 10, 0), new PushProgress.Compaction(0, 0, 0), 10, 10, 0, 0, null);

    private final MirrorFixture fixture = new MirrorFixture();
    private final Push.Target target = new Push.Target(TOPIC_ID, 7, 0, 0, new TargetConfigs(Map.of(), Set.of()));
    private final TargetCheck check = new TargetCheck(
            new PushContext(
                    fixture.mirror,
                    fixture.source,
                    new FlightBudget(1 << 20, ByteRate.UNLIMITED),
                    RangeReader.ofTarget(fixture.mirror, fixture.source)),
            PARTITION,
            target);
    private TemporaryLog log;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        log.fillTo(20);
        fixture.client.onFetch(
                offset -> StubSource.records(TemporaryLog.batch(offset, 0).build()));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private LeaderLog local(long stableOffset, long sourceStart, long sourceEnd) {
        return new LeaderLog(
                log.log().view(), 20, stableOffset, 0, stableOffset, new SourceRange(sourceStart, sourceEnd));
    }

    private static TargetLog targetLog(long start, long end, TargetLog.Producer... producers) {
        return new TargetLog(0, start, end, end, end, List.of(producers));
    }

    private static String describe(Throwable failure) {
        return switch (failure) {
            case null -> "continues";
            case Diverged diverged ->
                diverged.notice().code() + " " + diverged.divergence().offset();
            case Halt halt -> halt.notice().code();
            case Refused _ -> "retries";
            case TargetCheck.MirrorBehind _ -> "awaits the mirror";
            default -> throw new AssertionError(failure);
        };
    }

    private String compare(LeaderLog local, TargetLog onTarget) {
        fixture.pushes.put("log", any -> Optional.of(local));
        return fixture.result(
                Flow.attempt(() -> check.compare(onTarget, PROGRESS))
                        .handle((done, failure) -> describe(failure == null ? null : Causes.of(failure))),
                1_000);
    }

    @Test
    void anOpenTransactionOnTheTargetFailsThePush() {
        assertThat(compare(local(20, -1, -1), targetLog(0, 10))).isEqualTo("continues");
        assertThat(compare(local(20, -1, -1), targetLog(0, 10, new TargetLog.Producer(1, 0, 0, 0, true))))
                .isEqualTo("PUSH_FOREIGN_WRITE 10");
    }

    @Test
    void recordsThatAreNotStableHereAreNotComparedYet() {
        assertThat(compare(local(12, -1, -1), targetLog(0, 15))).isEqualTo("retries");
    }

    @Test
    void aShorterTargetFailsThePushOnlyIfItStaysSo() {
        assertThat(compare(local(20, -1, -1), targetLog(0, 8))).isEqualTo("retries");
        fixture.loop.run(PushProgress.FENCE_MS);
        assertThat(compare(local(20, -1, -1), targetLog(0, 8))).isEqualTo("PUSH_TARGET_TRUNCATED 8");
    }

    @ParameterizedTest
    @CsvSource({
        "-1, -1, awaits the mirror",
        "0, -1, awaits the mirror",
        "0, 25, awaits the mirror",
        "0, 24, PUSH_DIFFERS 20"
    })
    void aLongerTargetFailsARelayOnlyIfTheSourceLacksTheRecordsToo(long sourceStart, long sourceEnd, String expected) {
        fixture.setRole(new TopicRole.Relayed(
                MirrorFixture.MIRRORED, new TopicRole.Pushed("other", false, false, TopicRole.Stop.NONE)));
        compare(local(20, sourceStart, sourceEnd), targetLog(0, 25));
        fixture.loop.run(PushProgress.FENCE_MS);
        assertThat(compare(local(20, sourceStart, sourceEnd), targetLog(0, 25))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // This log starts at 12. Whether it drops records, its policy, the source's start, and the target's start and
        // end.
        "true,  delete,  -1, 0,  10, retries",
        "true,  delete,  0,  0,  10, PUSH_TARGET_TRUNCATED 10",
        "true,  delete,  12, 0,  10, continues",
        "true,  delete,  0,  5,  15, PUSH_HISTORY_MISSING",
        "false, delete,  -1, 5,  15, continues",
        "false, delete,  -1, 13, 15, PUSH_HISTORY_MISSING",
        "false, delete,  -1, 0,  10, continues",
        "false, compact, -1, 0,  10, PUSH_TOMBSTONES_GONE",
        "false, compact, 12, 0,  10, continues",
        "false, compact, -1, 10, 10, continues"
    })
    void aDeletionOnEitherClusterMustNotHideALoss(
            boolean dropsRecords, String policy, long sourceStart, long start, long end, String expected) {
        log.log().advanceStart(12);
        Deletions deletions =
                new Deletions(0, fixture.mirror.destinationConfigs(Map.of("cleanup.policy", policy)), dropsRecords, 0);
        Throwable obstacle = catchThrowable(() -> deletions
                .obstacle(targetLog(start, end), local(20, sourceStart, 20), PROGRESS)
                .ifPresent(halt -> {
                    throw halt;
                }));
        assertThat(describe(obstacle)).isEqualTo(expected);
    }
}
