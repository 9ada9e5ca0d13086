package io.kagami.mirror.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.loop.ManualLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class RunnerTest {
    private static final long PAUSE_MS = 1_000;
    private static final String END = "end";

    private record Call(String state, BooleanSupplier current, CompletableFuture<String> result) {}

    private final ManualLoop loop = new ManualLoop();
    private final List<Call> calls = new ArrayList<>();
    private final Deque<String> interruptions = new ArrayDeque<>();
    private boolean cancelled;

    private final CompletableFuture<String> result =
            new Runner<>(loop, () -> cancelled, new Scripted(), "first").start();

    private final class Scripted implements Steps<String> {
        @Override
        public boolean isFinal(String state) {
            return state.equals(END);
        }

        @Override
        public long pauseMs(String state) {
            return state.equals("first") ? 0 : PAUSE_MS;
        }

        @Override
        public CompletionStage<String> run(String state, BooleanSupplier current) {
            calls.add(new Call(state, current, new CompletableFuture<>()));
            return last().result();
        }

        @Override
        public Optional<String> onFailure(String state, Throwable failure) {
            return failure instanceof IllegalStateException ? Optional.empty() : Optional.of("retry");
        }

        @Override
        public Optional<String> interrupt(String state) {
            return Optional.ofNullable(interruptions.poll());
        }
    }

    private Call last() {
        return calls.get(calls.size() - 1);
    }

    @Test
    void aFailedStepIsRepeatedAfterItsPauseAndNoTimerOutlastsTheRun() {
        loop.run(0);
        last().result().completeExceptionally(new RuntimeException("passing"));
        loop.run(PAUSE_MS - 1);
        assertThat(calls).hasSize(1);
        loop.run(1);
        assertThat(last().state()).isEqualTo("retry");
        last().result().complete(END);
        assertThat(result).isCompletedWithValue(END);
        loop.run(Runner.TICK_MS);
        assertThat(loop.isIdle()).isTrue();
    }

    @Test
    void anUnexpectedFailureEndsTheRun() {
        loop.run(0);
        last().result().completeExceptionally(new IllegalStateException("a broken invariant"));
        assertThat(result).isCompletedExceptionally();
    }

    @Test
    void theResultOfAnInterruptedStepIsDropped() {
        loop.run(0);
        Call hanging = last();
        interruptions.add("revert");
        loop.run(Runner.TICK_MS + PAUSE_MS);
        assertThat(hanging.current().getAsBoolean()).isFalse();
        hanging.result().complete(END);
        assertThat(result).isNotDone();
        assertThat(calls).extracting(Call::state).containsExactly("first", "revert");
    }

    @Test
    void noStepBeginsAfterACancellation() {
        loop.run(0);
        last().result().complete("second");
        cancelled = true;
        loop.run(10 * PAUSE_MS);
        assertThat(calls).hasSize(1);
        assertThat(result).isCancelled();
    }
}
