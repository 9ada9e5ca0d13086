package io.kagami.log;

import static io.kagami.log.SavedRange.BATCHES_ENDING;
import static io.kagami.log.SavedRange.RECOVERY_SUFFIX;
import static io.kagami.log.SavedRange.TORN_ENDING;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.repair.Survey;
import io.kagami.log.repair.Survey.Kind;
import io.kagami.log.repair.Survey.Part;
import io.kagami.log.segment.BatchScan;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves what recovery is about to truncate from one log, because corruption of acknowledged batches can look like a torn write. Valid batches
 * become an ordinary salvage file, and the other bytes a file beside it.
 *
 * @param onSaved receives each file, unless it has only an incomplete last batch, which any interrupted append leaves
 */
record RecoverySalvage(Disk disk, Path root, LogName name, UUID topicId, Consumer<Path> onSaved) {
    private static final Logger LOG = LoggerFactory.getLogger(RecoverySalvage.class);

    private static final int CHUNK_BYTES = 1 << 16;

    private record Span(Path segment, long from, long to) {
        ByteBuffer read(DiskFile file, long at) throws IOException {
            return file.readUpTo((int) Math.min(CHUNK_BYTES, to - at), at);
        }
    }

    /** The files that {@code onSaved} has received in earlier runs. Unreadable ones must not keep the log directory offline. */
    static List<Path> find(Disk disk, Path root) {
        List<Path> files = new ArrayList<>();
        try {
            SalvageInventory.forEach(disk, root, range -> {
                if (range.reason() == SavedRange.Reason.RECOVERY) {
                    files.add(range.file());
                }
            });
        } catch (IOException e) {
            LOG.atWarn().addKeyValue("directory", root).setCause(e).log("The salvage files cannot be listed");
        }
        return files;
    }

    /**
     * Saves the first segment from the position on, where the log has this offset, and all of the other segments.
     *
     * @throws StorageFault if the copy fails; nothing may be truncated then
     */
    void save(List<Long> bases, long position, long offset) throws IOException {
        List<Span> valid = new ArrayList<>();
        List<Span> invalid = new ArrayList<>();
        long end = offset;
        for (long base : bases) {
            Path segment = FileNames.of(root.resolve(name.toString()), base, FileNames.LOG);
            long skipped = base == bases.get(0) ? position : 0;
            try (DiskFile file = disk.openReadOnly(segment, false)) {
                Survey survey = new Survey(
                        (target, at) -> file.read(target, skipped + at),
                        file.size() - skipped,
                        Math.max(base, end),
                        base + LogRescue.INDEXABLE_OFFSETS);
                for (Part part : survey.run(true, batch -> {}, Pace.UNLIMITED).parts()) {
                    Span span = new Span(segment, skipped + part.position(), skipped + part.endPosition());
                    if (part.kind() != Kind.DAMAGED) {
                        valid.add(span);
                        end = part.endOffset();
                    } else if (!isZero(file, span)) {
                        invalid.add(span);
                    }
                }
            } catch (Pace.Stopped e) {
                throw new InterruptedIOException("the recovery of " + name + " was stopped");
            }
        }
        if (valid.isEmpty() && invalid.size() == 1 && isIncompleteBatch(invalid.get(0))) {
            try {
                store(invalid, offset, end, TORN_ENDING);
            } catch (StorageFault e) {
                // A full disk leaves such a batch, and its logs must stay readable.
                LOG.atError().setCause(e).log("An incomplete last batch is truncated without a copy");
            }
            return;
        }
        if (!valid.isEmpty()) {
            onSaved.accept(store(valid, offset, end, RECOVERY_SUFFIX + BATCHES_ENDING));
        }
        if (!invalid.isEmpty()) {
            onSaved.accept(store(invalid, offset, end, RECOVERY_SUFFIX + TORN_ENDING));
        }
    }

    private static boolean isZero(DiskFile file, Span span) throws IOException {
        for (long at = span.from(); at < span.to(); at += CHUNK_BYTES) {
            ByteBuffer bytes = span.read(file, at);
            if (!bytes.equals(ByteBuffer.allocate(bytes.limit()))) {
                return false;
            }
        }
        return true;
    }

    private boolean isIncompleteBatch(Span span) throws IOException {
        try (DiskFile file = disk.openReadOnly(span.segment(), false)) {
            BatchScan scan = new BatchScan(file::read, span.from(), span.to(), ByteBuffer.allocate(CHUNK_BYTES));
            return !scan.next()
                    && scan.fault() == null
                    && !UnflushedDamage.hasWrongLength(file::read, span.from(), span.to());
        }
    }

    private Path store(List<Span> spans, long from, long to, String tail) {
        SalvageFile saved = new SalvageFiles(disk, root)
                .store(SavedRange.in(root, name, topicId, from, to, tail), out -> write(spans, out))
                .orElseThrow();
        LOG.atWarn()
                .addKeyValue("log", name)
                .addKeyValue("file", saved.path())
                .addKeyValue("bytes", saved.bytes())
                .log("Recovery saved bytes that it truncates, which may include acknowledged records");
        return saved.path();
    }

    /** Ignores the free-space floor, because the truncation frees as many bytes. */
    private void write(List<Span> spans, SalvageFiles.Output out) throws IOException {
        for (Span span : spans) {
            try (DiskFile file = disk.openReadOnly(span.segment(), false)) {
                for (long at = span.from(); at < span.to(); at += CHUNK_BYTES) {
                    out.append(span.read(file, at));
                }
            }
        }
    }
}
