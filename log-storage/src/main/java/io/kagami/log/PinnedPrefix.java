package io.kagami.log;

import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerSnapshot;
import io.kagami.log.disk.DiskAction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The first batches of a salvage, which stay in the log's other copy.
 *
 * @param header takes their place in the file
 * @param pin makes that copy keep them; it runs when the file is complete, but has no name yet
 */
public record PinnedPrefix(LogPrefix batches, ByteBuffer header, DiskAction pin) {
    /** The producers whose transactions continue after the batches. */
    List<Long> openProducers() throws IOException {
        try {
            return ProducerSnapshot.read(batches.producers().slice(), Long.MAX_VALUE).table().openEntries().stream()
                    .map(ProducerEntry::producerId)
                    .toList();
        } catch (ProducerSnapshot.Unreadable e) {
            throw new IOException(e);
        }
    }
}
