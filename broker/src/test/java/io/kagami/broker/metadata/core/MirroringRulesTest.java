package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.ReplicationChange.AppliedTruncation;
import io.kagami.broker.metadata.core.ReplicationChange.LogsTruncated;
import io.kagami.broker.metadata.core.ReplicationChange.MirrorsReleased;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.ReplicationChange.Release;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationPoint;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationsApplied;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import io.kagami.mirror.core.Desired;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One mirror partition on brokers 1, 2 and 3 of four. {@link TestCluster} also passes each record and state through its codec. */
class MirroringRulesTest {
    private static final Uuid TOPIC = PARTITION.topicId();
    private static final long RELEASED_AT_MS = 1_700_000_000_000L;

    private final TestCluster cluster = TestCluster.of(4);

    @BeforeEach
    void createMirrorTopic() {
        cluster.apply(new MirrorCreated("m", Map.of()));
        play("create; applied 1 2 3");
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            an election makes a point due           | fence 1                                     | read-only due
            the point spares the leader             | fence 1; point 10@3                         | read-only 1:10@3 3:10@3
            a report ends a truncation              | fence 1; point 10@3; applied 3              | read-only 1:10@3
            a fenced follower needs no point        | fence 3                                     | read-only
            missed points combine                   | fence 1; point 10@3; applied 3; fence 2; point 20@2 | read-only 1:10@2 2:20@2
            a truncation includes the leader        | truncate 5@1                                | read-only 1:5@1 2:5@1 3:5@1
            a restart replaces what is pending      | truncate 5@1; applied 1; truncate 40        | read-only 1:40 2:40 3:40
            an added replica starts empty           | reassign 1 2 4                              | read-only 4:0
            it stays empty through a truncation     | reassign 1 2 4; truncate 5@1; applied 1 2 3 | read-only 4:0
            a dropped replica has nothing pending   | truncate 5@1; applied 1 2; reassign 1 2     | read-only
            a single replica needs no point         | reassign 2                                  | read-only
            a stop alone releases nothing           | stop                                        | read-only
            a release keeps pending truncations     | truncate 5@1; applied 1 2; stop; release    | writable 3:5@1
            a writable partition needs no point     | stop; release; fence 1                      | writable
            a new start makes a point due           | stop; release; start                        | read-only due
            a re-created topic empties all replicas | stop; release; delete; create               | read-only 1:0 2:0 3:0
            """)
    void aPartitionFollowsTheEvents(String name, String events, String expected) {
        play(events);
        assertThat(summary()).as(name).isEqualTo(expected);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            a point that is not due                        | fence 3                | point 10@3
            a truncation while a point is due              | fence 1                | truncate 5@1
            a point before the leader has truncated        | truncate 5@1; fence 1  | point 10@3
            a truncation before the leader has truncated   | truncate 5@1           | truncate 2@1
            a truncation of a writable partition           | stop; release          | truncate 5@1
            a release without a stop                       | fence 3                | release
            a release while a point is due                 | stop; fence 1          | release
            """)
    void anUntimelyRecordChangesNothing(String name, String before, String untimely) {
        play(before);
        PartitionImage partition = cluster.partition();
        play(untimely);
        assertThat(cluster.partition()).as(name).isEqualTo(partition);
    }

    @Test
    void aTruncationBumpsTheLeaderEpochOnceAndKeepsTheTenure() {
        PartitionImage before = cluster.partition();
        LogsTruncated truncation = truncation(1, "5@1", true);
        cluster.apply(truncation);
        play("applied 1 2 3");
        assertThat(cluster.partition().leaderEpoch()).isEqualTo(before.leaderEpoch() + 1);
        assertThat(cluster.partition().electedEpoch()).isEqualTo(before.electedEpoch());
        assertIgnored(truncation);
    }

    @Test
    void aFollowerCannotTruncate() {
        assertIgnored(truncation(2, "5@1", true));
    }

    @Test
    void aReportDoesNotCoverALaterTruncation() {
        play("truncate 5@1");
        TruncationsApplied late = report(3);
        play("applied 1; truncate 2@1");
        assertIgnored(late);
    }

    @Test
    void aReleaseCountsOnlyForItsTenureAndItsStop() {
        play("stop");
        MirrorsReleased ofFormerLeader = release();
        play("fence 1; point 10@3");
        assertIgnored(ofFormerLeader);
        MirrorsReleased ofFormerStop = release();
        play("release; start; point 20@5; stop");
        assertThat(cluster.partition().mirroring().releasedAtMs()).isEqualTo(RELEASED_AT_MS);
        assertIgnored(ofFormerStop);
    }

