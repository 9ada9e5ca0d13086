package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.IrregularLogs;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Logs with holes, with a start in the middle of a batch, and with transactions keep their offsets and bytes. */
@ExtendWith(Sources.class)
@FullTier
class CompactedAndTransactionalIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void m24_gapsOfCompactionAndMovedStartsAndTransactionsComeOverAsTheyAre(SourceKafka source) {
        IrregularLogs.compacted(source.bootstrap(), "compacted");
        IrregularLogs.startInsideABatch(source, "cut");
        List<String> topics = List.of("compacted", "cut", "transactional");
        Fill.create(source.bootstrap(), "transactional", 2, Map.of());
        try (KafkaProducer<byte[], byte[]> open = IrregularLogs.transactions(source, "transactional");
                KagamiProcess kagami = KagamiProcess.start("compacted")) {
            kagami.createMirror("m", source.bootstrap());
            kagami.startTopics("m", String.join(",", topics));
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), topics);
            assertTheSame(source, kagami, topics);

            // what was open ends while the mirror follows, and the start moves once more
            open.commitTransaction();
            IrregularLogs.moveStart(source, "cut", 33);
            Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), topics);
            Eventually.succeeds(PATIENCE, () -> assertThat(IrregularLogs.start(kagami.bootstrap(), "cut"))
                    .isEqualTo(33));
            assertTheSame(source, kagami, topics);
            assertThat(Reading.all(kagami.bootstrap(), "transactional", "read_committed"))
                    .anySatisfy(line -> assertThat(line).endsWith("left open"))
                    .noneSatisfy(line -> assertThat(line).contains("aborted"));
        }
    }

    private static void assertTheSame(SourceKafka source, KagamiProcess kagami, List<String> topics) {
        for (String topic : topics) {
            RawComparer.assertIdentical(source.bootstrap(), kagami.bootstrap(), topic)
                    .forEach(p -> Announce.say(p.toString()));
            for (String isolation : List.of("read_committed", "read_uncommitted")) {
                assertThat(Reading.all(kagami.bootstrap(), topic, isolation))
                        .as("%s, %s", topic, isolation)
                        .isEqualTo(Reading.all(source.bootstrap(), topic, isolation));
            }
        }
    }
}
