package io.kagami.broker.bucket.round;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnershipTest {
    /** The cluster has claimed every tenth round from 10 on with the nonce 7, and has stored the point of round 10. */
    @ParameterizedTest
    @CsvSource({
        "10:7,          0,  ",
        "5:1 10:7 20:7, 0,  ",
        "10:8 20:7,     0,  BACKUP_FORKED",
        "10:7 15:7 20:7, 15, BACKUP_FORKED",
        "10:7 15:7 20:7, 16, BACKUP_QUORUM_RECOVERED",
        "9:7,           0,  BACKUP_EMPTIED"
    })
    void aPrefixIsGivenUpAfterAnUnclaimedPointOrTheLossOfTheLastOne(String points, long recoveryIndex, StatusCode lost)
            throws BucketException {
        MemoryStore store = new MemoryStore();
        for (String point : points.split(" ", -1)) {
            String[] parts = point.split(":", -1);
            store.put(new PointKey("p", Long.parseLong(parts[0]), 1, Long.parseLong(parts[1]), true).path(), List.of());
        }
        BucketState bucket = new BucketState(
                new BucketState.Target("file:/b", "p", 1, List.of()),
                new BucketState.Progress(20, 1, BucketState.Outcome.RUNNING, 0, List.of(), 10, 1),
                0,
                Map.of(),
                claims(),
                Optional.empty(),
                false);

        Optional<Notice> reason = Ownership.of(store, bucket, recoveryIndex).lost();
        assertThat(lost == null ? reason.isEmpty() : reason.orElseThrow().is(lost))
                .as("%s", reason)
                .isTrue();
    }

    /** So many that the earlier ones are forgotten. */
    private static List<BucketState.Claim> claims() {
        return LongStream.rangeClosed(1, 64)
                .mapToObj(i -> new BucketState.Claim(10 * i, 7))
                .toList();
    }
}
