package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.protocol.ForwardedTopic;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.status.MirrorHealth.TopicLoss;
import io.kagami.protocol.status.TopicSummary.Role;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class TopicSummaryTest {
    /** @param partitions each as {@code STATE:lag}, separated by spaces */
    private static MirrorTopicDescription topic(String name, String desired, String partitions) {
        List<MirrorPartitionDescription> all = new ArrayList<>();
        for (String each : partitions == null ? new String[0] : partitions.split(" ")) {
            String[] parts = each.split(":");
            String state = parts[0].isEmpty() ? null : parts[0];
            long lag = Long.parseLong(parts[1]);
            all.add(new MirrorPartitionDescription(
                    all.size(), state, 0, 0, 0, 0, lag, lag, lag, 0, 0, 0, null, null, null, List.of()));
        }
        return new MirrorTopicDescription(name, Uuid.ONE_UUID, desired, List.of(), all);
    }

    private static MirrorTopicDescription topic(String name, String partitions) {
        return topic(name, "MIRRORING", partitions);
    }

    private static MirrorDescription mirror(MirrorHealth health, MirrorTopicDescription... topics) {
        return new MirrorDescription(
                "m",
                (short) 0,
                null,
                "id",
                "k:9092",
                "",
                List.of(topics),
                List.of(),
                0,
                List.of(),
                null,
                health,
                List.of(),
                List.of());
    }

    private static TopicSummary summary(MirrorTopicDescription topic) {
        return TopicSummary.all(mirror(null, topic)).get(0);
    }

    @ParameterizedTest
    @CsvSource({
        "MIRRORING, MIRRORING:3 MIRRORING:4, MIRRORING, COPYING, 7, 4",
        "MIRRORING, MIRRORING:3 MIRRORING:-1, MIRRORING, LAG_UNKNOWN, -1, -1",
        "MIRRORING, STOPPED:-1 MIRRORING:3, MIRRORING, NOT_COPYING, 3, 3",
        "MIRRORING, UNKNOWN:-1 FAILED:-1 PAUSED:-1, FAILED, FAILED, -1, -1",
        "MIRRORING, , UNKNOWN, STATE_UNKNOWN, -1, -1",
        ", :-1, UNKNOWN, STATE_UNKNOWN, -1, -1",
        "STOPPED, STOPPED:-1 STOPPING:0, STOPPING, NOT_COPYING, 0, 0",
        "STOPPED, STOPPED:-1 STOPPED:5, STOPPED, STOPPED, -1, -1",
        "HANDING_OVER, PUSHING:0, HANDING_OVER, NOT_COPYING, 0, 0",
        "ENDING, PUSHING:0 FAILED:2, FAILED, FAILED, 2, 2",
        "HANDING_OVER, PUSHING:0 UNKNOWN:-1, UNKNOWN, STATE_UNKNOWN, -1, -1"
    })
    void theWorstPartitionDecides(String desired, String partitions, CopyState state, Rank rank, long lag, long lagMs) {
        TopicSummary summary = summary(topic("t", desired, partitions));

        assertThat(summary.state()).isEqualTo(state);
        assertThat(summary.rank()).isEqualTo(rank);
        assertThat(summary.records().exact()).isEqualTo(lag);
        assertThat(summary.millis().exact()).isEqualTo(lagMs);
    }

    @Test
    void topicsAreOrderedByRankLagLossAndName() {
        TopicLoss loss = new TopicLoss("g-paused-loss", new FailoverLoss(-1, false, 5, false, -1, 0));
        MirrorHealth health = new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of(), List.of(loss), null);
        MirrorTopicDescription[] topics = {
            topic("a-stopped", "STOPPED:-1"),
            topic("b-idle", "MIRRORING:0"),
            topic("c-behind", "MIRRORING:9000"),
            topic("d-lag-unknown", "MIRRORING:-1"),
            topic("e-stopping", "STOPPING:7"),
            topic("f-paused", "PAUSED:-1"),
            topic("g-paused-loss", "PAUSED:-1"),
            topic("h-unknown", "UNKNOWN:-1"),
            topic("i-failed", "MIRRORING:0 FAILED:0")
        };

        assertThat(TopicSummary.all(mirror(health, topics)))
                .extracting(topic -> topic.name().charAt(0))
                .containsExactly('i', 'h', 'g', 'f', 'e', 'd', 'c', 'b', 'a');
    }

    @Test
    void aStateOfALaterReleaseKeepsItsNameAndNeedsAttention() {
        TopicSummary summary = summary(topic("t", "ARCHIVED", "MIRRORING:0 THAWING:0 FREEZING:0 THAWING:0"));

        assertThat(summary.role()).isEqualTo(Role.MIRRORED);
        assertThat(summary.state()).isEqualTo(CopyState.OTHER);
        assertThat(summary.stateName()).isEqualTo("FREEZING");
        assertThat(summary.rank()).isEqualTo(Rank.NOT_COPYING);
        assertThat(summary.partitionsByState())
                .containsExactly(entry("FREEZING", 1), entry("THAWING", 2), entry("MIRRORING", 1));
    }

    @Test
    void everyTopicHasOneRole() {
        MirrorDescription mirror = mirror(
                        null,
                        topic("a", "MIRRORING:0"),
                        topic("b", "MIRRORING:0"),
                        topic("c", "STOPPED", "STOPPED:-1"),
                        topic("d", "STOPPED", "STOPPED:-1"))
                .withForwards(List.of(
                        new ForwardedTopic("b", "FORWARDING", 0, 0, List.of(), List.of(), List.of(), List.of())))
                .withPushes(List.of(topic("c", "PUSHING", "PUSHING:0")));

        assertThat(TopicSummary.all(mirror))
                .extracting(TopicSummary::name, TopicSummary::role)
                .containsExactly(
                        tuple("a", Role.MIRRORED),
                        tuple("b", Role.FORWARDED),
                        tuple("c", Role.PUSHED),
                        tuple("d", Role.STOPPED));
    }

    @Test
    void theLagSaturates() {
        assertThat(summary(topic("t", "MIRRORING:" + Long.MAX_VALUE + " MIRRORING:1"))
                        .records()
                        .exact())
                .isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @EnumSource
    void everyStateOfAPushIsKnown(PushState state) {
        assertThat(CopyState.named(state.name())).hasToString(state.name());
    }

    @Test
    void theStatesAreDeclaredInTheOrderOfTheirRanks() {
        assertThat(CopyState.values()).extracting(CopyState::rank).isSorted();
    }
}
