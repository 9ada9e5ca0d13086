package io.kagami.mirror.push.leader;

import io.kagami.mirror.core.push.KeyHash;
import io.kagami.mirror.core.push.KeySurvey;
import io.kagami.mirror.core.push.KeySurvey.NewKey;
import io.kagami.mirror.core.push.KeySurvey.OldKey;
import io.kagami.mirror.core.push.KeySurvey.OldKeys;
import io.kagami.mirror.peer.PushCalls.NewKeyStep;
import io.kagami.mirror.peer.PushCalls.OldKeyStep;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.utils.Utils;

/** Reads the keys of one range of a log for a {@link KeySurvey}. Its methods block, and run on a reader thread. */
final class KeyScans {
    private static final int READ_BYTES = 1 << 20;
    private static final int READS_PER_STEP = 32;

    private interface Visitor {
        void accept(byte[] key, long digest, long timeMs);
    }

    private KeyScans() {}

    /**
     * Reports one key more than a survey takes.
     *
     * @param partitions of the old topic
     */
    static NewKeyStep ofNew(LogComparer.Committed read, long fromOffset, int partitions) {
        Map<Long, NewKey> keys = new LinkedHashMap<>();
        visit(read.batches(), fromOffset, read.nextOffset(), (key, digest, timeMs) -> {
            NewKey first = keys.get(digest);
            if (first != null) {
                keys.put(digest, new NewKey(digest, first.firstMs(), timeMs, first.hashed()));
            } else if (keys.size() <= KeySurvey.KEYS_MAX) {
                Map<KeyHash, Integer> hashed = new EnumMap<>(KeyHash.class);
                EnumSet.allOf(KeyHash.class)
                        .forEach(hash -> hashed.put(hash, KeyHashing.partitionOf(hash, key, partitions)));
                keys.put(digest, new NewKey(digest, timeMs, timeMs, hashed));
            }
        });
        return new NewKeyStep(read.nextOffset(), List.copyOf(keys.values()));
    }

    static OldKeyStep ofOld(LeaderLog log, long fromOffset, int partition, int partitions, Set<Long> wanted) {
        Set<KeyHash> explaining = EnumSet.allOf(KeyHash.class);
        Map<Long, OldKey> newest = new LinkedHashMap<>();
        Map<Long, Long> found = new TreeMap<>();
        Visitor visitor = (key, digest, timeMs) -> {
            if (wanted.contains(digest)) {
                found.put(digest, timeMs);
            }
            // librdkafka spreads the records of an empty key at random.
            if (key.length > 0) {
                OldKey known = newest.remove(digest);
                Set<KeyHash> hashes = known != null ? known.hashes() : hashesOf(key, partition, partitions);
                explaining.retainAll(hashes);
                newest.put(digest, new OldKey(digest, timeMs, hashes));
                if (newest.size() > KeySurvey.NEWEST_KEYS) {
                    newest.remove(newest.keySet().iterator().next());
                }
            }
        };
        long next = Math.max(fromOffset, log.view().startOffset());
        for (int reads = 0; reads < READS_PER_STEP && next < log.lastStableOffset(); reads++) {
            Batches read = Batches.await(log, next, READ_BYTES);
            visit(
                    read.all().stream()
                            .filter(Batches.Batch::visible)
                            .map(Batches.Batch::view)
                            .toList(),
                    next,
                    read.nextOffset(),
                    visitor);
            next = read.nextOffset();
        }
        return new OldKeyStep(
                next, next >= log.lastStableOffset(), new OldKeys(explaining, new ArrayList<>(newest.values()), found));
    }

    private static Set<KeyHash> hashesOf(byte[] key, int partition, int partitions) {
        Set<KeyHash> hashes = EnumSet.allOf(KeyHash.class);
        hashes.removeIf(hash -> KeyHashing.partitionOf(hash, key, partitions) != partition);
        return hashes;
    }

    private static void visit(List<BatchView> batches, long from, long to, Visitor visitor) {
        try (Decompression decompression = new Decompression()) {
            for (BatchView batch : batches) {
                LazyRecords records = new LazyRecords(decompression, batch);
                while (records.next() && records.offset() < to) {
                    ByteBuffer key =
                            records.offset() < from ? null : records.record().key();
                    if (key != null) {
                        visitor.accept(
                                Utils.toArray(key),
                                KeyDigest.hash(key),
                                records.record().timestamp());
                    }
                }
            }
        }
    }
}
