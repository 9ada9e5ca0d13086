package io.kagami.log;

import io.kagami.log.disk.Checkpoint;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskFile;
import io.kagami.log.segment.FileNames;
import io.kagami.log.segment.Segment;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Stages another log's sealed segment in a log's directory, under temporary names. The batches are a hard link. The derived files are copies, because
 * a repair and a truncation change those in place.
 */
record SegmentLink(Disk disk, Path directory, Segment original) {
    static final String STAGED = ".link" + Checkpoint.TEMPORARY;

    /** False if the file system cannot link the file, or the original has left its log meanwhile. */
    boolean stage() throws IOException {
        discard();
        if (!disk.link(original.path(), staged(FileNames.LOG))) {
            return false;
        }
        try {
            original.integrity().checkpoint(disk);
            for (String kind : Segment.DERIVED) {
                Path file = FileNames.of(original.path().getParent(), original.baseOffset(), kind);
                if (disk.exists(file)) {
                    copy(file, staged(kind));
                }
            }
            try (DiskFile link = disk.open(staged(FileNames.LOG))) {
                link.force();
                return link.size() == original.size() && disk.size(original.path()) == original.size();
            }
        } catch (NoSuchFileException replaced) {
            return false;
        }
    }

    private void copy(Path from, Path to) throws IOException {
        try (DiskFile in = disk.openReadOnly(from, false);
                DiskFile out = disk.open(to)) {
            in.copyTo(out, in.size());
            out.force();
        }
    }

    private Path staged(String kind) {
        return FileNames.of(directory, original.baseOffset(), kind + STAGED);
    }

    void discard() throws IOException {
        Segment.deleteFiles(disk, directory, original.baseOffset(), STAGED);
    }
}
