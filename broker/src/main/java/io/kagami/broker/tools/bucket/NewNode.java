package io.kagami.broker.tools.bucket;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.partition.replication.StampFile;
import io.kagami.log.DirectoryNames;
import io.kagami.log.OffsetTable;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.SpaceFloor;
import io.kagami.mirror.Texts;
import io.kagami.mirror.credentials.MirrorCredentials;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.Sizes;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The directories that a recovery fills. A journal in the metadata directory keeps the node from starting until all is durable. It has the name
 * of the pin, and the directories that a repeat may empty.
 */
final class NewNode implements AutoCloseable {
    private static final int JOURNAL_BYTES_MAX = 1 << 20;
    private static final Pattern STATE_FILE =
            Pattern.compile("(.*-checkpoint.*|.*\\.raft|meta\\.properties)(\\.\\w+)*");

    /** For the files of an empty log. Indexes add one percent of the batches. */
    private static final long LOG_OVERHEAD_BYTES = 32 << 10;

    private final BrokerConfig config;
    private final Disk disk;
    private final Path journal;
    private final Path keyFile;
    private final List<Path> directories;
    private List<String> claimed = List.of();
    private FileChannel locked;

    NewNode(BrokerConfig config, Disk disk) {
        this.config = config;
        this.disk = disk;
        this.journal = absolute(config.metadataDir()).resolve(ClusterReader.RECOVERY_JOURNAL);
        this.keyFile = absolute(config.mirrorSecurity().keyFile());
        this.directories = Stream.concat(config.logDirs().stream(), Stream.of(config.metadataDir()))
                .map(NewNode::absolute)
                .distinct()
                .toList();
    }

    private static Path absolute(Path path) {
        return path.toAbsolutePath().normalize();
    }

    /** Changes nothing. A stamp shows that a broker has used the directory since it was claimed. */
    void requireEmpty() throws IOException {
        if (locked == null && Files.exists(journal)) {
            lock();
        }
        for (Path directory : directories) {
            List<Path> found = contents(directory);
            if (!found.isEmpty()
                    && (!claimed.contains(directory.toString()) || Files.exists(directory.resolve(StampFile.NAME)))) {
                throw new CommandRefused(directory + " is not empty: it has "
                        + Texts.named(
                                found, file -> Printable.of(file.getFileName().toString()))
                        + ". A recovery overwrites nothing. Set log.dirs and metadata.log.dir to empty directories.");
            }
        }
    }

    private List<Path> contents(Path directory) throws IOException {
        return disk.list(directory).stream()
                .filter(child -> !child.equals(journal)
                        && !keyFile.startsWith(child)
                        && !child.getFileName().toString().equals("lost+found"))
                .filter(child -> directories.stream().noneMatch(other -> other.startsWith(child)))
                .toList();
    }

