package io.kagami.broker.partition.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadLeaseTest {
    private static final long SECOND = 1_000_000_000;
    private static final int EPOCH = 4;
    private static final int WAIT_MS = 500;

    private final ReadLease lease = new ReadLease();
    private final ReadLease.Renewal session = new ReadLease.Renewal();

    private void grant(long nanos) {
        lease.confirm(EPOCH, 10, 10);
        session.renew(nanos, WAIT_MS);
        lease.join(session);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -100 * SECOND, Long.MAX_VALUE - SECOND})
    void itEndsThreeSecondsAfterTheLastAnsweredFetch(long sent) {
        grant(sent);

        assertThat(lease.isHeld(EPOCH, sent + 3 * SECOND - 1)).isTrue();
        assertThat(lease.isHeld(EPOCH, sent + 3 * SECOND)).isFalse();
    }

    @Test
    void anotherLeaderEpochNeedsItsOwnConfirmation() {
        grant(0);

        assertThat(lease.offer(EPOCH, 0)).isEqualTo(10);
        assertThat(lease.offer(EPOCH + 1, 0)).isEqualTo(ReadLease.UNCONFIRMED);
        assertThat(lease.isHeld(EPOCH + 1, 0)).isFalse();
    }

    @Test
    void onlyTheSessionThatHasThePartitionRenewsIt() {
        grant(0);
        lease.leave(new ReadLease.Renewal());
        session.renew(SECOND, WAIT_MS);
        lease.leave(session);
        session.renew(2 * SECOND, WAIT_MS);

        assertThat(lease.isHeld(EPOCH, 4 * SECOND - 1)).isTrue();
        assertThat(lease.isHeld(EPOCH, 4 * SECOND)).isFalse();
    }

    @Test
    void aRenewalDoesNotUndoARevocation() {
        grant(0);
        lease.revoke();
        session.renew(0, WAIT_MS);

        assertThat(lease.isHeld(EPOCH, 0)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(longs = {9, 11})
    void aFollowerWithAnotherHighWatermarkOffersNothing(long own) {
        grant(0);
        lease.confirm(EPOCH, 10, own);

        assertThat(lease.offer(EPOCH, 0)).isEqualTo(ReadLease.NO_OFFER);
        assertThat(lease.isHeld(EPOCH, 0)).isFalse();
    }

    @Test
    void aFailedReadSuspendsItForThirtySeconds() {
        lease.suspend(0);
        grant(29 * SECOND);

        assertThat(lease.isHeld(EPOCH, 29 * SECOND)).isFalse();
        assertThat(lease.isHeld(EPOCH, 30 * SECOND)).isTrue();
    }
}
