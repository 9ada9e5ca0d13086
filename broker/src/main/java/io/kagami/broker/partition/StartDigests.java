package io.kagami.broker.partition;

import io.kagami.log.LogReader;
import io.kagami.log.PartitionLog;
import io.kagami.log.StartDigest;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchWalker;
import io.kagami.mirror.core.SameRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Computes a digest of the last record that the leader of a mirror partition deletes, because the source may still replace that record. */
final class StartDigests {
    private static final Logger LOG = LoggerFactory.getLogger(StartDigests.class);

    private StartDigests() {}

    /** On the partition's loop, before the log start moves to the offset. */
    static StartDigest before(PartitionLog log, long startOffset) {
        return new StartDigest(startOffset, digest(log, startOffset - 1));
    }

    /** A damaged segment must stay deletable, so a failed read does not fail the deletion. */
    private static int digest(PartitionLog log, long offset) {
        try {
            Optional<ByteBuffer> batch = LogReader.batchAt(log.view(), offset);
            if (batch.isEmpty()) {
                return SameRecords.NO_DIGEST;
            }
            if (BatchWalker.walk(batch.get(), true).batches() == 0) {
                throw new IOException("the batch is corrupt");
            }
            return SameRecords.digest(batch.get(), offset);
        } catch (IOException | StorageFault e) {
            LOG.atWarn()
                    .addKeyValue("log", log.name())
                    .addKeyValue("offset", offset)
                    .setCause(e)
                    .log(
                            "A record is unreadable before its deletion, so the mirror cannot compare it with the source's");
            return SameRecords.NO_DIGEST;
        }
    }
}
