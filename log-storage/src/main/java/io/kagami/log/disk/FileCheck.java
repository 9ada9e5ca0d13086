package io.kagami.log.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares small files with what the node has in memory, and collects the results of one pass. One thread at a time. */
public final class FileCheck {
    private static final Logger LOG = LoggerFactory.getLogger(FileCheck.class);
    private static final int BLOCK_BYTES = 4096;

    private final Set<Path> repaired = new LinkedHashSet<>();
    private final Set<Path> unrepaired = new LinkedHashSet<>();
    private final Set<Path> skipped = new LinkedHashSet<>();
    private long bytesRead;

    /**
     * Rewrites the file unless it has this text. The caller excludes its other writers.
     *
     * @param equivalent accepts other texts that are no damage, such as that of an earlier format
     * @return whether the file was left as it is
     */
    public boolean verify(Disk disk, Path file, String text, Predicate<String> equivalent, DiskAction rewrite) {
        Optional<String> found = read(disk, file);
        if (found.equals(Optional.of(text))) {
            return true;
        }
        if (attempt(file, rewrite) && found.filter(equivalent).isEmpty()) {
            onRepaired(file);
        }
        return false;
    }

    /** For a file of {@link Checkpoint#writeWithCopy}. A power failure may tear the copy, so its renewal is not reported. */
    public void verifyWithCopy(Disk disk, Path file, String text, Predicate<String> equivalent) {
        Path copy = Checkpoint.copyOf(file);
        // One after the other, so that an intact one is never at risk.
        verify(disk, file, text, equivalent, () -> Checkpoint.writeText(disk, file, text));
        if (!read(disk, copy).equals(Optional.of(text))) {
            attempt(copy, () -> Checkpoint.writeText(disk, copy, text));
        }
    }

    /** Empty if the file is missing or unreadable. */
    public Optional<String> read(Disk disk, Path file) {
        try {
            Optional<String> text = Checkpoint.readText(disk, file);
            bytesRead += Math.max(BLOCK_BYTES, text.map(String::length).orElse(0));
            return text;
        } catch (IOException e) {
            LOG.warn("{} cannot be read: {}", file, FileReason.of(e));
            return Optional.empty();
        }
    }

    /** Returns false, and reports the file as unrepaired, if the write fails. */
    public boolean attempt(Path file, DiskAction write) {
        try {
            write.run();
            return true;
        } catch (IOException e) {
            onUnrepaired(file, FileReason.of(e));
            return false;
        }
    }

    public void onRepaired(Path file) {
        LOG.warn("{} was damaged or missing, and has been repaired. Check the disk", file);
        repaired.add(file);
    }

    public void onUnrepaired(Path file, String reason) {
        LOG.error("{} cannot be repaired: {}", file, reason);
        unrepaired.add(file);
    }

    /** The directory is offline, so its files were not verified. */
    public void onSkipped(Path directory) {
        skipped.add(directory);
    }

    /** The bytes read since the last call, for a throttle that must wait outside the files' locks. */
    public long takeBytesRead() {
        long bytes = bytesRead;
        bytesRead = 0;
        return bytes;
    }

    public List<Path> repaired() {
        return List.copyOf(repaired);
    }

    public List<Path> unrepaired() {
        return List.copyOf(unrepaired);
    }

    public List<Path> skipped() {
        return List.copyOf(skipped);
    }
}
