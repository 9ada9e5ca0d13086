package io.kagami.mirror.sync.offsets;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.peer.LeaderCalls.Commit;
import io.kagami.mirror.peer.LeaderCalls.CommitResult;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FencedOffset;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OffsetCommitsTest {
    private static final int PARTITIONS = 100;

    private final MirrorFixture fixture = new MirrorFixture();
    private int added;
    private int sent;
    private int applied;
    private int mostWaiting;

    private CommitResult serve(Commit commit) {
        mostWaiting = Math.max(mostWaiting, added - sent);
        sent += commit.offsets().size();
        return commit.group().equals("g0")
                ? new CommitResult(Set.of(), "refused", false)
                : new CommitResult(
                        commit.offsets().stream().map(FencedOffset::at).collect(Collectors.toSet()), null, false);
    }

    @Test
    void manyOffsetsAreCommittedInPortionsThatKeepAnEarlyFailure() {
        fixture.addTopic("t", PARTITIONS);
        fixture.leader.put(
                "commitAll",
                arguments -> completedFuture(((List<?>) arguments[0])
                        .stream().map(commit -> serve((Commit) commit)).toList()));
        int atOnce = fixture.mirror.options().offsetsAtOnce();
        int groups = atOnce / PARTITIONS + 10;
        OffsetCommits commits = new OffsetCommits(fixture.mirror, fixture.leaders);

        List<OffsetCommits.Failure> failures = fixture.run(
                        commits.run(IntStream.range(0, groups).iterator(), group -> add(commits, "g" + group)), 1_000)
                .join();

        assertThat(failures).extracting(OffsetCommits.Failure::group).containsExactly("g0");
        assertThat(sent).isEqualTo(groups * PARTITIONS);
        assertThat(applied).isEqualTo(sent - PARTITIONS);
        assertThat(mostWaiting).isBetween(atOnce, atOnce + PARTITIONS);
    }

    private void add(OffsetCommits commits, String group) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            MirrorPartition id = new MirrorPartition("m", "t", TOPIC_ID, partition);
            commits.add(
                    group,
                    new FencedOffset(id, 0, -1, 1, GroupPosition.consumer(1, -1, ""), false),
                    done -> applied += done ? 1 : 0);
            added++;
        }
    }
}
