package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.PinnedLog;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.store.ObjectStores;
import io.kagami.broker.config.ConfigFault;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.PinnedReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;

/** Reads the bucket for {@code kagami salvage}. */
public final class PinnedSalvage implements PinnedReader {
    private static final Duration PATIENCE = Duration.ofMinutes(10);

    @Override
    public void read(Path serverFile, PinnedRange range, Consumer<ByteBuffer> sink, Consumer<String> warnings)
            throws IOException {
        BucketOptions options = new BucketOptions();
        options.config = serverFile.toString();
        try (ObjectStore store =
                new RetryingStore(ObjectStores.open(new NamedBucket(options).config()), PATIENCE, warnings)) {
            new PinnedLog(store, range.pin()).forEach(range.fromOffset(), range.toOffset(), sink);
        } catch (CommandRefused e) {
            throw new IOException(serverFile + " lacks bucket.url, or another config that the bucket needs", e);
        } catch (ConfigFault e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
