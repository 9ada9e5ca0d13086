package io.kagami.broker.metadata.core;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.Incident.Affected;
import io.kagami.broker.metadata.core.Incident.Kind;
import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.ReplicationChange.Failure;
import io.kagami.broker.metadata.core.ReplicationChange.IncidentsDated;
import io.kagami.broker.metadata.core.ReplicationChange.LeadersElected;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndReport;
import io.kagami.broker.metadata.core.ReplicationChange.LogEndsReported;
import io.kagami.broker.metadata.core.ReplicationChange.ReplicasFailed;
import io.kagami.broker.mirror.core.IncidentEntries;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link TestCluster} passes every state through a snapshot, so these tests also cover the stored form. */
class IncidentsTest {
    private static List<Incident> incidents(TestCluster cluster) {
        return cluster.state().incidents().all();
    }

    /** Broker 3 is out of sync when the others fail, and has reported a log that ends at offset 7. */
    private static TestCluster leaderless(String topic) {
        TestCluster cluster = TestCluster.of(3).withTopic(topic, 2, 1, 2, 3);
        cluster.changeIsr(1, 2);
        cluster.fence(1, 2);
        LogEndReport report = new LogEndReport(PARTITION, cluster.partition().leaderEpoch(), new LogEnd(0, 7));
        cluster.apply(new LogEndsReported(3, cluster.epoch(3), List.of(report)));
        assertThat(incidents(cluster)).isEmpty();
        return cluster;
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders", OwnTopics.MIRROR_LEDGER, OwnTopics.MIRROR_STATE})
    void anUncleanElectionIsRecordedByTheRecordThatMakesIt(String topic) {
        TestCluster cluster = leaderless(topic);

        cluster.apply(new LeadersElected(true, List.of(PARTITION)));

        Affected affected = new Affected(
                topic, PARTITION.topicId(), "", 0, 3, cluster.partition().leaderEpoch(), 7);
        assertThat(incidents(cluster)).singleElement().satisfies(incident -> {
            assertThat(incident.kind()).isEqualTo(Kind.UNCLEAN_ELECTION);
            assertThat(incident.partitions()).containsExactly(affected);
        });
    }

    @Test
    void aCleanElectionIsNotRecordedEvenIfAnUncleanOneWasAllowed() {
        TestCluster cluster = leaderless("orders");
        cluster.unfence(2);
        cluster.apply(new LeadersElected(true, List.of(PARTITION)));

        assertThat(cluster.partition().leader()).isEqualTo(2);
        assertThat(incidents(cluster)).isEmpty();
    }

    /** Broker 1 was alone in the ISR, and returns with 28 records. Broker 2 left the ISR last, and has 81. */
    @ParameterizedTest
    @CsvSource({"28, false", "29, true"})
    void aLongerLogIsALossOnlyIfTheLastInSyncReplicaLacksCommittedRecords(long highWatermark, boolean recorded) {
        TestCluster cluster = TestCluster.of(2).withTopic("orders", 1, 1, 2);
        cluster.changeIsr(1);
        cluster.restart(1, false);
        cluster.unfence(1);
        List<EpochStart> epochs = List.of(new EpochStart(0, 0));
        Map.of(1, new LogEnd(0, 28, epochs, 28, 0), 2, new LogEnd(0, 81, epochs, highWatermark, 0))
                .forEach((broker, end) -> cluster.apply(new LogEndsReported(
                        broker,
                        cluster.epoch(broker),
                        List.of(new LogEndReport(PARTITION, cluster.partition().leaderEpoch(), end)))));

        assertThat(cluster.partition().leader()).isEqualTo(2);
        assertThat(incidents(cluster))
                .extracting(Incident::kind)
                .isEqualTo(recorded ? List.of(Kind.UNCLEAN_ELECTION) : List.of());
    }

    @Test
    void theLossOfTheOnlyReplicaIsRecordedWithoutACommand() {
        TestCluster cluster = TestCluster.of(2).withTopic("orders", 1, 2);
        cluster.apply(new ReplicasFailed(2, cluster.epoch(2), Failure.LOST, List.of(PARTITION)));

        assertThat(cluster.partition().leader()).isEqualTo(2);
        assertThat(incidents(cluster)).extracting(Incident::kind).containsExactly(Kind.LOG_LOST);
    }

    @Test
    void theFirstTimeThatIsProposedCounts() {
        TestCluster cluster = leaderless("orders");
        cluster.apply(new LeadersElected(true, List.of(PARTITION)));
        IncidentsDated first = cluster.state().incidents().dating(100).orElseThrow();
        IncidentsDated second = cluster.state().incidents().dating(200).orElseThrow();

        cluster.apply(first);
        cluster.apply(second);

        assertThat(incidents(cluster)).extracting(Incident::timeMs).containsExactly(100L);
        assertThat(cluster.state().incidents().dating(300)).isEmpty();
    }

    private static List<Affected> partitions(String topic, int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> new Affected(topic, Uuid.ONE_UUID, "m", number, 1, 1, -1))
                .toList();
    }

    @Test
    void aLargeIncidentNamesTheInternalTopicsAndCountsTheRest() {
        List<Affected> all = new ArrayList<>(partitions("A", Incidents.PARTITIONS_MAX + 5));
        all.addAll(partitions(OwnTopics.MIRROR_LEDGER, 1));

        Incident incident =
                Incidents.NONE.with(Kind.UNCLEAN_ELECTION, 1, "", all).all().get(0);

        assertThat(incident.partitions()).hasSize(Incidents.PARTITIONS_MAX);
        assertThat(incident.partitions().get(0).topic()).isEqualTo(OwnTopics.MIRROR_LEDGER);
        assertThat(incident.omitted()).isEqualTo(6);
    }

    @Test
    void manyElectionsStayBoundedKeepARecoveryAndCanBeReadInPages() {
        Incidents incidents = Incidents.NONE.recovered(5, 1, "");
        for (int i = 0; i < Incidents.INCIDENTS_MAX + 10; i++) {
            incidents = incidents.with(Kind.UNCLEAN_ELECTION, 1, "", partitions("t", 20));
        }
        assertThat(incidents.all()).hasSize(Incidents.INCIDENTS_MAX);
        assertThat(incidents.all().get(0).kind()).isEqualTo(Kind.QUORUM_RECOVERED);

        List<IncidentEntries.Entry> read = new ArrayList<>();
        int pages = 0;
        for (long offset = IncidentEntries.FIRST_OFFSET; offset >= 0; pages++) {
            IncidentEntries.Page page = IncidentEntries.page(incidents, offset);
            read.addAll(page.entries());
            offset = page.nextOffset();
        }

        long summaries = Incidents.INCIDENTS_MAX - Incidents.NAMED_MAX / 20;
        assertThat(pages).isGreaterThan(1);
        assertThat(read).hasSize(Incidents.NAMED_MAX + (int) summaries);
        assertThat(IncidentEntries.counts(incidents))
                .isEqualTo(Map.of(
                        "m",
                        Map.of("UNCLEAN_ELECTION", (long) Incidents.NAMED_MAX),
                        "",
                        Map.of("UNCLEAN_ELECTION", summaries - 1, "QUORUM_RECOVERED", 1L)));
    }
}
