package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ScrubStatus;
import io.kagami.log.DamagedRange;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.NodeScrub;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ScrubMetersTest {
    @Test
    void rangesHaveTheirOffsetsAsLabelsAndAreBounded() {
        List<Repairs.Damage> damage = IntStream.range(0, 100)
                .mapToObj(partition -> new Repairs.Damage(
                        "t",
                        Uuid.ONE_UUID,
                        partition,
                        new DamagedRange(
                                5, 9, 5, partition == 0 ? DamagedRange.State.RECORDED : DamagedRange.State.PENDING),
                        ""))
                .toList();
        ScrubStatus status = new ScrubStatus(
                NodeScrub.State.IDLE,
                1,
                1,
                true,
                2_000,
                9_000,
                NodeScrub.Progress.NONE,
                NodeScrub.Results.NONE,
                "",
                List.of(),
                damage);
        LedgerEntry loss =
                new LedgerEntry(0, "", "t", Uuid.ONE_UUID, 0, LedgerEntry.Kind.DAMAGED, 5, 8, 9, -1, "", null, null);
        Samples samples = new Samples();

        ScrubMeters.collect(status, List.of(loss, loss), samples);

        assertThat(ScrapeTest.lines(samples))
                .containsOnlyOnce(
                        "kagami_scrub_age_seconds 2.0",
                        "kagami_log_damaged_ranges 99.0",
                        "kagami_log_damaged_offsets{first_offset=\"5\",last_offset=\"8\",partition=\"1\",topic=\"t\"} 4.0",
                        "kagami_log_lost_offsets{first_offset=\"5\",last_offset=\"8\",partition=\"0\",topic=\"t\"} 4.0")
                .filteredOn(line -> line.startsWith("kagami_log_damaged_offsets"))
                .hasSize(ScrubMeters.RANGES_MAX);
    }
}
