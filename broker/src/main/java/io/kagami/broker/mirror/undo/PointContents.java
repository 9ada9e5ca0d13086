package io.kagami.broker.mirror.undo;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRecords;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.protocol.records.InflationLimit;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RecordView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.utils.Utils;

/** What one point has of some topics of a mirror. It blocks on the bucket. */
record PointContents(BucketReader reader, Point point, ClusterImage image, String mirror, List<String> topics) {
    static PointContents read(Points points, PointKey key, String mirror, List<String> topics) throws BucketException {
        Point point = points.read(key);
        return new PointContents(
                new BucketReader(points.store()), point, PointState.withoutSecrets(point), mirror, topics);
    }

    /** Why the point is not a state to return to. */
    Optional<String> obstacle() {
        for (String name : topics) {
            TopicImage topic = image.topics().get(name);
            if (topic == null || !topic.role().isMirroredBy(mirror)) {
                return Optional.of("the topic " + name + " was not mirrored");
            } else if (topic.role().refill() != TopicRole.Refill.NONE
                    || partitions(topic).stream().anyMatch(point.behind()::containsKey)) {
                return Optional.of("the copy of " + name + " was incomplete");
            }
        }
        return point.behind().containsKey(stateShard())
                ? Optional.of("the group offsets were incomplete")
                : Optional.empty();
    }

    private static List<PartitionId> partitions(TopicImage topic) {
        return IntStream.range(0, topic.partitions())
                .mapToObj(number -> new PartitionId(topic.id(), number))
                .toList();
    }

    private PartitionId stateShard() {
        return new PartitionId(image.topics().get(OwnTopics.MIRROR_STATE).id(), image.coordinatorShardNumber(mirror));
    }

    /** Fails if the index of a log is lost, or the mirror's state. */
    BackupPoints.Point load() throws IOException {
        Map<String, BackupPoints.Topic> found = new TreeMap<>();
        for (String name : topics) {
            TopicImage topic = image.topics().get(name);
            List<BackupPoints.Log> logs = new ArrayList<>();
            for (PartitionId id : partitions(topic)) {
                BucketHead head = point.head(id);
                runs(reader, id, head);
                logs.add(new BackupPoints.Log(
                        head.startOffset(),
                        head.endOffset(),
                        head.facts().compactedTo(),
                        head.facts().removedEnd()));
            }
            found.put(name, new BackupPoints.Topic(topic.id(), topic.configs(), logs));
        }
        Map<Integer, Map<String, ByteBuffer>> tables =
                Map.of(Table.CUT.code(), new TreeMap<>(), Table.COVERED.code(), new TreeMap<>());
        BucketHead state = point.head(stateShard());
        reader.read(
                stateShard(),
                state,
                state.startOffset(),
                state.endOffset(),
                (piece, batches) -> RecordBatches.of(batches).stream()
                        .filter(batch -> !batch.control())
                        .forEach(batch -> batch.forEach(InflationLimit.bytesMax(), record -> replay(record, tables))));
        return new BackupPoints.Point(
                point.key().path(),
                point.key().round(),
                point.key().timeMs(),
                found,
                tables.get(Table.CUT.code()),
                tables.get(Table.COVERED.code()));
    }

    private void replay(RecordView record, Map<Integer, Map<String, ByteBuffer>> tables) {
        if (record.key() != null
                && StoreRecords.key(Utils.toArray(record.key())) instanceof StoreKey.OfFailover row
                && row.mirror().equals(mirror)
                && tables.containsKey(row.table())) {
            tables.get(row.table())
                    .compute(
                            row.name(),
                            (name, earlier) -> record.value() == null
                                    ? null
                                    : StoreRecords.failoverRow(Utils.toArray(record.value())));
        }
    }

    /** The objects of a whole log, ascending. */
    static List<ChunkRef> runs(BucketReader reader, PartitionId id, BucketHead head) throws BucketException {
        BucketReader.Layout layout = reader.layout(id, head, head.startOffset(), head.endOffset());
        if (!layout.losses().isEmpty()) {
            throw layout.losses().get(0).cause();
        }
        return layout.runs();
    }
}
