package io.kagami.log;

import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerSnapshot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * What a log needs in order to continue after batches that it does not have.
 *
 * @param producers a producer snapshot at the end of the range
 */
public record LogPrefix(EvictedRange range, ByteBuffer producers) {
    /** The producers whose transactions continue after the range. */
    public List<Long> openProducers() throws IOException {
        try {
            return ProducerSnapshot.read(producers.slice(), Long.MAX_VALUE).table().openEntries().stream()
                    .map(ProducerEntry::producerId)
                    .toList();
        } catch (ProducerSnapshot.Unreadable e) {
            throw new IOException(e);
        }
    }
}
