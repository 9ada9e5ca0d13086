package io.kagami.broker.mirror.undo;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.bucket.format.ObjectBuilder;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointTimes;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BucketPointsTest {
    private static final long START_MS = 1_700_000_000_000L;
    private static final PartitionId STATE = new PartitionId(new Uuid(2, 2), 0);

    private String unavailable;
    private long round;

    private final MemoryStore store = new MemoryStore() {
        @Override
        public ByteBuffer get(String key) throws BucketException {
            if (key.equals(unavailable)) {
                throw new BucketException(BucketException.Kind.UNAVAILABLE, key, "injected");
            }
            return super.get(key);
        }
    };

    private final Map<PartitionId, BucketHead> heads = new HashMap<>();

    @AutoClose
    private final BucketPoints points =
            new BucketPoints(fake(Cluster.class, Map.of("image", state("whole"))), Optional.of(store));

    private static ClusterState state(String flaw) {
        TestCluster cluster = TestCluster.of(1);
        List<ClusterRecord> records = new ArrayList<>(List.of(
                new BucketRecord.TargetSet(0, new BucketState.Target("file:/b", "own", 0, List.of())),
                new MirrorRecord.MirrorCreated("m", Map.of()),
                new MirrorRecord.MirrorCreated("other", Map.of()),
                new TopicRecord.TopicCreated(
                        OwnTopics.MIRROR_STATE, STATE.topicId(), List.of(0), Map.of(), null, Uuid.ZERO_UUID),
                new TopicRecord.TopicCreated(
                        flaw.equals("absent") ? "u" : "t",
                        PARTITION.topicId(),
                        List.of(0),
                        Map.of(),
                        flaw.equals("foreign") ? "other" : "m",
                        PARTITION.topicId())));
        if (flaw.equals("stopped") || flaw.equals("restoring")) {
            records.add(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        }
        records.forEach(record -> assertThat(cluster.apply(record)).isEmpty());
        if (flaw.equals("restoring")) {
            ReplicationChange.Release release = new ReplicationChange.Release(
                    PARTITION,
                    cluster.partition().electedEpoch(),
                    cluster.state().index(),
                    0);
            assertThat(cluster.apply(new ReplicationChange.MirrorsReleased(List.of(release))))
                    .isEmpty();
            assertThat(cluster.apply(new MirrorRecord.TopicAdopted(
                            PARTITION.topicId(), "m", PARTITION.topicId(), Set.of(Mark.RESTORE))))
                    .isEmpty();
        }
        return cluster.state();
    }

    private PointKey store(String prefix, long afterMs, String flaw) throws BucketException {
        PointKey key = new PointKey(prefix, ++round, START_MS + afterMs, 1, true);
        Map<PartitionId, String> behind = switch (flaw) {
            case "behind" -> Map.of(PARTITION, "");
            case "offsets behind" -> Map.of(STATE, "");
            default -> Map.of();
        };
        if (flaw.equals("lost index")) {
            ObjectRef missing = new ObjectRef(new ObjectKey(prefix, 1, 1), 0, 100);
            heads.put(
                    PARTITION,
                    new BucketHead(
                            1,
                            1,
                            0,
                            6,
                            new ChunkList(List.of(), List.of()),
                            Optional.of(missing),
                            0,
                            BucketHead.Facts.NONE));
        }
        new Point(
                        key,
                        0,
                        heads,
                        behind,
                        ByteBuffer.wrap(ClusterSnapshot.encode(state(flaw))),
                        ByteBuffer.allocate(0),
                        Map.of())
                .store(store, key.path());
        if (flaw.equals("damaged")) {
            store.objects.put(key.path(), new byte[3]);
        }
        return key;
    }

    private CompletionStage<BackupPoints.Point> find(long afterMs) {
        return points.find("m", List.of("t"), START_MS + afterMs);
    }

    @Test
    void aTimeSelectsTheLastPointOfThisClusterThatIsNotLater() throws BucketException {
        store("original", 0, "whole");
        assertThat(errorOf(find(0))).isEqualTo(Errors.INVALID_REQUEST);
        PointKey first = store("own", 10, "whole");
        PointKey second = store("own", 20, "whole");

        assertThat(errorOf(find(9))).isEqualTo(Errors.INVALID_REQUEST);
        assertThat(get(find(19)).key()).isEqualTo(first.path());
        assertThat(get(find(20)).key()).isEqualTo(second.path());
        assertThat(errorOf(find(START_MS))).as("the future").isEqualTo(Errors.INVALID_REQUEST);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"absent", "foreign", "stopped", "restoring", "behind", "offsets behind", "lost index", "damaged"
            })
    void anUnfitPointIsPassedOverForALimitedTime(String flaw) throws BucketException {
        PointKey whole = store("own", 0, "whole");
        store("own", PointTimes.FALLBACK_MS, flaw);
        store("own", PointTimes.FALLBACK_MS + 1, flaw);

        assertThat(get(find(PointTimes.FALLBACK_MS)).key()).isEqualTo(whole.path());
        assertThat(errorOf(find(PointTimes.FALLBACK_MS + 1))).isEqualTo(Errors.INVALID_REQUEST);
    }

    @Test
    void anOutageSelectsNoEarlierPoint() throws BucketException {
        store("own", 0, "whole");
        unavailable = store("own", 1, "whole").path();

        assertThat(errorOf(find(1))).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    }

    @Test
    void anUndoReleasesOnlyItsOwnPin() throws BucketException {
        PointKey own = store("own", 0, "whole");
        PointKey original = store("original", 0, "whole");
        get(points.pin("undo", own.path()));
        get(points.pin("audit", own.path()));
        get(points.pin("undo", original.path()));

        get(points.unpin("undo"));

        assertThat(new Points(store).pins())
                .extracting(Points.Pin::name, Points.Pin::point)
                .containsExactly(tuple("audit", own), tuple("undo", original));
    }

    private static void row(BatchBuilder batch, String mirror, Table table, String name, boolean present) {
        batch.append(
                0,
                StoreRecords.key(new StoreKey.OfFailover(mirror, table.code(), name)),
                present
                        ? new ByteWriter()
                                .int16((short) 0)
                                .bytes(ByteBuffer.allocate(1))
                                .toBytes()
                        : null);
    }

    @Test
    void aPointHasTheLastRowsOfItsOwnMirror() throws BucketException {
        BatchBuilder rows = new BatchBuilder(Codec.NONE).leaderEpoch(0);
        row(rows, "m", Table.CUT, "cut", true);
        row(rows, "m", Table.CUT, "deleted", true);
        row(rows, "m", Table.CUT, "deleted", false);
        row(rows, "other", Table.CUT, "foreign", true);
        row(rows, "m", Table.COVERED, "covered", true);
        row(rows, "m", Table.TAILS, "tail", true);
        ObjectBuilder object = new ObjectBuilder();
        object.add(STATE, 0, 6, rows.build(), Optional.empty());
        ObjectRef pack = object.store(store, new ObjectKey("own", 1, 1));
        heads.put(
                STATE,
                new BucketHead(
                        1, 1, 0, 6, new ChunkList(List.of(), List.of()), Optional.of(pack), 0, BucketHead.Facts.NONE));
        store("own", 0, "whole");

        BackupPoints.Point point = get(find(0));

        assertThat(point.cutRows()).containsOnlyKeys("cut");
        assertThat(point.coveredRows()).containsOnlyKeys("covered");
    }
}
