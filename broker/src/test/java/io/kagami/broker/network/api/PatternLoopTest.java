package io.kagami.broker.network.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.Session;
import io.kagami.mirror.core.BoundedRegex;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PatternLoopTest {
    private final PatternLoop loop = new PatternLoop();
    private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

    @AfterEach
    void close() {
        gate.complete(true);
        loop.close();
    }

    private CompletableFuture<Boolean> submit(String user, long waitMs, Supplier<Boolean> work) {
        Session session = new Session(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), "CLIENT");
        session.authenticate(new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user));
        return loop.submit(session, waitMs, budget -> work.get()).toCompletableFuture();
    }

    private void occupy() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        submit("busy", 60_000, () -> begun.complete(null) && gate.join());
        begun.join();
    }

    @Test
    void aUserWithAFullQueueIsRefusedAndAnotherGoesFirst() {
        occupy();
        List<String> order = new ArrayList<>();
        List<CompletableFuture<Boolean>> queued = Stream.generate(() -> submit("busy", 60_000, () -> order.add("busy")))
                .limit(PatternLoop.JOBS_PER_USER_MAX)
                .toList();
        assertThat(submit("busy", 60_000, () -> true)).isCompletedExceptionally();
        submit("other", 60_000, () -> order.add("other"));
        gate.complete(true);
        queued.forEach(CompletableFuture::join);
        assertThat(order).startsWith("other").hasSize(queued.size() + 1);
    }

    @Test
    void aJobThatWaitsTooLongOrOverflowsFailsAlone() {
        occupy();
        assertThatThrownBy(submit("other", 1, () -> true)::join).hasCauseInstanceOf(ShardUnavailable.class);
        gate.complete(true);
        assertThatThrownBy(submit("other", 60_000, () -> {
                    throw new StackOverflowError();
                })::join)
                .hasCauseInstanceOf(StackOverflowError.class);
        assertThat(submit("other", 60_000, () -> true).join()).isTrue();
    }

    @Test
    void theBudgetSurvivesAPauseButEndsSlowMatches() {
        AtomicLong nanos = new AtomicLong();
        PatternLoop.Budget budget = new PatternLoop.Budget(nanos::get);
        BoundedRegex regex = BoundedRegex.compile(".*".repeat(1_000), false);
        assertThatThrownBy(() -> budget.matches(regex, "a".repeat(30_000))).isInstanceOf(BoundedRegex.Invalid.class);
        for (int seconds : List.of(3_600, 1, 1, 1, 1)) {
            nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
            assertThat(budget.matches(regex, "a")).isTrue();
        }
        nanos.incrementAndGet();
        assertThatThrownBy(() -> budget.matches(regex, "a")).isInstanceOf(BoundedRegex.Invalid.class);
    }
}
