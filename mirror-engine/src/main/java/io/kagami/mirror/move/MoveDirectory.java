package io.kagami.mirror.move;

import io.kagami.log.disk.FileReason;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.move.OutcomeJson;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The files of a move. One command at a time has them, and only their owner can read them, because they include records and credentials. */
final class MoveDirectory implements AutoCloseable {
    private static final String LOCK = "move.lock";
    private static final String STATE = "move.json";
    private static final String RECEIPT = "receipt.json";
    private static final String NODE = "buffer";
    private static final String RECEIPT_BACK = "rollback.json";
    private static final String NODE_BACK = "buffer-back";
    private static final String KEY = "mirror-secrets.key";
    private static final String LOG = "move.log";

    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private final Path path;

    /** Null for a scratch directory. */
    private final FileChannel lock;

    private MoveDirectory(Path path, FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    /** For a dry run. Closing deletes it. */
    static MoveDirectory scratch() {
        try {
            return new MoveDirectory(Files.createTempDirectory("kagami-move-"), null);
        } catch (IOException e) {
            throw new Refused("Cannot create a temporary directory: " + FileReason.of(e) + ".", e);
        }
    }

    static MoveDirectory lock(Path path) {
        try {
            Files.createDirectories(path);
            requireOwn(path);
            FileChannel channel =
                    FileChannel.open(path.resolve(LOCK), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            if (!tryLock(channel)) {
                channel.close();
                throw new Refused("Another kagami move is running in " + path
                        + ". Wait for it, or stop it with Ctrl-C; the next command continues its work.");
            }
            MoveDirectory directory = new MoveDirectory(path.toAbsolutePath(), channel);
            if (!Files.exists(path.resolve(STATE))) {
                // After a power failure, the directory must still exist, and its lock file must show whose it is.
                force(path);
                force(directory.path.getParent());
            }
            directory.dropUnaccepted();
            // The directory itself may be a mount point of another owner.
            if (Files.getOwner(path).equals(Files.getOwner(directory.node(false)))) {
                Files.setPosixFilePermissions(path, OWNER_ONLY);
            }
            return directory;
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException heldByThisProcess) {
            return false;
        }
    }

    private static void requireOwn(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            if (!Files.exists(path.resolve(LOCK))
                    && !Files.exists(path.resolve(STATE))
                    && files.anyMatch(file -> !file.endsWith("lost+found"))) {
                throw new Refused(path + " has other files and no move. Specify a new or empty directory with --dir.");
            }
        }
    }

    /** The node of a plan that was not accepted has written nothing to a target. */
    private void dropUnaccepted() throws IOException {
        if (!Files.exists(path.resolve(STATE))) {
            deleteTree(node());
        }
    }

    private static void deleteTree(Path root) throws IOException {
        for (Path file : files(root).reversed()) {
            Files.delete(file);
        }
    }

    /** Each directory precedes its entries. */
    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> files = Files.exists(root) ? Files.walk(root) : Stream.of()) {
            return files.toList();
        }
    }

    /** Needs no lock, because the file is replaced atomically. */
    static StoredMove read(Path path) {
        Path file = path.resolve(STATE);
        try {
            return MoveJson.parse(Files.readString(file));
        } catch (NoSuchFileException e) {
            return new StoredMove();
        } catch (IOException e) {
            throw unusable(path, e);
        } catch (IllegalArgumentException e) {
            throw new Refused(
                    file + " cannot be read: " + e.getMessage()
                            + ". Restore the file, or use the release that began the move.",
                    e);
        }
    }

    void write(StoredMove state) {
        replace(STATE, MoveJson.of(state));
    }

    void writeReceipt(boolean back, OutcomeJson receipt) {
        replace(back ? RECEIPT_BACK : RECEIPT, receipt);
    }

    private void replace(String name, Object json) {
        Path draft = path.resolve(name + ".tmp");
        try {
            Files.deleteIfExists(draft);
            Files.createFile(draft, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.writeString(draft, JsonText.indented(json) + "\n", StandardOpenOption.WRITE, StandardOpenOption.SYNC);
            Files.move(draft, path.resolve(name), StandardCopyOption.ATOMIC_MOVE);
            force(path);
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /** @param directory null for the parent of the root. One that the user cannot list is not theirs, and has not changed. */
    private static void force(Path directory) throws IOException {
        if (directory != null && Files.isReadable(directory)) {
            try (FileChannel entries = FileChannel.open(directory)) {
                entries.force(true);
            }
        }
    }

    Path node() {
        return path.resolve(NODE);
    }

    /** Creates the directory of a direction's node. */
    Path node(boolean back) {
        try {
            return Files.setPosixFilePermissions(
                    Files.createDirectories(back ? path.resolve(NODE_BACK) : node()), OWNER_ONLY);
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    /** Deletes the key with which the node has encrypted them. Each command gives them to the node again. */
    void forgetCredentials(boolean back) {
        delete(path.resolve(back ? NODE_BACK : NODE).resolve(KEY));
    }

    void deleteReceipt(boolean back) {
        delete(path.resolve(back ? RECEIPT_BACK : RECEIPT));
    }

    private void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    Path log() {
        return path.resolve(LOG);
    }

    /** The free space, and what the node takes already. */
    long room(boolean back) {
        try {
            long buffered = 0;
            for (Path file : files(node(back))) {
                buffered += file.toString().endsWith(".log") ? Files.size(file) : 0;
            }
            return Files.getFileStore(path).getUsableSpace() + buffered;
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }

    private static Refused unusable(Path path, IOException cause) {
        return new Refused("The directory " + path + " cannot be used: " + FileReason.of(cause) + ".", cause);
    }

    /** Call it after the node has stopped. */
    @Override
    public synchronized void close() {
        try {
            if (lock == null) {
                deleteTree(path);
            } else if (lock.isOpen()) {
                dropUnaccepted();
                lock.close();
            }
        } catch (IOException e) {
            throw unusable(path, e);
        }
    }
}
