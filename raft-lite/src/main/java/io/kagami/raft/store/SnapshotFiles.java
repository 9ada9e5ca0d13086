package io.kagami.raft.store;

import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Decoder;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import io.kagami.raft.disk.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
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

    private final Set<String> damagedAtLoad = new TreeSet<>();

    /** Null if there is none. It shares its bytes with the consensus. */
    private Snapshot newest;

    SnapshotFiles(Disk disk) {
        this.disk = disk;
    }

    /** The newest readable snapshot. */
    Optional<Snapshot> load() throws IOException {
        for (String name : disk.list()) {
            if (!owns(name)) {
                continue;
            }
            Snapshot snapshot = parse(disk.read(name), disk.describe(name));
            if (snapshot == null) {
                LOG.atWarn()
                        .addKeyValue("file", disk.describe(name))
                        .log("a snapshot is damaged and not used; an older one and the log take its place");
                damagedAtLoad.add(name);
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
        Encoder bytes = new Encoder()
                .int32(MAGIC)
                .int16(snapshot.membership() == null ? 1 : VERSION)
                .int16(0);
        bytes.int64(snapshot.index()).int64(snapshot.term());
        if (snapshot.membership() != null) {
            snapshot.membership().write(bytes);
        }
        bytes.bytes(snapshot.state());
        String name = String.format("%s%020d%s", PREFIX, snapshot.index(), SUFFIX);
        try (Disk.OutFile out = disk.create(TEMPORARY)) {
            out.write(ByteBuffer.wrap(bytes.toArrayWithChecksum()));
            out.force();
        }
        disk.rename(TEMPORARY, name);
        disk.forceDirectory();
        files.put(snapshot.index(), name);
        damagedAtLoad.remove(name);
        newest = snapshot;
        keepNewest(KEPT);
    }

    static boolean owns(String name) {
        return name.startsWith(PREFIX) && name.endsWith(SUFFIX);
    }

    List<StoredFile> files() {
        return Stream.concat(files.values().stream(), damagedAtLoad.stream())
                .map(name -> new StoredFile(name, SnapshotFiles::isIntact))
                .toList();
    }

    long newestBytes() {
        return newest == null ? 0 : newest.state().length;
    }

    /** Rewrites the newest snapshot if it is damaged. */
    void repairNewest() throws IOException {
        if (newest != null && !new StoredFile(files.get(newest.index()), SnapshotFiles::isIntact).isIntactOn(disk)) {
            save(newest);
        }
    }

    /** The newest snapshot and the log above it must be intact. */
    void deleteDamaged() throws IOException {
        for (StoredFile file : files()) {
            if ((newest == null || !file.name().equals(files.get(newest.index()))) && !file.isIntactOn(disk)) {
                disk.delete(file.name());
                files.values().remove(file.name());
                damagedAtLoad.remove(file.name());
            }
        }
    }

    void keepNewest(int count) throws IOException {
        while (files.size() > count) {
            disk.delete(files.pollFirstEntry().getValue());
        }
    }

    /** Deletes every file, readable or not. The caller flushes the directory. */
    void clear() throws IOException {
        for (String name : disk.list()) {
            if (owns(name)) {
                disk.delete(name);
            }
        }
        files.clear();
        damagedAtLoad.clear();
        newest = null;
    }

    /** Entries at and below this index are not needed even if the newest snapshot is lost; 0 while there is only one. */
    long coveredTwice() {
        return files.size() < KEPT ? 0 : files.firstKey();
    }

    private static boolean isIntact(byte[] file) {
        ByteBuffer in = ByteBuffer.wrap(file);
        return file.length >= HEADER_BYTES + 4
                && in.getInt(0) == MAGIC
                && in.getInt(file.length - 4) == Frames.crc(file, 0, file.length - 4);
    }

    private static Snapshot parse(byte[] file, String where) {
        if (!isIntact(file)) {
            return null;
        }
        short version = ByteBuffer.wrap(file).getShort(4);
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
