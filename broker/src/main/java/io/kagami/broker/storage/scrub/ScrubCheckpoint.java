package io.kagami.broker.storage.scrub;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.FileReason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The file that holds the {@link ScrubState}. Any doubt about it makes a pass due. It blocks on the disk. */
public final class ScrubCheckpoint {
    public static final String NAME = "scrub-checkpoint";

    private static final Logger LOG = LoggerFactory.getLogger(ScrubCheckpoint.class);
    private static final byte VERSION = 1;
    private static final int BYTES_MAX = 1 << 20;

    /** @param nowMs the current time on the state's clock */
    record Loaded(ScrubState state, long nowMs) {}

    private final Disk disk;
    private final Path file;
    private final InstantSource wall;
    private boolean failing;

    public ScrubCheckpoint(Disk disk, Path directory, InstantSource wall) {
        this.disk = disk;
        this.file = directory.resolve(NAME);
        this.wall = wall;
    }

    /** @param empty whether the node has nothing to scrub yet, so that a missing file is no reason for a pass */
    Loaded load(boolean empty) {
        ScrubState state = new ScrubState();
        try {
            if (disk.exists(file)) {
                return decode(disk.readAll(file, BYTES_MAX));
            }
            if (empty) {
                state.startedAtMs = 0;
            }
        } catch (IOException e) {
            LOG.warn("Cannot read {}, so the scrub starts over: {}", file, FileReason.of(e));
        }
        return new Loaded(state, 0);
    }

    private Loaded decode(byte[] bytes) throws IOException {
        int length = bytes.length - Integer.BYTES;
        if (length < 1 || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes, length) || bytes[0] != VERSION) {
            throw new IOException("its checksum or version is wrong");
        }
        ByteReader in = new ByteReader(ByteBuffer.wrap(bytes, 1, length - 1));
        long downtimeMs = wall.millis() - in.int64();
        long savedAtMs = in.int64();
        ScrubState state = ScrubState.read(in);
        if (downtimeMs < 0) {
            // The clock was set back, so the downtime may have had any length.
            state.startedAtMs = ScrubState.NEVER;
        }
        return new Loaded(state, savedAtMs + Math.max(0, downtimeMs));
    }

    /** Does not access the disk. */
    ByteBuffer encode(ScrubState state, long nowMs) {
        ByteWriter out = new ByteWriter().int8(VERSION).int64(wall.millis()).int64(nowMs);
        state.write(out);
        byte[] body = out.toBytes();
        return ByteBuffer.allocate(body.length + Integer.BYTES)
                .put(body)
                .putInt(checksum(body, body.length))
                .flip();
    }

    /** A failure only makes a restart repeat work, so the scrub continues. */
    void store(ByteBuffer encoded) {
        try {
            Checkpoint.write(disk, file, encoded);
            failing = false;
        } catch (IOException e) {
            if (!failing) {
                LOG.warn("Cannot store the progress of the scrub in {}: {}", file, FileReason.of(e));
            }
            failing = true;
        }
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