    @Test
    void untilItsReleaseATopicCannotBeStartedGrownOrDeleted() {
        play("stop");
        List<ClusterRecord> changes = List.of(
                new TopicAdopted(TOPIC, "m", TOPIC, Set.of()),
                new TopicGrown(TOPIC, 1, List.of(0), false),
                new TopicDeleted(TOPIC),
                new MirrorDeleted("m"));
        assertThat(changes)
                .allMatch(change -> ClusterRules.check(cluster.state(), change).isPresent());
        play("release");
        assertThat(changes)
                .allMatch(change -> ClusterRules.check(cluster.state(), change).isEmpty());
    }

    @Test
    void recordsForAnUnknownPartitionAreSkipped() {
        PartitionId unknown = new PartitionId(TOPIC, 7);
        TruncationPoint point = new TruncationPoint(unknown, 0, Truncation.restartAt(Long.MAX_VALUE), true);
        assertIgnored(new LogsTruncated(1, cluster.epoch(1), List.of(point, point)));
        assertIgnored(new TruncationsApplied(1, cluster.epoch(1), List.of(new AppliedTruncation(unknown, 1L << 40))));
        assertIgnored(new MirrorsReleased(List.of(new Release(unknown, 3, 1L << 40, RELEASED_AT_MS))));
    }

    private void assertIgnored(ClusterRecord record) {
        PartitionImage before = cluster.partition();
        assertThat(cluster.apply(record)).isEmpty();
        assertThat(cluster.partition()).isEqualTo(before);
    }

    private void play(String events) {
        for (String event : events.split("; ", -1)) {
            String[] words = event.split(" ", -1);
            int leader = cluster.state()
                    .partition(PARTITION)
                    .map(PartitionImage::leader)
                    .orElse(PartitionImage.NO_LEADER);
            switch (words[0]) {
                case "create" ->
                    accept(new TopicCreated("t", TOPIC, List.of(0), Map.of(), "m", TOPIC, List.of(List.of(1, 2, 3))));
                case "delete" -> accept(new TopicDeleted(TOPIC));
                case "start" -> accept(new TopicAdopted(TOPIC, "m", TOPIC, Set.of()));
                case "stop" -> accept(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
                case "release" -> accept(release());
                case "fence" -> brokers(words).forEach(cluster::fence);
                case "point" -> accept(truncation(leader, words[1], false));
                case "truncate" -> accept(truncation(leader, words[1], true));
                case "applied" -> brokers(words).forEach(broker -> accept(report(broker)));
                case "reassign" ->
                    accept(new PartitionsReassigned(List.of(new Reassignment(PARTITION, brokers(words)))));
                default -> throw new IllegalArgumentException(event);
            }
        }
    }

    private static List<Integer> brokers(String[] words) {
        return Arrays.stream(words).skip(1).map(Integer::valueOf).toList();
    }

    private void accept(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
    }

    private LogsTruncated truncation(int broker, String truncation, boolean includesLeader) {
        TruncationPoint point = new TruncationPoint(
                PARTITION, cluster.partition().leaderEpoch(), TruncationTest.parse(truncation), includesLeader);
        return new LogsTruncated(broker, cluster.epoch(broker), List.of(point));
    }

    private TruncationsApplied report(int broker) {
        long index = cluster.partition().mirroring().pending().get(broker).index();
        return new TruncationsApplied(broker, cluster.epoch(broker), List.of(new AppliedTruncation(PARTITION, index)));
    }

    private MirrorsReleased release() {
        long stopId = cluster.state().topics().get("t").desiredIndex();
        return new MirrorsReleased(
                List.of(new Release(PARTITION, cluster.partition().electedEpoch(), stopId, RELEASED_AT_MS)));
    }

    private String summary() {
        Mirroring mirroring = cluster.partition().mirroring();
        List<String> words = new ArrayList<>(List.of(mirroring.readOnly() ? "read-only" : "writable"));
        if (mirroring.pointDue()) {
            words.add("due");
        }
        new TreeMap<>(mirroring.pending()).forEach((replica, pending) -> {
            Truncation truncation = pending.truncation();
            words.add(
                    replica + ":" + truncation.offset() + (truncation.restarts() ? "" : "@" + truncation.lastEpoch()));
        });
        return String.join(" ", words);
    }
}
