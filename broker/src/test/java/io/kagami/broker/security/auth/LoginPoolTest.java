package io.kagami.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.CloseConnection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class LoginPoolTest {
    @AutoClose("release")
    private final Semaphore provider = new Semaphore(0);

    private static LoginPool pool(long timeoutMs) {
        return new LoginPool("test", 1, timeoutMs, LoginPoolTest.class.getClassLoader());
    }

    private boolean hang() {
        provider.acquireUninterruptibly();
        return true;
    }

    @Test
    void theNewestStepRunsFirstAndADroppedOneFreesItsBytes() throws Exception {
        List<String> ran = new CopyOnWriteArrayList<>();
        try (LoginPool pool = pool(600_000)) {
            assertThat(pool.submit(0, this::hang)).isPresent();
            Future<?> oldest = pool.submit(0, () -> ran.add("oldest")).orElseThrow();
            Future<?> dropped = pool.submit(10 << 20, () -> ran.add("dropped")).orElseThrow();
            assertThat(pool.submit(10 << 20, () -> ran.add("refused"))).isEmpty();
            dropped.cancel(false);
            assertThat(pool.submit(10 << 20, () -> ran.add("newest"))).isPresent();
            provider.release();
            oldest.get(1, TimeUnit.MINUTES);
            assertThat(ran).containsExactly("newest", "oldest");
        }
    }

    @Test
    void aHungStepFailsAndGivesUpItsPlace() throws Exception {
        CountDownLatch next = new CountDownLatch(1);
        try (LoginPool pool = pool(10)) {
            Future<?> hung = pool.submit(0, this::hang).orElseThrow();
            assertThat(pool.submit(0, () -> {
                        next.countDown();
                        return true;
                    }))
                    .isPresent();
            assertThat(next.await(1, TimeUnit.MINUTES)).isTrue();
            assertThatThrownBy(hung::get).hasCauseInstanceOf(CloseConnection.class);
        }
    }
}
