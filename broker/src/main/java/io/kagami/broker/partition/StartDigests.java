package io.kagami.broker.partition;

import io.kagami.log.LogName;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.log.NotLocalException;
import io.kagami.log.StaleViewException;
import io.kagami.log.StartDigest;
import io.kagami.log.StorageFault;
import io.kagami.log.core.BatchWalker;
import io.kagami.mirror.core.SameRecords;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Computes a digest of the last record that the leader of a mirror partition deletes, because the source may still replace that record. */
final class StartDigests {
    private static final Logger LOG = LoggerFactory.getLogger(StartDigests.class);

    private StartDigests() {}

    /** On the partition's loop, before the log start moves to the offset. No deletion waits for the bucket, so an evicted record's digest follows it. */
    static void keep(LocalPartition partition, LogView before, long startOffset, Consumer<StartDigest> store) {
        int digest = SameRecords.NO_DIGEST;
        try {
            digest = digest(partition.logName(), before, startOffset - 1);
        } catch (NotLocalException download) {
            BackupSource.Term term = partition.role().term();
            download.ended()
                    .thenRun(() -> partition.queueUpkeep(log -> {
                        if (log.view().startOffset() == startOffset
                                && partition.role().term().equals(term)) {
                            keep(partition, before, startOffset, store);
                            partition.role().announceChange();
                        }
                    }));
        }
        store.accept(new StartDigest(startOffset, digest));
    }

    /** A damaged segment must stay deletable, so a failed read does not fail the deletion. */
    private static int digest(LogName log, LogView view, long offset) {
        try {
            Optional<ByteBuffer> batch = LogReader.batchAt(view, offset);
            if (batch.isEmpty()) {
                return SameRecords.NO_DIGEST;
            }
            if (BatchWalker.walk(batch.get(), true).batches() == 0) {
                throw new IOException("the batch is corrupt");
            }
            return SameRecords.digest(batch.get(), offset);
        } catch (IOException | StorageFault | StaleViewException | NotLocalException e) {
            if (e instanceof NotLocalException miss && miss.isDownloading()) {
                throw miss;
            }
            LOG.atWarn()
                    .addKeyValue("log", log)
                    .addKeyValue("offset", offset)
                    .setCause(e)
                    .log(
                            "A record is unreadable before its deletion, so the mirror cannot compare it with the source's");
            return SameRecords.NO_DIGEST;
        }
    }
}
