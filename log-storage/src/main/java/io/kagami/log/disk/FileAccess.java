package io.kagami.log.disk;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes existing data to the other users of the host. The launcher's umask does that for new files. The group keeps its rights, because
 * container platforms share a volume through it. A failure is logged, and never stops a node.
 */
public final class FileAccess {
    private static final Logger LOG = LoggerFactory.getLogger(FileAccess.class);

    /** Unlike the POSIX permissions, this attribute keeps the set-group-ID bit. */
    private static final String MODE = "unix:mode";

    private static final int OTHERS = 0b111;
    private static final int STICKY = 1 << 9;
    private static final int PERMISSIONS = (1 << 12) - 1;

    private FileAccess() {}

    /** If the directory is shared like {@code /tmp}, or is a mount point of another owner, its entries are closed instead. */
    public static void closeDirectory(Path directory) {
        if (!hasModes(directory) || !Files.isDirectory(directory)) {
            return;
        }
        try {
            if (close(directory)) {
                return;
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be closed to other users, so its entries are", directory, e);
        }
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            entries.forEach(FileAccess::closeEntry);
        } catch (IOException e) {
            warn(directory, e);
        } catch (DirectoryIteratorException e) {
            warn(directory, e.getCause());
        }
    }

    /** Leaves a link or a device as it is, such as {@code /dev/stdout}. */
    public static void closeEntry(Path path) {
        try {
            if (hasModes(path)
                    && (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)
                            || Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS))) {
                close(path);
            }
        } catch (NoSuchFileException e) {
            LOG.debug("{} was removed meanwhile", path);
        } catch (IOException e) {
            warn(path, e);
        }
    }

    private static boolean hasModes(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** False for a shared directory, which stays open. */
    private static boolean close(Path path) throws IOException {
        int mode = (Integer) Files.getAttribute(path, MODE);
        if ((mode & OTHERS) == 0) {
            return true;
        }
        if ((mode & STICKY) != 0) {
            return false;
        }
        Files.setAttribute(path, MODE, mode & PERMISSIONS & ~OTHERS);
        return true;
    }

    private static void warn(Path path, IOException e) {
        LOG.warn(
                "{} may be open to other users of this host, and cannot be closed: {}. Run chmod o= on it as its owner",
                path,
                FileReason.of(e));
    }
}
