package io.kagami.mirror.copy.fetch;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records in the metadata that a mirror has copied a transaction. From then on, it keeps a consistent cut unless its configs say otherwise. Used on the
 * mirror's loop only.
 */
final class TransactionWatch {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionWatch.class);
    private static final long RETRY_MS = 1_000;

    private final MirrorContext mirror;
    private boolean seen;

    TransactionWatch(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** @param batches whole and valid */
    void onBatches(ByteBuffer batches) {
        // Only a failover needs to know.
        if (seen
                || mirror.settings().isTransactional()
                || !mirror.policy().drain().stopsTopics()) {
            return;
        }
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchHeader.transactional(batches, at)) {
                seen = true;
                record();
                return;
            }
        }
    }

    /** It repeats by itself, because no further transaction may follow. */
    private void record() {
        if (mirror.settings().isTransactional()) {
            return;
        }
        if (!mirror.cluster().supports(Feature.FORMAT_11)) {
            mirror.executor().after(RETRY_MS, this::record);
            return;
        }
        mirror.onLoop(mirror.cluster().markTransactional(mirror.name()), done -> {}, failure -> {
            LOG.atDebug()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot record the mirror's first transaction; retrying");
            mirror.executor().after(RETRY_MS, this::record);
        });
    }
}
