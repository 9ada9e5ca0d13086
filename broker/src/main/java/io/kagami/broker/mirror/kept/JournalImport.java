package io.kagami.broker.mirror.kept;

import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SavedRanges.Located;
import io.kagami.protocol.MirrorMessages.JournalPiece;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.zip.CRC32C;
import org.apache.kafka.common.Uuid;

/** Copies the journals beside a salvage file to the {@link ProduceJournals}, so that its range is not produced a second time. Thread-safe. */
final class JournalImport {
    /** They have the producer ID and the offset of the journal's first write. */
    private static final int HEAD_BYTES = 40;

    private record Copied(Optional<Uuid> log, String journal) {}

    private final NodeSavedRanges files;
    private final ProduceJournals journals;
    private final Executor threads;

    /** Thousands of files can share a journal. */
    private final Set<Copied> copied = ConcurrentHashMap.newKeySet();

    /** @param threads may block on other nodes */
    JournalImport(NodeSavedRanges files, ProduceJournals journals, Executor threads) {
        this.files = files;
        this.journals = journals;
        this.threads = threads;
    }

    /** It can be repeated, and copies a journal again if that has grown. */
    CompletionStage<Void> copy(Located file, MirrorPartition origin) {
        return files.journalsOf(file)
                .thenCompose(sizes -> sizes.isEmpty()
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.runAsync(() -> copyAll(sizes, origin), threads));
    }

    private void copyAll(Map<Path, Long> sizes, MirrorPartition origin) {
        sizes.forEach((path, size) -> {
            CRC32C head = new CRC32C();
            head.update(read(path, 0, Math.min(size, HEAD_BYTES)));
            // No client can write a journal whose name begins with a slash.
            String name = "/" + head.getValue() + "-" + size + "/" + path.getFileName();
            if (!copied.contains(new Copied(journals.logOf(origin), name))) {
                copy(path, size, name, origin);
                copied.add(new Copied(journals.logOf(origin), name));
            }
        });
    }

    private void copy(Path path, long size, String name, MirrorPartition origin) {
        long position = 0;
        long offset = 0;
        for (long endOffset = 1; offset < endOffset; ) {
            ProduceJournals.Page page = journals.read(origin, offset).join();
            endOffset = page.pieces().isEmpty() ? offset : page.endOffset();
            for (JournalPiece piece : page.pieces()) {
                position = piece.journal().equals(name)
                        ? piece.position() + piece.bytes().remaining()
                        : position;
                offset = piece.offset() + 1;
            }
        }
        while (position < size) {
            ByteBuffer bytes = read(path, position, Math.min(size - position, ProduceJournals.PIECE_BYTES_MAX));
            journals.append(origin, offset++, name, position, bytes).join();
            position += bytes.remaining();
        }
    }

    private ByteBuffer read(Path path, long position, long bytes) {
        return files.readJournal(path, position, (int) bytes).join();
    }
}
