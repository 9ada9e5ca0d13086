package io.kagami.broker.network.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.peer.PeerProblems.Problem;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class PeerProblemsTest {
    private static final Problem REFUSED = new Problem("refused", null);

    private final AtomicLong nanos = new AtomicLong();
    private final PeerProblems problems = new PeerProblems(nanos::get);

    @Test
    void eachFailureIsLoggedOncePerOutage() {
        assertThat(problems.failed("a:1", REFUSED)).isTrue();
        assertThat(problems.failed("a:1", new Problem("timed out", null))).isTrue();
        assertThat(problems.failed("a:1", REFUSED)).isFalse();
        assertThat(problems.all()).containsExactly("refused");
        problems.succeeded("a:1");
        assertThat(problems.of("a:1")).isEmpty();
        assertThat(problems.failed("a:1", REFUSED)).isTrue();
    }

    @Test
    void theFailureOfARemovedNodeExpires() {
        problems.failed("removed:1", REFUSED);
        nanos.set(PeerProblems.EXPIRY_NANOS - 1);
        problems.failed("down:1", new Problem("timed out", null));
        nanos.incrementAndGet();
        assertThat(problems.all()).containsExactly("timed out");
    }
}
