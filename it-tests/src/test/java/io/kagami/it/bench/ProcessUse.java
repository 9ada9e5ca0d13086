package io.kagami.it.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** What a process has used, from {@code /proc}. Linux only. */
public final class ProcessUse {
    /** The share of one core that JIT compilation took, which shows how warm a system was. */
    static final String COMPILER_CPU = "JIT CPU %";

    /** Ticks of /proc: a hundred in a second on every Linux that runs a JVM. */
    private static final double TICKS_PER_SECOND = 100;

    private static final int STATE = 2;
    private static final int USER = 13;
    private static final int CHILDREN_USER = 15;

    private ProcessUse() {}

    /** CPU seconds of all its threads so far, user and system. */
    static double cpuSeconds(long pid) {
        return cpuSeconds(read(pid, "stat"));
    }

    /** @param stat content of /proc/PID/stat; the name in it may hold blanks and parentheses */
    static double cpuSeconds(String stat) {
        return cpuSeconds(stat, USER);
    }

    /** The system time follows the user time. */
    private static double cpuSeconds(String stat, int user) {
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return (Long.parseLong(fields[user - STATE]) + Long.parseLong(fields[user + 1 - STATE])) / TICKS_PER_SECOND;
    }

    /** CPU seconds of a JVM's compiler threads. On many cores, it omits the additional ones that have ended. */
    static double compilerSeconds(long pid) {
        try (Stream<Path> threads = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
            return threads.mapToDouble(ProcessUse::secondsIfCompiler).sum();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list the threads of process " + pid, e);
        }
    }

    private static double secondsIfCompiler(Path thread) {
        try {
            String stat = Files.readString(thread.resolve("stat"));
            return stat.contains(" CompilerThre") ? cpuSeconds(stat) : 0;
        } catch (IOException ended) {
            return 0;
        }
    }

    /** CPU seconds of the processes that this one has started and that have ended. */
    static double endedChildrenCpuSeconds() {
        return cpuSeconds(read(ProcessHandle.current().pid(), "stat"), CHILDREN_USER);
    }

    /** The bytes that its read calls have returned, whether from the disk or from the page cache. */
    static long readBytes(long pid) {
        return read(pid, "io")
                .lines()
                .filter(line -> line.startsWith("rchar:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("[^0-9]", "")))
                .findFirst()
                .orElseThrow();
    }

    /** Most memory that was ever resident, MiB. */
    static double peakMiB(long pid) {
        return statusMiB(read(pid, "status"), "VmHWM:");
    }

    /** As {@link #peakMiB}, or 0 if the process has ended. */
    static double peakMiBIfRunning(long pid) {
        try {
            String status = read(pid, "status");
            return status.contains("VmHWM:") ? statusMiB(status, "VmHWM:") : 0;
        } catch (UncheckedIOException ended) {
            return 0;
        }
    }

    /** Memory resident now, MiB; pages of mapped files count. */
    public static double residentMiB(long pid) {
        return statusMiB(read(pid, "status"), "VmRSS:");
    }

    /** Includes sockets. */
    public static int openFiles(long pid) {
        return entries(pid, "fd");
    }

    public static int threads(long pid) {
        return entries(pid, "task");
    }

    static List<String> commandLine(long pid) {
        return List.of(read(pid, "cmdline").split("\0"));
    }

    private static int entries(long pid, String directory) {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(pid), directory))) {
            return (int) entries.count();
        } catch (IOException e) {
            throw new UncheckedIOException("process " + pid + " cannot be measured; has it ended?", e);
        }
    }

    static double statusMiB(String status, String key) {
        return status.lines()
                .filter(line -> line.startsWith(key))
                .mapToDouble(line -> Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024.0)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no " + key + " in a process status"));
    }

    private static String read(long pid, String file) {
        try {
            return Files.readString(Path.of("/proc", Long.toString(pid), file));
        } catch (IOException e) {
            throw new UncheckedIOException("process " + pid + " cannot be measured; has it ended?", e);
        }
    }
}
