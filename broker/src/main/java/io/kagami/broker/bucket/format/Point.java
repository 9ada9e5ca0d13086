package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.metadata.core.PartitionId;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * A cluster at one time: its metadata, and one copy of each log.
 *
 * @param floor no later point adds an object of a lower round
 * @param behind the partitions whose heads are older than the point, each with the name of its status code
 * @param metadata a snapshot without secrets
 * @param secrets sealed with the key file; may be empty
 * @param settings what a recovery must know of the coordinator's server file: its topic defaults by topic config key, and from format
 *     version 11 the settings of its authorizer
 */
public record Point(
        PointKey key,
        long floor,
        Map<PartitionId, BucketHead> heads,
        Map<PartitionId, String> behind,
        ByteBuffer metadata,
        ByteBuffer secrets,
        Map<String, String> settings) {
    public BucketHead head(PartitionId partition) {
        return heads.getOrDefault(partition, BucketHead.NONE);
    }

    /** @param path that of its key, or of a pin */
    public void store(ObjectStore store, String path) throws BucketException {
        store.put(path, List.of(Envelope.wrap(path, this::compress)));
    }

    public static Point load(ObjectStore store, String path) throws BucketException {
        return Envelope.unwrap(path, store.get(path), Point::decompress);
    }

    private void compress(ByteWriter out) {
        ByteWriter plain = new ByteWriter();
        write(plain);
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (OutputStream deflater = new DeflaterOutputStream(compressed)) {
            deflater.write(plain.toBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        out.bytes(ByteBuffer.wrap(compressed.toByteArray()));
    }

    private static Point decompress(ByteReader in) {
        try (InputStream inflater =
                new InflaterInputStream(new ByteArrayInputStream(in.bytes().array()))) {
            return read(new ByteReader(ByteBuffer.wrap(inflater.readAllBytes())));
        } catch (IOException e) {
            throw new IllegalArgumentException("the point cannot be decompressed", e);
        }
    }

    private void write(ByteWriter out) {
        out.string(key.path()).int64(floor);
        writeTable(out, heads, head -> head.write(out));
        writeTable(out, behind, out::string);
        out.bytes(metadata).bytes(secrets).strings(settings);
    }

    private static Point read(ByteReader in) {
        return new Point(
                PointKey.parse(in.string())
                        .orElseThrow(() -> new IllegalArgumentException("the point's key is invalid")),
                in.int64(),
                readTable(in, BucketHead::read),
                readTable(in, ByteReader::string),
                in.bytes(),
                in.bytes(),
                in.strings());
    }

    private static <T> void writeTable(ByteWriter out, Map<PartitionId, T> table, Consumer<T> writeValue) {
        out.list(new TreeMap<>(table).entrySet(), row -> {
            out.uuid(row.getKey().topicId()).int32(row.getKey().partition());
            writeValue.accept(row.getValue());
        });
    }

    private static <T> Map<PartitionId, T> readTable(ByteReader in, Function<ByteReader, T> readValue) {
        Map<PartitionId, T> table = new LinkedHashMap<>();
        for (int left = in.int32(); left > 0; left--) {
            table.put(new PartitionId(in.uuid(), in.int32()), readValue.apply(in));
        }
        return table;
    }
}
