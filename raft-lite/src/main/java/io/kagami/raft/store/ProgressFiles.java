package io.kagami.raft.store;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Progress;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Progress} of the other members on disk. {@code peers.raft} is replaced atomically and survives a power failure.
 * {@code peers-recent.raft} is overwritten without an fsync, and is ignored if a crash has damaged it.
 *
 * <pre>
 * file := magic "KRPE" | int16 version | list of (member | int64 term | int8 voted | int64 index | int64 index term)
 *                 | int32 CRC-32C
 * </pre>
 */
final class ProgressFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ProgressFiles.class);
    static final String FLUSHED = "peers.raft";
    private static final String RECENT = "peers-recent.raft";
    private static final int MAGIC = 0x4B525045;
    private static final int VERSION = 1;

    private final Disk disk;
    private final SmallFiles files;

    ProgressFiles(Disk disk, SmallFiles files) {
        this.files = files;
        this.disk = disk;
    }

    /** The contents of both files, so a node may appear twice. */
    List<Progress> read() throws IOException {
        List<Progress> all = new ArrayList<>();
        List<String> present = disk.list();
        for (String name : List.of(FLUSHED, RECENT)) {
            if (!present.contains(name)) {
                continue;
            }
            try {
                Decoder in = files.read(name);
                Decoder.require(in.int32() == MAGIC && in.int16() == VERSION, "unknown format");
                all.addAll(in.list(Progress::read));
            } catch (Decoder.Malformed e) {
                LOG.info("Ignoring {}, which is incomplete: {}", disk.describe(name), e.getMessage());
            }
        }
        return all;
    }

    void write(List<Progress> peers, boolean flush) throws IOException {
        Encoder content = new Encoder().int32(MAGIC).int16(VERSION).list(peers, Progress::write);
        if (flush) {
            files.replace(FLUSHED, content);
        } else {
            files.overwrite(RECENT, content);
        }
    }
}
