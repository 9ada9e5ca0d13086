package io.kagami.broker.bucket.store;

import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.bucket.store.ObjectStore.Entry;
import io.kagami.log.disk.FileAccess;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Keeps each object in a file. It never creates the root, and reports an absent file only while the root exists. Otherwise a lost mount
 * would look like an emptied bucket, and the backup would go to the local disk.
 */
final class DirectoryBackend implements Backend {
    /** Has the files that are still being written. */
    static final String UPLOADS = ".uploads";

    private static final long ABANDONED_MS = Duration.ofHours(1).toMillis();
    private static final int PAGE_ENTRIES = 100;

    private final Path root;
    private final int namesMax;
    /** The root's entries that this process has closed to other users. The root itself belongs to the operator. */
    private final Set<Path> closed = ConcurrentHashMap.newKeySet();

    DirectoryBackend(Path root) {
        this(root, 100_000);
    }

    /** @param namesMax how many names a listing holds; it reads a larger directory several times */
    DirectoryBackend(Path root, int namesMax) {
        this.root = root;
        this.namesMax = namesMax;
    }

    @Override
    public void put(Call call, String key, Supplier<InputStream> content, long length) throws IOException {
        Path file = root.resolve(key);
        Path upload = root.resolve(UPLOADS).resolve(Platform.current().randomUuid() + ".tmp");
        create(upload.getParent());
        Path top = root.resolve(root.relativize(file).getName(0));
        if (closed.add(top)) {
            FileAccess.closeEntry(top);
            FileAccess.closeEntry(upload.getParent());
        }
        try {
            try (FileChannel channel =
                    FileChannel.open(upload, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                deleteUploadsBefore(call, Files.getLastModifiedTime(upload).toMillis() - ABANDONED_MS);
                Call.transfer(content.get(), Channels.newOutputStream(channel));
                channel.force(true);
            }
            create(file.getParent());
            call.step();
            Files.move(upload, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(upload);
        }
        // Another writer may have created an ancestor, and not flushed it yet.
        for (Path child = file; !child.equals(root); child = child.getParent()) {
            flush(child.getParent());
        }
    }

    @Override
    public <T> T read(Call call, String key, long position, int length, Receiver<T> receiver) throws IOException {
        try (FileChannel channel = FileChannel.open(root.resolve(key), StandardOpenOption.READ)) {
            long size = channel.size();
            return receiver.receive(Channels.newInputStream(channel.position(Math.min(position, size))), size);
        } catch (NoSuchFileException e) {
            requireRoot();
            throw new BucketException(Kind.MISSING, key, "no such object");
        }
    }

    @Override
    public Cursor list(String directory, String afterKey) {
        return new Walk(directory, afterKey);
    }

    @Override
    public List<String> directories(Call call) throws IOException {
        List<String> names = new ArrayList<>();
        forEachName(call, "", names::add);
        // The root of a volume also has the file system's own directories.
        names.removeIf(name -> name.startsWith(".") || name.equals("lost+found"));
        return names;
    }

    @Override
    public void delete(Call call, List<String> keys) throws IOException {
        Set<Path> changed = new LinkedHashSet<>();
        for (String key : keys) {
            call.step();
            Files.deleteIfExists(root.resolve(key));
            changed.add(root.resolve(key).getParent());
        }
        for (Path directory : changed) {
            if (attributes(directory) != null) {
                flush(directory);
            }
        }
    }

    /** A crash leaves them behind. Deleting one that is in use only fails its upload. */
    private void deleteUploadsBefore(Call call, long timeMs) throws IOException {
        for (Entry upload : list(UPLOADS + "/", "").next(call).entries()) {
            if (upload.modifiedMs() < timeMs) {
                Files.deleteIfExists(root.resolve(upload.key()));
            }
        }
    }

    private void create(Path directory) throws IOException {
        if (directory.equals(root)) {
            requireRoot();
        } else if (!Files.isDirectory(directory)) {
            create(directory.getParent());
            try {
                Files.createDirectory(directory);
            } catch (FileAlreadyExistsException e) {
                if (!Files.isDirectory(directory)) {
                    throw e;
                }
            }
        }
    }

    private void forEachName(Call call, String directory, Consumer<String> visitor) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(root.resolve(directory))) {
            for (Path file : files) {
                call.step();
                visitor.accept(directory + file.getFileName());
            }
        } catch (NoSuchFileException | NotDirectoryException e) {
            requireRoot();
        } catch (DirectoryIteratorException e) {
            throw e.getCause();
        }
    }

    /** Null if the file does not exist. */
    private BasicFileAttributes attributes(Path file) throws IOException {
        try {
            return Files.readAttributes(file, BasicFileAttributes.class);
        } catch (NoSuchFileException e) {
            requireRoot();
            return null;
        }
    }

    private void requireRoot() throws BucketException {
        if (!Files.isDirectory(root)) {
            throw new BucketException(
                    Kind.UNAVAILABLE, "", root + " is not an accessible directory; mount or create it");
        }
    }

    private static void flush(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Takes the smallest name, and replaces a directory with its children. Only the last page can be empty. */
    private final class Walk implements Cursor {
        private final String directory;
        private final NavigableSet<String> names = new TreeSet<>();

        /** The smallest key of this pass. */
        private String from;

        /** The smallest key of the next pass, or null if this one has room for all names. */
        private String until;

        Walk(String directory, String afterKey) {
            this.directory = directory;
            until = afterKey + '\0';
        }

        @Override
        public Page next(Call call) throws IOException {
            List<Entry> entries = new ArrayList<>();
            while (entries.size() < PAGE_ENTRIES) {
                call.step();
                if (!names.isEmpty()) {
                    visit(call, names.pollFirst(), entries);
                } else if (until == null) {
                    return new Page(entries, true);
                } else {
                    from = until;
                    until = null;
                    forEachName(call, directory, this::add);
                }
            }
            return new Page(entries, false);
        }

        private void visit(Call call, String name, List<Entry> entries) throws IOException {
            BasicFileAttributes file = attributes(root.resolve(name));
            if (file != null && file.isDirectory()) {
                forEachName(call, name + "/", this::add);
            } else if (file != null && name.compareTo(from) >= 0) {
                entries.add(new Entry(name, file.size(), file.lastModifiedTime().toMillis()));
            }
        }

        private void add(String name) {
            // The digit follows the slash, so this bounds all keys that the name can stand for.
            if ((name + '0').compareTo(from) > 0 && (until == null || name.compareTo(until) < 0)) {
                names.add(name);
                if (names.size() > namesMax) {
                    until = names.pollLast();
                }
            }
        }
    }
}
