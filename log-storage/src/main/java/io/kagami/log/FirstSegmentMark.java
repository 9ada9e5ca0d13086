package io.kagami.log;

import io.kagami.log.disk.Disk;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/**
 * An empty file whose name has the base offset of a log's first segment. Retention does not flush the log start offset, so after a crash nothing
 * else tells a lost first segment from a deleted one. The mark moves before the segment goes, and a directory persists its changes in order.
 */
record FirstSegmentMark(Disk disk, Path directory) {
    private static final String PREFIX = "first-segment-";

    static OptionalLong find(List<Path> listing) {
        return listing.stream()
                .map(file -> file.getFileName().toString())
                .filter(name -> name.startsWith(PREFIX) && name.matches(PREFIX + "[0-9]{1,18}"))
                .mapToLong(name -> Long.parseLong(name.substring(PREFIX.length())))
                .min();
    }

    void create(long baseOffset) throws IOException {
        if (!disk.exists(file(baseOffset))) {
            disk.open(file(baseOffset)).close();
        }
    }

    /** Needs no free space. */
    void move(long from, long to) throws IOException {
        try {
            disk.rename(file(from), file(to));
        } catch (NoSuchFileException unmarked) {
            // The log was moved, or written by an earlier release. Its next roll or scrub marks it.
        }
    }

    void delete(long baseOffset) throws IOException {
        disk.delete(file(baseOffset));
    }

    private Path file(long baseOffset) {
        return directory.resolve(PREFIX + baseOffset);
    }
}
