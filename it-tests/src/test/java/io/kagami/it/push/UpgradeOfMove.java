package io.kagami.it.push;

import static io.kagami.it.push.MoveRun.assertMoved;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.GroupMember;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** The previous release finishes one topic of a move, and is killed while it copies another. This build continues in its directory. */
class UpgradeOfMove {
    private static final List<String> TOPICS = List.of("finished", "copying");

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));

    @Test
    void thisBuildFinishesTheMove() throws Exception {
        try (SourceKafka source = SourceKafka.start("upgrade-move-source", SourceKafka.Spec.of(Sources.NEWEST));
                SourceKafka target = SourceKafka.start("upgrade-move-target", SourceKafka.Spec.of(Sources.NEWEST))) {
            String from = source.bootstrap();
            String to = target.bootstrap();
            for (String topic : TOPICS) {
                Fill.create(from, topic, 2, Map.of("retention.ms", "900000000"));
                Fill.everyKindOfBatch(from, topic, 2, Seed.random(topic));
                MoveRun.commit(from, topic, topic, 3);
            }
            MoveRun move = MoveRun.fresh("upgrade");
            MoveRun old = new MoveRun(move.dir(), previous);
            old.begin(from, to, "all").caughtUp();
            old.run("--finish", "--topics", "finished").finished();
            try (GroupMember member = new GroupMember(
                    from,
                    "copying",
                    "classic",
                    (consumer, listener) -> consumer.subscribe(List.of("copying"), listener))) {
                Eventually.within(Duration.ofMinutes(1))
                        .until(() -> !member.assigned().isEmpty());
                Fill.batches(from, "copying", 2, 5);
                Process waiting = old.spawn("--finish");
                try {
                    Eventually.within(Duration.ofMinutes(2))
                            .until(() -> Eventually.ends(to, TOPICS).equals(Eventually.ends(from, TOPICS)));
                } finally {
                    waiting.destroyForcibly().waitFor();
                }
            }
            Fill.one(from, "finished", "copying");

            assertThat(move.run("--finish").finished().values("receipts", "topic"))
                    .containsExactlyInAnyOrderElementsOf(TOPICS);

            assertMoved(from, to, "finished", "copying");
            for (String topic : TOPICS) {
                assertThat(MoveRun.committed(to, topic)
                                .get(new TopicPartition(topic, 0))
                                .offset())
                        .isEqualTo(MoveRun.committed(from, topic)
                                .get(new TopicPartition(topic, 0))
                                .offset());
                assertThat(MoveRun.config(to, topic, "retention.ms")).isEqualTo("900000000");
            }

            Fill.one(to, "finished", "copying");
            move.run("--roll-back", "--topics", "all").finished();
            assertMoved(to, from, "finished", "copying");
        }
    }
}
