package io.kagami.it.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A new cgroup, in which one disk has the speed of a cloud volume. It counts what its processes read from that disk. */
final class SlowDisk implements AutoCloseable {
    static final long BYTES_PER_SECOND = 125_000_000;
    static final String READ = "disk read MB";
    static final String READS = "disk reads";

    private static final Path CGROUPS = Path.of("/sys/fs/cgroup");
    private static final String PROCESSES = "cgroup.procs";
    private static final Duration EMPTY_WITHIN = Duration.ofSeconds(30);

    /** Requests that have reached the disk, including those for read-ahead. */
    record Reads(long bytes, long count) {
        Reads since(Reads earlier) {
            return new Reads(bytes - earlier.bytes, count - earlier.count);
        }

        void putInto(Map<String, Double> figures, String prefix) {
            figures.put(prefix + READ, bytes / 1e6);
            figures.put(prefix + READS, (double) count);
        }
    }

    /** @param unified whether it belongs to cgroup v2 */
    record Cgroup(Path dir, boolean unified) {
        /**
         * The cgroup below which a process can create one with a limit. In version 2, only the root can have both processes and
         * limited children, so that is usually the parent of the process's own.
         *
         * @param membership the lines of /proc/PID/cgroup
         */
        static Optional<Cgroup> parent(Path root, List<String> membership) throws IOException {
            for (String line : membership) {
                String[] fields = line.split(":", 3);
                if (List.of(fields[1].split(",")).contains("blkio")) {
                    return Optional.of(new Cgroup(Path.of(root.resolve(fields[1]) + fields[2]), false));
                }
                if (fields[1].isEmpty()) {
                    Path own = Path.of(root + fields[2]);
                    for (Path dir : List.of(own, own.getParent())) {
                        Path enabled = dir.resolve("cgroup.subtree_control");
                        if (Files.exists(enabled)
                                && List.of(Files.readString(enabled).strip().split(" "))
                                        .contains("io")) {
                            return Optional.of(new Cgroup(dir, true));
                        }
                    }
                }
            }
            return Optional.empty();
        }

        void limit(String device) throws IOException {
            if (unified) {
                Files.writeString(
                        dir.resolve("io.max"), device + " rbps=" + BYTES_PER_SECOND + " wbps=" + BYTES_PER_SECOND);
            } else {
                Files.writeString(dir.resolve("blkio.throttle.read_bps_device"), device + " " + BYTES_PER_SECOND);
                Files.writeString(dir.resolve("blkio.throttle.write_bps_device"), device + " " + BYTES_PER_SECOND);
            }
        }

        Reads reads(String device) throws IOException {
            return unified
                    ? new Reads(counter("io.stat", device + " .*rbytes="), counter("io.stat", device + " .*rios="))
                    : new Reads(
                            counter("blkio.throttle.io_service_bytes", device + " Read "),
                            counter("blkio.throttle.io_serviced", device + " Read "));
        }

        /** A device has no line before its first request. */
        private long counter(String file, String before) throws IOException {
            return Pattern.compile("(?m)^" + before + "(\\d+)")
                    .matcher(Files.readString(dir.resolve(file)))
                    .results()
                    .mapToLong(found -> Long.parseLong(found.group(1)))
                    .sum();
        }
    }

    /** The machine does not let this program limit a disk. */
    static final class Unavailable extends IOException {
        private static final long serialVersionUID = 1;

        Unavailable(String reason, Throwable cause) {
            super(
                    "cannot run, because " + reason + ". Run as root or in a delegated cgroup with the I/O controller,"
                            + " and with --dir on a local disk",
                    cause);
        }
    }

    private final Cgroup cgroup;
    private final String device;
    private final Thread hook = new Thread(this::remove, "remove-cgroup");

    private SlowDisk(Cgroup cgroup, String device) {
        this.cgroup = cgroup;
        this.device = device;
        Runtime.getRuntime().addShutdownHook(hook);
    }

    /** Limits the disk of that directory. Close it after its processes have ended. */
    static SlowDisk of(Path dir) throws IOException {
        String device = device(dir);
        Cgroup parent = Cgroup.parent(CGROUPS, Files.readAllLines(Path.of("/proc/self/cgroup")))
                .orElseThrow(() -> new Unavailable("the cgroup of this process has no I/O controller", null));
        return below(parent, device);
    }

    static SlowDisk below(Cgroup parent, String device) throws IOException {
        Path dir =
                parent.dir().resolve("kagami-bench-" + ProcessHandle.current().pid());
        try {
            Files.createDirectory(dir);
        } catch (IOException e) {
            throw new Unavailable("the cgroup " + dir + " cannot be created", e);
        }
        SlowDisk disk = new SlowDisk(new Cgroup(dir, parent.unified()), device);
        try {
            disk.cgroup.limit(device);
        } catch (IOException e) {
            disk.close();
            throw new Unavailable("the cgroup " + dir + " takes no limit for the device " + device, e);
        }
        return disk;
    }

    /** Returns MAJOR:MINOR of the whole disk, because a partition takes no limit. */
    private static String device(Path dir) throws IOException {
        long id = (Long) Files.getAttribute(dir, "unix:dev");
        Path block = Path.of("/sys/dev/block", (id >> 8 & 0xfff) + ":" + ((id & 0xff) | (id >> 12 & 0xfff00)));
        if (!Files.exists(block)) {
            throw new Unavailable(dir + " is not on a block device", null);
        }
        Path disk =
                Files.exists(block.resolve("partition")) ? block.toRealPath().getParent() : block;
        return Files.readString(disk.resolve("dev")).strip();
    }

    /** Precedes a command, so that it is limited from its first read. The process ID stays the same. */
    List<String> wrapper() {
        return List.of(
                "sh",
                "-c",
                "echo $$ >\"$0\" && exec \"$@\"",
                cgroup.dir().resolve(PROCESSES).toString());
    }

    Reads reads() throws IOException {
        return cgroup.reads(device);
    }

    /** A launcher's background job can outlive its server for a moment. */
    private void remove() {
        Wait.until(cgroup.dir() + " has no processes", EMPTY_WITHIN, Duration.ofMillis(20), () -> {
            try (Stream<String> processes = Files.lines(cgroup.dir().resolve(PROCESSES))) {
                if (processes.findAny().isPresent()) {
                    return false;
                }
                Files.delete(cgroup.dir());
                return true;
            } catch (IOException e) {
                throw new UncheckedIOException("cannot remove the cgroup " + cgroup.dir(), e);
            }
        });
    }

    @Override
    public void close() {
        Runtime.getRuntime().removeShutdownHook(hook);
        remove();
    }
}
