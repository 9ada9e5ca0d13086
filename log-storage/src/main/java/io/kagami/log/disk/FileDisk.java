package io.kagami.log.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The real file system. Knows how many files it has open, against what the process may have. */
public final class FileDisk implements Disk {
    private static final Logger LOG = LoggerFactory.getLogger(FileDisk.class);

    /** The JDK copies a heap buffer into a direct one of the same size and keeps that per thread; this bounds it. */
    private static final int HEAP_WRITE_BYTES = 1 << 20;

    /** Beside the log of a segment there are two mapped indexes. */
    private static final int MAPPINGS_PER_FILE = 2;

    private static final int COLD_BYTES_MIN = 16 << 20;
    private static final int CACHE_SAMPLES = 8;

    private static final Path MAPPINGS_MAX = Path.of("/proc/sys/vm/max_map_count");

    static {
        Discard.load();
    }

    private final FileBudget budget;
    private volatile long segmentsMax;
    private final Function<Path, DiskSpace> spaces;
    private final AlignedBuffers alignedBuffers = new AlignedBuffers();
    private final Map<Path, DirectWrites> directWrites = new ConcurrentHashMap<>();

    public FileDisk() {
        this(filesMax());
    }

    /** @param openMax how many files there can be */
    public FileDisk(long openMax) {
        this(openMax, directory -> DiskSpace.UNLIMITED);
    }

    /** @param spaces by log directory */
    public FileDisk(long openMax, Function<Path, DiskSpace> spaces) {
        this(openMax, Long.MAX_VALUE, spaces);
    }

    /** @param segmentsMax see {@link #crowding} */
    public FileDisk(long openMax, long segmentsMax, Function<Path, DiskSpace> spaces) {
        this(new FileBudget(openMax), segmentsMax, spaces);
    }

    private FileDisk(FileBudget budget, long segmentsMax, Function<Path, DiskSpace> spaces) {
        this.budget = budget;
        this.segmentsMax = segmentsMax;
        this.spaces = spaces;
    }

    /** A disk whose logs take their share of the process's files, but at most {@code logFilesMax}. */
    public static FileDisk limitedTo(long logFilesMax, Function<Path, DiskSpace> spaces) {
        return new FileDisk(new FileBudget(filesMax(), logFilesMax), Long.MAX_VALUE, spaces);
    }

    /** Sets the number of segments that the heap has room for, at which the {@link #crowding} is {@link #ALMOST_NONE}. */
    public void fitSegments(long count) {
        segmentsMax = (long) (count / ALMOST_NONE);
    }

    @Override
    public DiskSpace space(Path directory) {
        return spaces.apply(directory);
    }

    /** How many segments' files this process may have open, if it had no connections; a large number where that is not known. */
    public static long filesMax() {
        return Math.min(descriptorsMax(), mappingsMax() / MAPPINGS_PER_FILE);
    }

