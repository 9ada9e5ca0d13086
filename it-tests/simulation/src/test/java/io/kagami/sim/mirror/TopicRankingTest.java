package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.monitoring.status.PageAccess;
import io.kagami.cli.view.MirrorProgress;
import io.kagami.cli.view.MirrorSummary;
import io.kagami.cli.view.Screen;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.status.CopyState;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The CLI, the status page and the check agree on which topics are the worst. */
class TopicRankingTest {
    private static final Pattern TOPIC = Pattern.compile("\\bt\\d\\b");

    private static List<String> topicsIn(List<String> lines) {
        return TOPIC.matcher(String.join("\n", lines))
                .results()
                .map(MatchResult::group)
                .distinct()
                .toList();
    }

    @Test
    @Tag("full")
    void everyViewListsTheTopicsInTheSameOrder() {
        simulate(world -> {
            for (String topic : List.of("t0", "t1", "t2", "t3", "t4")) {
                world.source.produce(world.source.create(topic, 1).partitions.get(0), 3);
            }
            world.startMirror();
            world.awaitEqual();
            ok(world.operator.stop("t0"));
            ok(world.operator.pause("t2"));
            ok(world.operator.pause("t3"));
            world.source.produce(world.source.log("t3", 0), 20);
            world.source.create("t4", 1);
            world.awaitPhase("t4", Phase.FAILED);
            world.await("the loss of the paused topic", () -> world.operator.describe().health().losses().stream()
                    .anyMatch(each -> each.topic().equals("t3") && each.loss().records() > 0));

            MirrorDescription described = world.operator.describe();
            PrintWriter discarded = new PrintWriter(Writer.nullWriter());
            MirrorProgress progress = new MirrorProgress(false);
            progress.onDescribed(List.of(described), 0);
            List<String> notReady = world.operator.check("all").findings().stream()
                    .map(MirrorFinding::notice)
                    .filter(notice -> notice.is(StatusCode.PARTITION_STATE))
                    .map(notice -> notice.values().get(Notice.SUBJECTS))
                    .toList();

            List<String> worstFirst = List.of("t4", "t3", "t2", "t1", "t0");
            assertThat(topicsIn(new MirrorSummary(described).lines(Screen.plain(discarded, discarded), 24)))
                    .isEqualTo(worstFirst);
            assertThat(topicsIn(progress.panel().subList(1, 6))).isEqualTo(worstFirst);
            assertThat(PageAccess.topics(described)).isEqualTo(worstFirst);
            assertThat(topicsIn(notReady)).isEqualTo(worstFirst.subList(0, 3));
        });
    }

    @ParameterizedTest
    @EnumSource
    void theViewsKnowEveryPhase(Phase phase) {
        assertThat(CopyState.named(phase.name())).hasToString(phase.name());
    }
}
