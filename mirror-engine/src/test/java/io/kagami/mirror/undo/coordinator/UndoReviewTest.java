package io.kagami.mirror.undo.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Stop;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The leader never reports its logs, so the review of a topic that is not refused stays open. */
class UndoReviewTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final Predecessors predecessors = new Predecessors(fixture.mirror);
    private final UndoContext context = new UndoContext(
            fixture.mirror,
            fixture.source,
            fixture.leaders,
            null,
            null,
            null,
            null,
            null,
            null,
            predecessors,
            new TopicReplacements(fixture.mirror, 1, fixture.source, fixture.leaders, predecessors, null),
            null);
    private int looks;

    @BeforeEach
    void prepare() {
        fixture.result(predecessors.load());
        fixture.ledger.put("unacknowledged", any -> completedFuture(List.of()));
        fixture.leader.put("statuses", any -> {
            looks++;
            return new CompletableFuture<>();
        });
    }

    static Stream<Arguments> roles() {
        TopicRole stopped = MirrorFixture.stopped();
        TopicRole pushed = new TopicRole.Pushed("other", false, false, Stop.NONE);
        return Stream.of(
                arguments(TopicRole.Writable.LOCAL, StatusCode.UNDO_NO_COPY),
                arguments(mirrored("other", false), StatusCode.UNDO_NO_COPY),
                arguments(stopped, StatusCode.UNDO_OF_STOPPED),
                arguments(new TopicRole.Stopping(stopped.lastStop()), StatusCode.UNDO_OF_STOPPED),
                arguments(new TopicRole.Pushed("m", false, false, stopped.lastStop()), StatusCode.UNDO_OF_STOPPED),
                arguments(new TopicRole.Forwarded(MIRRORED, false), StatusCode.TOPIC_FORWARDED),
                arguments(new TopicRole.Forwarded(MIRRORED, true), StatusCode.TOPIC_FORWARDED),
                arguments(new TopicRole.Relayed(MIRRORED, pushed), StatusCode.TOPIC_PUSHED),
                arguments(mirrored("m", true), StatusCode.TOPIC_PAUSED));
    }

    private static TopicRole mirrored(String mirror, boolean paused) {
        return new TopicRole.Mirrored(mirror, paused, Refill.NONE, Trigger.NONE, Set.of());
    }

    /** @param unnamed the topics that only a pattern has selected */
    private UndoReview review(String... unnamed) {
        return new UndoReview(
                context,
                OperationRequest.resolved(
                        "id", MirrorOperation.Kind.UNDO, List.of("t"), List.of(unnamed), Set.of(), 0));
    }

    private List<String> refusals(UndoReview review, CompletableFuture<?> step) {
        assertThat(fixture.run(step)).isCompleted();
        assertThat(looks).isZero();
        return review.refusals().values().stream().map(Notice::code).toList();
    }

    private List<String> admit(UndoReview review) {
        return refusals(review, review.admit(List.of("t")));
    }

    @Test
    void aMirroredTopicIsLookedAt() {
        UndoReview review = review();
        assertThat(fixture.run(review.admit(List.of("t")))).isNotDone();
        assertThat(looks).isOne();
        assertThat(review.refusals()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("roles")
    void everyOtherRoleIsRefused(TopicRole role, StatusCode refusal) {
        fixture.setRole(role);
        assertThat(admit(review())).containsExactly(refusal.name());
    }

    @ParameterizedTest
    @MethodSource("roles")
    void aLaterLookRefusesItToo(TopicRole role, StatusCode refusal) {
        UndoReview review = review();
        fixture.setRole(role);
        assertThat(refusals(review, review.look(List.of("t")))).containsExactly(refusal.name());
    }

    @ParameterizedTest
    @MethodSource("roles")
    void aPatternPassesOverOnlyAStoppedTopic(TopicRole role, StatusCode refusal) {
        fixture.setRole(role);
        assertThat(admit(review("t")))
                .isEqualTo(refusal == StatusCode.UNDO_OF_STOPPED ? List.of() : List.of(refusal.name()));
    }

    @Test
    void aTopicWithoutACopyIsRefused() {
        fixture.topics.clear();
        assertThat(admit(review())).containsExactly(StatusCode.UNDO_NO_COPY.name());
    }

    @Test
    void anExcludedTopicIsRefused() {
        fixture.configure("topics.exclude", "t");
        assertThat(admit(review())).containsExactly(StatusCode.EXCLUDED_BY_RULE.name());
    }
}
