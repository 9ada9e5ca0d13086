package io.kagami.log;

import io.kagami.log.clean.Pace;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.disk.Disk;
import io.kagami.log.segment.Segment;
import io.kagami.log.segment.SegmentList;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of the segments of a log, in another directory. A sealed segment never changes: when the log was cut, compacted or shortened, other
 * objects are in their place or none, and what was copied of the old ones goes. One thread at a time, but for the sizes.
 */
final class FutureLog {
    private static final Logger LOG = LoggerFactory.getLogger(FutureLog.class);
    private static final int BUFFER_BYTES = 1 << 20;

    private final Disk disk;
    private final Path directory;
    private final InstantSource clock;
    private final List<Copy> copies = new ArrayList<>();
    private ByteBuffer buffer;
    private boolean namesChanged = true;
    private volatile long endOffset;
    private volatile long sizeInBytes;

    /** One segment; whole when it is on disk and nothing more can come. */
    private static final class Copy {
        private final Segment source;
        private final Segment segment;
        private boolean whole;

        Copy(Segment source, Segment segment) {
            this.source = source;
            this.segment = segment;
        }
    }

    FutureLog(Disk disk, Path directory, InstantSource clock) {
        this.disk = disk;
        this.directory = directory;
        this.clock = clock;
    }

    Path directory() {
        return directory;
    }

    /** Behind the last batch that was copied. Any thread. */
    long endOffset() {
        return endOffset;
    }

    /** Any thread. */
    long sizeInBytes() {
        return sizeInBytes;
    }

    /** Bytes of the log that are not here. */
    long missing(SegmentedView log) {
        Set<Segment> wanted = new HashSet<>(log.segments().all());
        long missing = log.localSizeInBytes();
        for (Copy copy : copies) {
            missing -= wanted.contains(copy.source) ? copy.segment.size() : 0;
        }
        return missing;
    }

    /**
     * Makes this a copy of what the log is now, but for what is appended or replaced meanwhile.
     *
     * @throws IOException when the disk fails, or a batch is not what it was when it was written
     */
    void follow(SegmentedView log, Pace pace) throws IOException, Pace.Stopped {
        if (log.damage().stream().anyMatch(DamagedRange::isPending)) {
            throw new IOException("the log has damaged batches that must be repaired first");
        }
        List<Segment> wanted = log.segments().all();
        Set<Segment> known = new HashSet<>(wanted);
        for (Copy copy : List.copyOf(copies)) {
            if (!known.contains(copy.source)) {
                discard(copy);
            }
        }
        for (int i = 0; i < wanted.size(); i++) {
            if (i == copies.size() || copies.get(i).source != wanted.get(i)) {
                copies.add(i, begin(wanted.get(i)));
            }
            Copy copy = copies.get(i);
            if (!copy.whole) {
                extend(copy, i < wanted.size() - 1, pace);
            }
        }
        endOffset = log.endOffset();
    }

    private Copy begin(Segment source) throws IOException {
        namesChanged = true;
        return new Copy(
                source, Segment.create(disk, directory, source.baseOffset(), source.settings(), clock.millis()));
    }

    private void extend(Copy copy, boolean sealed, Pace pace) throws IOException, Pace.Stopped {
        if (!copy.source.retain()) {
            return; // it left the log meanwhile
        }
        boolean good = false;
        try {
            int limit = copy.source.size();
            while (copy.segment.size() < limit) {
                pace.spent(append(copy, limit));
            }
            copy.segment.copyAbortedFrom(copy.source);
            if (sealed) {
                copy.source.integrity().verifyHeaders();
                copy.segment.seal();
                copy.segment.force();
                copy.whole = true;
            }
            good = true;
        } catch (Pace.Stopped e) {
            good = true;
            throw e;
        } finally {
            copy.source.release();
            if (!good) {
                discard(copy); // its indexes may tell of what is not there
            }
        }
    }

    /** Copies the next whole batches; how many bytes. */
    private int append(Copy copy, int limit) throws IOException {
        int from = copy.segment.size();
        read(copy.source, from, Math.min(BUFFER_BYTES, limit - from));
        if (buffer.limit() >= BatchHeader.LOG_OVERHEAD && BatchWalker.TORN.equals(BatchWalker.faultOrTorn(buffer, 0))) {
            int first = BatchHeader.sizeInBytes(buffer, 0);
            if (first > buffer.limit() && first <= limit - from) {
                read(copy.source, from, first);
            }
        }
        int end = 0;
        String fault = BatchWalker.faultOrTorn(buffer, 0);
        while (fault == null) {
            if (!BatchHeader.crcValid(buffer, end)) {
                fault = "its checksum does not fit its bytes";
                break;
            }
            end += BatchHeader.sizeInBytes(buffer, end);
            fault = BatchWalker.faultOrTorn(buffer, end);
        }
        boolean more = end > 0 && BatchWalker.TORN.equals(fault);
        if (!more) {
            copy.source.integrity().suspect(true);
            throw new IOException(
                    "batch at position " + (from + end) + " of " + copy.source.path() + " cannot be copied: " + fault);
        }
        copy.segment.write(buffer.duplicate().limit(end));
        long last = endOffset;
        for (int at = 0; at < end; at += BatchHeader.sizeInBytes(buffer, at)) {
            copy.segment.learn(buffer, at, from + at);
            last = BatchHeader.lastOffset(buffer, at) + 1;
        }
        copy.segment.publish(from + end);
        endOffset = last;
        count(end);
        return end;
    }

    /** Fills the buffer, which grows when it has to. */
    private void read(Segment source, int from, int bytes) throws IOException {
        if (buffer == null || buffer.capacity() < bytes) {
            buffer = ByteBuffer.allocateDirect(Math.max(BUFFER_BYTES, bytes));
        }
        buffer.clear().limit(bytes);
        while (buffer.hasRemaining()) {
            int read = source.channel().read(buffer, (long) from + buffer.position());
            if (read <= 0) {
                throw new IOException(source.path() + " ends at " + (from + buffer.position()));
            }
        }
        buffer.flip();
    }

    private void count(long bytes) {
        long sum = sizeInBytes + bytes; // one thread at a time
        sizeInBytes = sum;
    }

    /** What cannot be removed is overwritten, or goes with the directory. */
    private void discard(Copy copy) {
        copies.remove(copy);
        namesChanged = true;
        count(-copy.segment.size());
        close(copy);
        try {
            Segment.deleteFiles(disk, directory, copy.segment.baseOffset());
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("segment", copy.segment.path())
                    .setCause(e)
                    .log("Copy of a segment could not be removed");
        }
    }

    /** All that is here is on disk on return. */
    void force() throws IOException {
        for (Copy copy : copies) {
            if (!copy.whole) {
                copy.segment.force();
            }
        }
        if (namesChanged) {
            disk.forceDirectory(directory);
            namesChanged = false;
        }
    }

    /** The files are in another directory now, which a log uses from now on. */
    SegmentList handOver(Path home) {
        List<Segment> segments = new ArrayList<>(copies.size());
        for (Copy copy : copies) {
            copy.segment.movedTo(home);
            segments.add(copy.segment);
        }
        copies.clear();
        return SegmentList.of(segments);
    }

    /** Closes the files. */
    void release() {
        copies.forEach(FutureLog::close);
        copies.clear();
    }

    private static void close(Copy copy) {
        try {
            copy.segment.close();
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("segment", copy.segment.path())
                    .setCause(e)
                    .log("Copy of a segment could not be closed");
        }
    }
}