    private static long descriptorsMax() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
                ? unix.getMaxFileDescriptorCount()
                : Long.MAX_VALUE;
    }

    private static long mappingsMax() {
        try {
            // by lines, which asks for all at once: a second read of such a file finds nothing
            return Long.parseLong(Files.readAllLines(MAPPINGS_MAX).get(0).strip());
        } catch (IOException | NumberFormatException notLinux) {
            return Long.MAX_VALUE;
        }
    }

    @Override
    public double crowding() {
        return (double) budget.segments.get() / segmentsMax;
    }

    @Override
    public FileCache cache(Path directory) {
        return budget.cache(directory);
    }

    /** The segments of all logs, whether open or not. */
    public long segments() {
        return budget.segments.get();
    }

    /** How many more descriptors the closed segments can take at any moment. */
    public long reservedFiles() {
        return budget.reservedFiles();
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        FileChannel channel =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
        budget.openFiles.incrementAndGet();
        return new OpenFile(file, channel, this);
    }

    @Override
    public DiskFile openReadOnly(Path file, boolean uncached) throws IOException {
        FileChannel channel = uncached
                ? directWrites(file.getParent().getParent()).openForReads(file)
                : FileChannel.open(file, StandardOpenOption.READ);
        budget.openFiles.incrementAndGet();
        return new OpenFile(file, channel, this);
    }

    @Override
    public Mapping map(Path file, long bytes, boolean writable) throws IOException {
        return new FileMapping(file, bytes, writable);
    }

    /** It opens the file anew, because a writable channel would extend a file that was truncated meanwhile. */
    @Override
    public boolean isCached(Path file, long position, long bytes) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
                Arena arena = Arena.ofConfined()) {
            return channel.map(MapMode.READ_ONLY, position, bytes, arena).isLoaded();
        } catch (IOException e) {
            LOG.debug("{} cannot be mapped; the read that follows reports a fault of the disk", file, e);
            return false;
        }
    }

    @Override
    public void prepareToMap() {
        FileMapping.load();
    }

    @Override
    public boolean exists(Path path) {
        return Files.exists(path);
    }

    @Override
    public long size(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public long modifiedMs(Path file) throws IOException {
        return Files.getLastModifiedTime(file).toMillis();
    }

    @Override
    public List<Path> list(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.sorted().toList();
        } catch (NoSuchFileException absent) {
            return List.of();
        }
    }

    @Override
    public void createDirectory(Path directory) throws IOException {
        Files.createDirectories(directory);
    }

    @Override
    public void closeToOthers(Path directory) {
        FileAccess.closeDirectory(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public boolean isShared(Path file) throws IOException {
        return (int) Files.getAttribute(file, "unix:nlink") > 1;
    }

    @Override
    public boolean link(Path file, Path link) throws IOException {
        try {
            Files.createLink(link, file);
            return true;
        } catch (UnsupportedOperationException | FileSystemException e) {
            // Linux reports a file system without links as EPERM. A disk fault also fails the caller's copy.
            return false;
        }
    }

    @Override
    public boolean delete(Path path) throws IOException {
        return Files.deleteIfExists(path);
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    @Override
    public byte[] readAll(Path file, int bytesMax) throws IOException {
        long size = Files.size(file);
        if (size > bytesMax) {
            throw new IOException(file + " has " + size + " bytes, more than the " + bytesMax + " it may have");
        }
        return Files.readAllBytes(file);
    }

    private DirectWrites directWrites(Path logDirectory) {
        if (!directWrites.containsKey(logDirectory)) {
            // The check may hang on its disk, so it runs outside the map's lock.
            directWrites.putIfAbsent(
                    logDirectory,
                    new DirectWrites(
                            DirectWrites.isSupported(logDirectory),
                            alignedBuffers,
                            threads().nanoTime()));
        }
        return directWrites.get(logDirectory);
    }

    private record OpenFile(Path path, FileChannel channel, FileDisk disk) implements DiskFile {
        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            ByteBuffer rest = source.duplicate();
            int limit = rest.limit();
            long at = position;
            while (rest.position() < limit) {
                if (!rest.isDirect()) {
                    rest.limit((int) Math.min(limit, (long) rest.position() + HEAP_WRITE_BYTES));
                }
                int written = channel.write(rest, at);
                if (written <= 0) {
                    throw new IOException("the disk took " + (at - position) + " of " + source.remaining() + " bytes");
                }
                at += written;
                rest.limit(limit);
            }
        }

        @Override
        public Optional<WriteBuffer> writeUncached(ByteBuffer source, long position) throws IOException {
            return disk.directWrites(path.getParent().getParent()).append(this, source, position);
        }

        @Override
        public Optional<WriteBuffer> bufferIfCold(int bytes) throws IOException {
            return size() >= COLD_BYTES_MIN
                            && disk.directWrites(path.getParent().getParent()).isSupported()
                            && isCold()
                    ? disk.alignedBuffers.take(bytes, 0)
                    : Optional.empty();
        }

        private boolean isCold() throws IOException {
            long step = size() / CACHE_SAMPLES;
            int cached = 0;
            try {
                for (int i = 0; i < CACHE_SAMPLES; i++) {
                    if (channel.map(MapMode.READ_ONLY, i * step + step / 2, 1).isLoaded()) {
                        cached++;
                    }
                }
            } catch (IOException | UnsupportedOperationException e) {
                // The process may be out of mappings. The ordinary read that follows reports a disk fault.
                LOG.debug("{} cannot be mapped, so it is read through the page cache", path, e);
                return false;
            }
            return 2 * cached < CACHE_SAMPLES;
        }

        @Override
        public void truncate(long size) throws IOException {
            channel.truncate(size);
        }

        @Override
        public void force() throws IOException {
            channel.force(true);
        }

        @Override
        public void close() throws IOException {
            if (channel.isOpen()) {
                disk.budget.openFiles.decrementAndGet();
            }
            channel.close();
        }
    }
}
