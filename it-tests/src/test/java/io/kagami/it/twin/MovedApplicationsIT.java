package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.MoveRun;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Kafka Connect and share groups stop on one Kafka, and start on another after {@code kagami move --topics all}. */
@FullTier
class MovedApplicationsIT {
    private static final String SALES = "sales";
    private static final TopicPartition JOBS = new TopicPartition("jobs", 0);
    private static final int ROWS = 3;

    @Test
    void connectAndShareGroupsContinueWhereTheyWere() throws IOException {
        try (Site source = new KafkaSite("applications-source", Sources.NEWEST, 1, Set.of(), Map.of());
                Site target = new KafkaSite("applications-target", Sources.NEWEST, 1, Set.of(), Map.of())) {
            Path journal = Files.createFile(TestDirs.fresh("twin-journal").resolve("journal"));
            Fill.create(source.bootstrap(), SALES, 1, Map.of());
            Fill.create(source.bootstrap(), JOBS.topic(), 1, Map.of());
            Fill.batches(source.bootstrap(), JOBS.topic(), 1, 40);
            Users.addShareGroup(source, "idle", Map.of(JOBS, 0L));
            Users.addShareGroup(source, "lagging", Map.of(JOBS, 0L));
            List<Long> idle = new ArrayList<>();
            List<Long> lagging = new ArrayList<>();
            try (ConnectWorker worker = new ConnectWorker("source", source)) {
                idle.addAll(work(source, "idle", 199));
                lagging.addAll(work(source, "lagging", 70));
                worker.create("tills", Map.of("connector.class", "Tills"));
                worker.create(
                        "journal", Map.of("connector.class", "Journal", "topics", SALES, "file", journal.toString()));
                worker.await(() -> assertThat(Files.readAllLines(journal)).hasSizeGreaterThanOrEqualTo(ROWS));
            }
            assertThat(lagging).hasSizeLessThan(idle.size());
            int rowsOnSource = Files.readAllLines(journal).size();

            MoveRun.Report report = MoveRun.fresh("twin-applications")
                    .begin(source.bootstrap(), target.bootstrap(), "all", "--finish")
                    .finished();

            assertThat(report.values("receipts", "topic"))
                    .containsAll(ConnectWorker.TOPICS)
                    .contains(SALES, JOBS.topic());
            source.stop(1);
            try (ConnectWorker worker = new ConnectWorker("target", target)) {
                Fill.batches(target.bootstrap(), JOBS.topic(), 1, 2);
                idle.addAll(work(target, "idle", 209));
                lagging.addAll(work(target, "lagging", 209));
                worker.await(
                        () -> assertThat(Files.readAllLines(journal)).hasSizeGreaterThanOrEqualTo(rowsOnSource + ROWS));
            }
            List<Long> jobs = LongStream.range(0, 210).boxed().toList();
            assertThat(idle).containsExactlyInAnyOrderElementsOf(jobs);
            assertThat(lagging).containsExactlyInAnyOrderElementsOf(jobs);
            List<String> rows = Files.readAllLines(journal);
            assertThat(rows)
                    .as("the offset and the value of each record that the sink has got")
                    .isEqualTo(LongStream.range(0, rows.size())
                            .mapToObj(offset -> offset + " shop-0:" + (offset + 1))
                            .toList());
        }
    }

    /** Returns the jobs that a new member of the group gets until it has this one. */
    private static List<Long> work(Site site, String group, long job) {
        try (ShareReader reader = new ShareReader(site, group, JOBS.topic())) {
            reader.pollUntil(() -> reader.of(JOBS).offsets().contains(job));
            return reader.of(JOBS).offsets();
        }
    }
}
