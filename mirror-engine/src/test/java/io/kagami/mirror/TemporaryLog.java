package io.kagami.mirror;

import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;

/** A real log of the partition t-0. */
public final class TemporaryLog implements AutoCloseable {
    private static final LogOptions OPTIONS = new LogOptions(16 << 20, Long.MAX_VALUE, 4096, 1 << 16);

    private final LogDirectory directory;
    private final PartitionLog log;

    public TemporaryLog(Path root) {
        directory = FileLogDirectory.open(root, name -> OPTIONS, InstantSource.system());
        log = directory.create(new LogName("t", 0), new UUID(1, 2), OPTIONS);
    }

    /** A batch with one record, whose key is its offset. */
    public static BatchBuilder batch(long offset, int value) {
        return new BatchBuilder(Codec.NONE)
                .baseOffset(offset)
                .leaderEpoch(0)
                .append(1, Long.toString(offset).getBytes(StandardCharsets.UTF_8), new byte[] {(byte) value});
    }

    public PartitionLog log() {
        return log;
    }

    /** Appends batches with the value 0 until the log ends at the offset. */
    public void fillTo(long endOffset) {
        while (log.view().endOffset() < endOffset) {
            log.appendMirrored(batch(log.view().endOffset(), 0).build());
        }
    }

    public LeaderLog leaderLog() {
        return new LeaderLog(log.view(), log.view().endOffset(), log.view().endOffset(), 0);
    }

    @Override
    public void close() {
        directory.close();
    }
}
