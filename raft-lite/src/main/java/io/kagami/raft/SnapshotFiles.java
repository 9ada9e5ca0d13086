package io.kagami.raft;

import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files {@code snapshot-INDEX.raft}: written aside, forced, renamed, directory forced. The newest two are kept, so that a damaged
 * one is no loss: the log above the older one is kept too.
 *
 * <pre>
 * magic "KRSN" | int16 version 2 | int16 0 | int64 index | int64 term | membership | int32 length | bytes | int32 CRC-32C of all before
 * </pre>
 *
 * Version 1 has no membership.
 */
final class SnapshotFiles {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);
    private static final String PREFIX = "snapshot-";
    private static final String SUFFIX = ".raft";
    private static final String TEMPORARY = "snapshot.tmp";
    private static final int MAGIC = 0x4B52534E;
    private static final short VERSION = 2;
    private static final int HEADER_BYTES = 28;
    private static final int KEPT = 2;

    private final Disk disk;
    /** Readable ones, by index. */
    private final TreeMap<Long, String> files = new TreeMap<>();

    SnapshotFiles(Disk disk) {
        this.disk = disk;
    }

    /** The newest readable snapshot. */
    Optional<Snapshot> load() throws IOException {
        Snapshot newest = null;
        for (String name : disk.list()) {
            if (!name.startsWith(PREFIX) || !name.endsWith(SUFFIX)) {
                continue;
            }
            Snapshot snapshot = parse(disk.read(name), disk.describe(name));
            if (snapshot == null) {
                LOG.atWarn()
                        .addKeyValue("file", disk.describe(name))
                        .log("a snapshot is damaged and not used; an older one and the log take its place");
                continue;
            }
            files.put(snapshot.index(), name);
            if (newest == null || snapshot.index() > newest.index()) {
                newest = snapshot;
            }
        }
        return Optional.ofNullable(newest);
    }

    /** Durable on return. */
    void save(Snapshot snapshot) throws IOException {
        Encoder bytes = new Encoder().int32(MAGIC).int16(VERSION).int16(0);
        bytes.int64(snapshot.index()).int64(snapshot.term());
        snapshot.membership().write(bytes);
        bytes.bytes(snapshot.state());
        String name = String.format("%s%020d%s", PREFIX, snapshot.index(), SUFFIX);
        try (Disk.OutFile out = disk.create(TEMPORARY)) {
            out.write(ByteBuffer.wrap(bytes.toArrayWithChecksum()));
            out.force();
        }
        disk.rename(TEMPORARY, name);
        disk.forceDirectory();
        files.put(snapshot.index(), name);
        keepNewest(KEPT);
    }

    void keepNewest(int count) throws IOException {
        while (files.size() > count) {
            disk.delete(files.pollFirstEntry().getValue());
        }
    }

    /** Deletes every file, readable or not. The caller flushes the directory. */
    void clear() throws IOException {
        for (String name : disk.list()) {
            if (name.startsWith(PREFIX) && name.endsWith(SUFFIX)) {
                disk.delete(name);
            }
        }
        files.clear();
    }

    /** Entries at and below this index are not needed even if the newest snapshot is lost; 0 while there is only one. */
    long coveredTwice() {
        return files.size() < KEPT ? 0 : files.firstKey();
    }

    private static Snapshot parse(byte[] file, String where) {
        if (file.length < HEADER_BYTES + 4) {
            return null;
        }
        ByteBuffer in = ByteBuffer.wrap(file);
        if (in.getInt(0) != MAGIC || in.getInt(file.length - 4) != Frames.crc(file, 0, file.length - 4)) {
            return null;
        }
        short version = in.getShort(4);
        if (version != 1 && version != VERSION) {
            throw new StoreFault(where + " has format version " + version + ", this program reads " + VERSION
                    + ". It was written by a newer program: start that one.");
        }
        try {
            Decoder body = new Decoder(file, 8, file.length - 4);
            Snapshot snapshot = new Snapshot(
                    body.natural(), body.natural(), version == 1 ? null : Membership.read(body), body.bytes());
            body.end();
            return snapshot;
        } catch (Decoder.Malformed e) {
            throw new StoreFault(where + " has a valid checksum but cannot be read: " + e.getMessage(), e);
        }
    }
}
