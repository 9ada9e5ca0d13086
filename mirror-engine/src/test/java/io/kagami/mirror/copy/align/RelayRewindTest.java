package io.kagami.mirror.copy.align;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.ports.LocalPushes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The target has confirmed the offsets below 5. */
class RelayRewindTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<PushProgress> stored = new ArrayList<>();

    private Errors truncateTo(long offset, Push.Stage stage, boolean accepted) {
        Push push = new Push("out", 1, 1, stage, false, null, List.of(PushProgress.NEW.at(5, 5)));
        fixture.pushes.put("find", any -> Optional.of(new LocalPushes.PushedTopic("t", TOPIC_ID, push)));
        fixture.pushes.put("store", arguments -> completedFuture(accepted && stored.add((PushProgress) arguments[3])));
        return fixture.error(RelayRewind.before(fixture.mirror, PARTITION, offset));
    }

    @ParameterizedTest
    @CsvSource({"4, PUSHING, true", "4, CLOSED, true", "4, OFF, false"})
    void aPushForgetsWhatIsTruncatedAndFailsIfItRuns(long offset, Push.Stage stage, boolean fails) {
        assertThat(truncateTo(offset, stage, true)).isEqualTo(Errors.NONE);
        assertThat(stored)
                .extracting(
                        PushProgress::verifiedOffset,
                        PushProgress::confirmedOffset,
                        PushProgress::generation,
                        each -> each.failure() != null)
                .containsExactly(tuple(4L, 4L, 1, fails));
    }

    @ParameterizedTest
    @CsvSource({"5, PUSHING, NONE", "4, HANDED_OVER, NONE", "4, PUSHING, NOT_LEADER_OR_FOLLOWER"})
    void theTruncationWaitsOnlyForAPushThatHasSentItsRecords(long offset, Push.Stage stage, Errors expected) {
        assertThat(truncateTo(offset, stage, false)).isEqualTo(expected);
    }
}
