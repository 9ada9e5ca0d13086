package io.kagami.mirror.move;

import static io.kagami.mirror.move.SourceWatch.IDLE_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.move.SourceWatch.Users;
import io.kagami.protocol.use.TopicUse;
import io.kagami.protocol.use.WriteHistory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class SourceWatchTest {
    private static final TopicPartition A = new TopicPartition("a", 0);
    private static final TopicPartition B = new TopicPartition("b", 0);
    private static final List<String> ONLY_A = List.of("a");

    private final SourceWatch watch = new SourceWatch(group -> false);
    private final Map<TopicPartition, Long> ends = new HashMap<>(Map.of(A, 5L, B, 5L));
    private final Map<TopicPartition, Long> open = new HashMap<>();
    private final SortedMap<String, GroupReader.Group> groups = new TreeMap<>();

    private void read(long nowMs) {
        Map<TopicPartition, Long> stable = new HashMap<>(ends);
        stable.putAll(open);
        watch.onEnds(Set.of("a", "b"), ends, stable, nowMs, nowMs);
        watch.onGroups(new GroupReader.Listing(new TreeMap<>(groups), Set.of()), nowMs, nowMs);
        Stream.of("a", "b")
                .flatMap(topic -> watch.use(topic).stream())
                .filter(TopicUse::needsHistory)
                .forEach(use -> use.onHistory(new WriteHistory(0), nowMs));
    }

    @Test
    void anOpenTransactionHoldsBackTheOffsetsBehindIt() {
        SourceWatch watched = new SourceWatch(group -> false);
        TopicPartition open = new TopicPartition("open", 0);
        TopicPartition stable = new TopicPartition("stable", 0);

        watched.onEnds(Set.of("open", "stable"), Map.of(open, 10L, stable, 5L), Map.of(open, 4L, stable, 5L), 0, 0);

        assertThat(watched.unstable(List.of("open", "stable"))).isEqualTo(Map.of("open", 6L));
    }

    @Test
    void aWriteBetweenTheTwoRequestsIsNoOpenTransaction() {
        watch.onEnds(Set.of("a"), Map.of(A, 5L), Map.of(A, 6L), 0, 0);
        assertThat(watch.unstable(ONLY_A)).isEmpty();
        assertThat(watch.stableEnds(ONLY_A)).isEqualTo(Map.of(A, 5L));
    }

    @Test
    void oneReadingProvesNothingAndAccusesNobody() {
        read(0);
        assertThat(watch.isIdle(ONLY_A, true)).isFalse();
        assertThat(watch.users(ONLY_A, true)).isEqualTo(new Users(new TreeMap<>(), List.of()));
        read(IDLE_MS);
        assertThat(watch.isIdle(ONLY_A, true)).isTrue();
    }

    @Test
    void theGroupsOfATopicWithoutALeaderStillCountAsRunning() {
        groups.put("member", new GroupReader.Group(Map.of(A, 1L), Set.of("a"), false));
        groups.put("assigned", new GroupReader.Group(Map.of(A, 1L), Set.of(), false));
        groups.put("stopped", new GroupReader.Group(Map.of(A, 1L), Set.of(), false));
        ends.remove(A);
        read(0);
        assertThat(watch.knows(groups.keySet())).isFalse();

        groups.put("assigned", new GroupReader.Group(Map.of(A, 2L), Set.of(), false));
        read(IDLE_MS);
        assertThat(watch.knows(groups.keySet())).isTrue();
        assertThat(watch.running(groups.keySet(), true)).containsExactly("assigned", "member");
    }

    @Test
    void aFailedReadingEndsTheProofOfSilence() {
        read(0);
        read(IDLE_MS);
        ends.remove(A);
        read(IDLE_MS + 1);
        assertThat(watch.isIdle(ONLY_A, true)).isFalse();

        ends.put(A, 5L);
        read(IDLE_MS + 2);
        assertThat(watch.isIdle(ONLY_A, true)).isFalse();
        read(2 * IDLE_MS + 2);
        assertThat(watch.isIdle(ONLY_A, true)).isTrue();
    }

    @Test
    void aWriteOrACommitDelaysOnlyItsTopic() {
        read(0);
        ends.put(B, 6L);
        groups.put("g", new GroupReader.Group(Map.of(B, 1L), Set.of(), false));
        read(IDLE_MS);

        assertThat(watch.isIdle(ONLY_A, true)).isTrue();
        assertThat(watch.users(List.of("a", "b"), false).written()).containsOnlyKeys("b");
        assertThat(watch.users(List.of("a", "b"), false).groups()).containsExactly("g");
        read(2 * IDLE_MS);
        assertThat(watch.isIdle(List.of("a", "b"), true)).isTrue();
    }

    @Test
    void anOpenTransactionIsNeverIdle() {
        open.put(A, 3L);
        read(0);
        read(10 * IDLE_MS);
        assertThat(watch.isIdle(ONLY_A, false)).isFalse();
    }

    @Test
    void aSilentMemberCountsUnlessItIsIgnored() {
        groups.put("g", new GroupReader.Group(Map.of(), Set.of("a"), false));
        read(0);
        read(IDLE_MS);
        assertThat(watch.users(ONLY_A, true).groups()).containsExactly("g");
        assertThat(watch.isIdle(ONLY_A, false)).isTrue();
    }

    @Test
    void aTopicThatDoesNotRespondIsNotIdle() {
        read(0);
        ends.remove(A);
        read(IDLE_MS);
        assertThat(watch.isIdle(ONLY_A, true)).isFalse();
    }

    @Test
    void groupsDifferOnlyWithinTheLog() {
        Map<String, Map<TopicPartition, Long>> source = Map.of(
                "equal",
                Map.of(A, 3L),
                "behind",
                Map.of(A, 3L),
                "absent",
                Map.of(A, 3L),
                "expired",
                Map.of(A, 0L),
                "beyond",
                Map.of(A, 9L));
        Map<String, Map<TopicPartition, Long>> target = Map.of(
                "equal", Map.of(A, 3L), "behind", Map.of(A, 2L), "expired", Map.of(A, 2L), "beyond", Map.of(A, 5L));

        assertThat(Confirmation.differences(source, target, Map.of(A, 2L), ends))
                .containsExactly("absent", "behind");
    }
}
