package io.kagami.broker.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.network.ConnectionLimits.Limits;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ConnectionLimitsTest {
    private static final InetAddress A = address(1);
    private static final InetAddress B = address(2);
    private static final InetAddress C = address(3);

    private static InetAddress address(int last) {
        try {
            return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) last});
        } catch (UnknownHostException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void eachAddressHasTheUsualLimitOrItsOwnAndAllTogetherHaveOne() {
        ConnectionLimits limits = new ConnectionLimits(new Limits(4, 1, Map.of(B, 3)));
        assertThat(limits.enter(A)).isEmpty();
        assertThat(limits.enter(A)).hasValueSatisfying(why -> assertThat(why).contains("max.connections.per.ip"));
        for (int i = 0; i < 3; i++) {
            assertThat(limits.enter(B)).isEmpty();
        }
        assertThat(limits.enter(C)).hasValueSatisfying(why -> assertThat(why).contains("max.connections allows"));
        limits.leave(B);
        assertThat(limits.enter(C)).isEmpty();
    }

    @Test
    void aChangedLimitHoldsForTheNextConnection() {
        ConnectionLimits limits = new ConnectionLimits(new Limits(9, 2, Map.of()));
        assertThat(limits.enter(A)).isEmpty();
        assertThat(limits.enter(A)).isEmpty();
        limits.set(new Limits(9, 1, Map.of()));
        limits.leave(A);
        assertThat(limits.enter(A)).as("one is still open").isPresent();
        limits.leave(A);
        assertThat(limits.enter(A)).isEmpty();
    }
}
