package io.kagami.broker.bucket.store;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;

/** A bucket without faults. Tests may change its objects. */
public class MemoryStore implements ObjectStore {
    public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

    @Override
    public void put(String key, List<ByteBuffer> parts) throws BucketException {
        ByteBuffer all = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(part -> all.put(part.duplicate()));
        byte[] bytes = new byte[all.capacity()];
        all.get(0, bytes);
        objects.put(key, bytes);
    }

    @Override
    public ByteBuffer get(String key) throws BucketException {
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            throw new BucketException(BucketException.Kind.MISSING, key, "no such object");
        }
        return ByteBuffer.wrap(bytes).asReadOnlyBuffer();
    }

    @Override
    public void read(String key, long position, ByteBuffer target) throws BucketException {
        ByteBuffer bytes = get(key);
        if (position + target.remaining() > bytes.limit()) {
            throw new BucketException(BucketException.Kind.DAMAGED, key, "it is too short");
        }
        target.put(bytes.slice((int) position, target.remaining()));
    }

    @Override
    public void list(String directory, String afterKey, Predicate<Entry> visitor) throws BucketException {
        for (Map.Entry<String, byte[]> object : objects.tailMap(afterKey, false).entrySet()) {
            if (object.getKey().startsWith(directory)
                    && !visitor.test(new Entry(object.getKey(), object.getValue().length, 0))) {
                return;
            }
        }
    }

    @Override
    public List<String> directories() throws BucketException {
        return objects.keySet().stream()
                .filter(key -> key.contains("/"))
                .map(key -> key.substring(0, key.indexOf('/')))
                .distinct()
                .toList();
    }

    @Override
    public void delete(List<String> keys) throws BucketException {
        keys.forEach(objects::remove);
    }

    @Override
    public void close() {}
}
