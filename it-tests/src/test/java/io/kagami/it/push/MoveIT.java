package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(Sources.class)
class MoveIT {
    @Test
    void topicsGroupsAndConfigsMoveBetweenTwoKafkas(SourceKafka source) {
        String from = source.bootstrap();
        Fill.create(
                from,
                "move-all",
                2,
                Map.of("retention.ms", "-1", "max.message.bytes", "3000000", "min.insync.replicas", "1"));
        Fill.everyKindOfBatch(from, "move-all", 2, Seed.random("move"));
        MoveRun.commit(from, "move-readers", "move-all", 7);
        Map<String, Long> ends = Eventually.ends(from, List.of("move-all"));
        try (SourceKafka target = SourceKafka.start("move-target", SourceKafka.Spec.of(Sources.NEWEST))) {
            MoveRun move = MoveRun.fresh("small");

            MoveRun.Report report =
                    move.begin(from, target.bootstrap(), "move-all", "--finish").finished();

            assertThat(report.values("receipts", "topic")).containsExactly("move-all");
            assertThat(move.dir().resolve("receipt.json")).isNotEmptyFile();
            MoveRun.assertMoved(from, target.bootstrap(), "move-all");
            assertThat(MoveRun.committed(target.bootstrap(), "move-readers"))
                    .isEqualTo(MoveRun.committed(from, "move-readers"))
                    .hasSize(1);
            assertThat(MoveRun.config(target.bootstrap(), "move-all", "max.message.bytes"))
                    .isEqualTo("3000000");
            assertThat(Eventually.ends(from, List.of("move-all"))).isEqualTo(ends);
        }
    }
}
