package io.kagami.broker.bucket.offload;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.BucketState.Outcome;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.protocol.status.Notice;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The point of round 10 has a head that offloads the offsets from 5 to 19. */
class LicencesTest {
    private static final String URL = "file:/bucket";

    private final Licences licences = new Licences(URL);

    private static BucketState state(String url, String prefix, Outcome outcome, BucketHead head, Notice... causes) {
        return new BucketState(
                new BucketState.Target(url, prefix, 0, List.of()),
                new BucketState.Progress(20, 1, outcome, 0, List.of(causes), 10, 0),
                0,
                Map.of(PARTITION, head),
                List.of(),
                Optional.empty(),
                true);
    }

    private static BucketHead head(long revision, long generation, long offloadedEnd) {
        ChunkRef chunk = new ChunkRef(new ObjectRef(new ObjectKey("p", 1, 1), 1, 1), 5, 40, 0);
        return new BucketHead(
                revision,
                generation,
                5,
                40,
                new ChunkList(List.of(), List.of(chunk)),
                Optional.empty(),
                0,
                BucketHead.Facts.NONE,
                offloadedEnd);
    }

    @ParameterizedTest
    @CsvSource({
        "file:/bucket, p,  9, 1, 30, 5, 30",
        "file:/bucket, p, 10, 1, 30, 5, 20",
        "file:/bucket, p, 21, 1, 15, 5, 15",
        "file:/bucket, p, 21, 2, 30, 5,  0",
        "file:/bucket, q, 21, 1, 30, 5,  0",
        "file:/other,  p, 21, 1, 30, 5,  0",
        "file:/bucket, p, 21, 1, 30, 4,  0"
    })
    void onlyWhatAStoredPointAndTheCurrentHeadBothHaveMayBeEvicted(
            String url,
            String prefix,
            long revision,
            long generation,
            long offloadedEnd,
            long logStart,
            long expected) {
        licences.follow(state(URL, "p", Outcome.COMPLETE, head(9, 1, 20)));

        for (Outcome outcome : List.of(Outcome.RUNNING, Outcome.FAILED)) {
            BucketState now = state(url, prefix, outcome, head(revision, generation, offloadedEnd));
            licences.follow(now);

            assertThat(licences.end(now, PARTITION, logStart)).as("%s", outcome).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"FAILED, BUCKET_UNAVAILABLE, 20", "FAILED, BUCKET_DENIED, 0", "PARTIAL, BUCKET_DENIED, 20"})
    void aFailedRoundEndsTheLicenceUnlessTheBucketIsMerelyDown(Outcome outcome, String cause, long expected) {
        BucketState now = state(URL, "p", outcome, head(9, 1, 20), new Notice(cause, Map.of()));
        licences.follow(now);

        assertThat(licences.end(now, PARTITION, 5)).isEqualTo(expected);
    }
}