    /** Closing any other channel of the file would release the lock. */
    private void lock() throws IOException {
        locked =
                FileChannel.open(journal, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        if (locked.tryLock() == null) {
            throw new CommandRefused(
                    "Another recovery is writing to " + journal.getParent() + ". Wait for it, or stop it.");
        }
        claimed = new String(Channels.newInputStream(locked).readNBytes(JOURNAL_BYTES_MAX), StandardCharsets.UTF_8)
                .lines()
                .toList();
    }

    /** Before the logs are placed, only the sum can be checked. What an earlier attempt has left counts as free. */
    void requireSpace(long batchBytes, int logs) throws IOException {
        long free = 0;
        for (Path directory : config.logDirs()) {
            free += usableBytes(directory);
            for (Path file : leftovers(absolute(directory))) {
                free += Files.isRegularFile(file) ? Files.size(file) : 0;
            }
        }
        requireSpace(config.logDirs(), batchBytes + logs * LOG_OVERHEAD_BYTES, free);
    }

    /** @param batchBytes by log directory */
    void requireSpace(Map<Path, Long> batchBytes) throws IOException {
        Map<Object, List<Path>> byDisk = new HashMap<>();
        for (Path directory : batchBytes.keySet()) {
            byDisk.computeIfAbsent(
                            batchBytes.size() == 1 ? directory : Files.getFileStore(directory),
                            any -> new ArrayList<>())
                    .add(directory);
        }
        byDisk.values()
                .forEach(shared -> requireSpace(
                        shared, shared.stream().mapToLong(batchBytes::get).sum(), usableBytes(shared.get(0))));
    }

    private static void requireSpace(List<Path> where, long bytes, long free) {
        long needed = bytes + bytes / 100;
        if (needed > free) {
            throw new CommandRefused("The recovery needs " + Sizes.format(needed) + " in "
                    + Texts.named(where, Path::toString) + ", where " + Sizes.format(Math.max(0, free))
                    + " are free above " + BrokerKey.MIN_FREE_BYTES.key()
                    + ". Use a larger disk, or select fewer topics with --topics.");
        }
    }

    private long usableBytes(Path directory) {
        Path existing = absolute(directory);
        while (!Files.exists(existing)) {
            existing = existing.getParent();
        }
        Measurement space = Measurement.of(existing);
        // Some file systems report no size.
        return space.capacityBytes() == 0
                ? Long.MAX_VALUE / 2 / directories.size()
                : space.freeBytes()
                        - SpaceFloor.bytes(
                                Long.parseLong(BrokerKey.MIN_FREE_BYTES.valueIn(config)), space.capacityBytes());
    }

    /** The state that an earlier attempt has written, with children before their directories. Files that the operator has added since stay. */
    private List<Path> leftovers(Path directory) throws IOException {
        List<Path> all = new ArrayList<>();
        for (Path child : contents(directory)) {
            String name = child.getFileName().toString();
            if (Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS)
                    && DirectoryNames.parse(name).isPresent()) {
                all.addAll(disk.list(child));
                all.add(child);
            } else if (name.equals(OffsetTable.CLEAN_MARK)
                    || STATE_FILE.matcher(name).matches()) {
                all.add(child);
            }
        }
        return all;
    }

    /** Writes the journal, and deletes what an earlier attempt has left. Returns the name of the pin, which all attempts share. */
    String claim() throws IOException {
        for (Path directory : directories) {
            create(directory);
        }
        if (locked == null) {
            lock();
        }
        requireEmpty();
        for (Path directory : directories) {
            for (Path file : leftovers(directory)) {
                Files.delete(file);
            }
            disk.forceDirectory(directory);
        }
        String pin = claimed.stream()
                .filter(line -> line.matches("recover-\\p{XDigit}{16}"))
                .findFirst()
                .orElseGet(() -> "recover-"
                        + HexFormat.of()
                                .toHexDigits(Platform.current().randomUuid().getLeastSignificantBits()));
        String text = directories.stream().map(Path::toString).collect(Collectors.joining("\n", pin + "\n", "\n"));
        Channels.newOutputStream(locked.position(0)).write(text.getBytes(StandardCharsets.UTF_8));
        locked.truncate(locked.position()).force(true);
        return pin;
    }

    private void create(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            create(directory.getParent());
            disk.createDirectory(directory);
            disk.forceDirectory(directory.getParent());
        }
    }

    /** Gives the node a copy of the key file, unless it has one. */
    void installKey(Path original) throws IOException {
        if (!Files.exists(keyFile)) {
            create(keyFile.getParent());
            config.mirrorSecurity()
                    .credentials(MirrorCredentials.Membership.SINGLE_NODE)
                    .copyKeysFrom(original);
        }
    }

    /** From here on, the node can start. */
    void release() throws IOException {
        Files.delete(journal);
        disk.forceDirectory(journal.getParent());
    }

    @Override
    public void close() throws IOException {
        if (locked != null) {
            locked.close();
        }
    }
}
