package io.kagami.cli.salvage;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.records.PinnedReader;
import io.kagami.protocol.records.RecordBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ServiceLoader;
import java.util.function.Consumer;

/**
 * Reads all batches of a salvage file, including those that it has left in the bucket.
 *
 * @param serverFile null without {@link #OPTION}
 */
record SalvageReader(Path serverFile, Screen screen) {
    static final String OPTION = "--server-config";
    static final String OPTION_HELP =
            "Properties file with the bucket.* keys, for a file whose records are pinned in the bucket.";

    /** See {@link SalvagedBatches#read}. */
    void read(Path file, Consumer<BatchView> consumer) {
        SalvagedBatches.read(file, range -> download(file, range, consumer), consumer);
    }

    private void download(Path file, PinnedRange range, Consumer<BatchView> consumer) {
        String where = "Offsets " + range.fromOffset() + " to " + (range.toOffset() - 1) + " of " + file
                + " are in the bucket";
        if (serverFile == null) {
            throw new Refused(where + ". Add " + OPTION + " with the broker's properties file.");
        }
        try {
            ServiceLoader.load(PinnedReader.class)
                    .findFirst()
                    .orElseThrow(() -> new IOException("this installation lacks the broker's jar"))
                    .read(
                            serverFile,
                            range,
                            batches -> RecordBatches.of(batches).forEach(consumer),
                            screen::printError);
        } catch (IOException e) {
            throw new Refused(where + ", and cannot be read: " + e.getMessage(), e);
        }
    }
}
