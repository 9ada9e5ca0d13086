package io.kagami.log.repair;

import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.HeaderDigest;
import io.kagami.log.core.Placeholders;
import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.SpaceFloor;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Writes the replacements of adjacent segments beside them. The file {@link #COMMITTED} is the commit point: before it exists a crash leaves the
 * old segments, and afterwards {@link #recover} installs all the new ones. Not thread-safe.
 */
public final class Staging implements Closeable {
    public static final String COMMITTED = "repair-committed";

    private static final String STAGED = FileNames.LOG + ".repaired";
    private static final int BUFFER_BYTES = 256 << 10;

    private final Disk disk;
    private final Path directory;
    private final List<Long> baseOffsets = new ArrayList<>();
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private HeaderDigest.Builder digest = new HeaderDigest.Builder();
    private DiskFile file;
    private long written;
    private long endOffset;
    private int lastEpoch = -1;
    private boolean committed;

    /** Removes what an earlier attempt could not, because a commit would install that too. */
    public Staging(Disk disk, Path directory) throws IOException {
        this.disk = disk;
        this.directory = directory;
        for (Path leftover : disk.list(directory)) {
            if (FileNames.baseOffset(leftover, STAGED).isPresent()) {
                disk.delete(leftover);
            }
        }
    }

    /** Ends the current file and begins the next. */
    public void begin(long baseOffset) throws IOException {
        finish();
        baseOffsets.add(baseOffset);
        file = disk.open(FileNames.of(directory, baseOffset, STAGED));
        digest = new HeaderDigest.Builder();
        written = 0;
        endOffset = baseOffset;
    }

    /** @param batch one whole batch from position 0 */
    public void add(ByteBuffer batch) throws IOException {
        long size = written + buffer.position();
        if (size > 0 && (size + batch.limit() > Integer.MAX_VALUE || isBeyondIndex(batch))) {
            begin(endOffset);
        }
        if (isBeyondIndex(batch)) {
            begin(BatchHeader.baseOffset(batch, 0));
        }
        digest.add(batch, 0, written + buffer.position());
        endOffset = BatchHeader.lastOffset(batch, 0) + 1;
        lastEpoch = BatchHeader.leaderEpoch(batch, 0);
        if (batch.limit() > buffer.remaining()) {
            drain();
        }
        if (batch.limit() > buffer.remaining()) {
            write(batch.duplicate());
        } else {
            buffer.put(batch.duplicate());
        }
    }

    private boolean isBeyondIndex(ByteBuffer batch) {
        return BatchHeader.lastOffset(batch, 0) - baseOffsets.get(baseOffsets.size() - 1) > Integer.MAX_VALUE;
    }

    /** A segment must end where the next one begins, or recovery would take the gap for damage. */
    public void padTo(long offset, int leaderEpoch) throws IOException {
        if (endOffset < offset) {
            add(Placeholders.padding(offset - 1, Math.max(lastEpoch, leaderEpoch)));
        }
    }

    private void drain() throws IOException {
        if (buffer.position() > 0) {
            write(buffer.flip());
            buffer.clear();
        }
    }

    private void write(ByteBuffer bytes) throws IOException {
        int size = bytes.remaining();
        DiskSpace space = disk.space(directory.getParent());
        if (!space.admits(SpaceFloor.Writer.NEEDED_FOLLOWER, size)) {
            throw new IOException(space.usage().toString());
        }
        file.write(bytes, written);
        written += size;
    }

    /** Flushes the current file. */
    public void finish() throws IOException {
        if (file != null) {
            drain();
            file.force();
            file.close();
            file = null;
        }
    }

    public List<Long> baseOffsets() {
        return List.copyOf(baseOffsets);
    }

    /** Of the last file. */
    public HeaderDigest digest() {
        return digest.build();
    }

    public int lastEpoch() {
        return lastEpoch;
    }

    /** Replaces the segment files durably, and deletes their derived files. */
    public void commit() throws IOException {
        finish();
        disk.forceDirectory(directory);
        committed = true;
        Checkpoint.writeText(disk, directory.resolve(COMMITTED), "");
        recover(disk, directory, disk.list(directory));
    }

    /** Completes or undoes an interrupted replacement, and returns whether there was one. */
    public static boolean recover(Disk disk, Path directory, List<Path> listing) throws IOException {
        boolean committed = listing.contains(directory.resolve(COMMITTED));
        boolean changed = committed;
        for (Path staged : listing) {
            OptionalLong base = FileNames.baseOffset(staged, STAGED);
            changed |= base.isPresent();
            if (base.isPresent() && committed) {
                Segment.deleteDerivedFiles(disk, directory, base.getAsLong(), "");
                disk.rename(staged, FileNames.of(directory, base.getAsLong(), FileNames.LOG));
            } else if (base.isPresent()) {
                disk.delete(staged);
            }
        }
        if (committed) {
            disk.forceDirectory(directory);
            disk.delete(directory.resolve(COMMITTED));
            disk.forceDirectory(directory);
        }
        return changed;
    }

    /** Deletes the files unless they were committed. */
    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
        for (int i = 0; !committed && i < baseOffsets.size(); i++) {
            disk.delete(FileNames.of(directory, baseOffsets.get(i), STAGED));
        }
    }
}
