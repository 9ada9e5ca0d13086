package io.kagami.it.soak;

import io.kagami.it.bench.ProcessUse;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Scraped;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** Measures the nodes every five seconds and after each episode, and appends the values to {@code samples.csv}. */
final class Sampler implements AutoCloseable {
    enum Measure {
        LAG_OFFSETS,
        LIVE_HEAP_MIB,
        RSS_MIB,
        OPEN_FILES,
        THREADS,
        /** The bucket's pools vary by dozens of threads, which could hide a leak elsewhere. */
        THREADS_OUTSIDE_BUCKET_POOLS,
        /** It grows until its records are dropped, so it has a limit instead of a level. */
        LARGEST_BUFFERED_LOG_MIB,
        /** The rest of a move's directory. */
        OTHER_FILES_MIB
    }

    /** @param moment the episode that has just ended, or empty for a periodic sample */
    record Sample(long second, int node, String moment, Measure measure, double value) {}

    /** A process of Kagami, which may restart. */
    record Node(LongSupplier pid, Supplier<Scraped> metrics) {}

    private static final Pattern LAG = Pattern.compile("kagami_(mirror_topic|mirror_push|move)_lag[{]");
    private static final Pattern LIVE_BYTES = Pattern.compile("(?m)^Total\\s+\\d+\\s+(\\d+)");

    private static final Set<String> BUCKET_POOLS = Set.of("bucket-io", "bucket-read", "upload");

    private final Map<Integer, Node> nodes;
    private final long startNanos = System.nanoTime();
    private final List<Sample> samples;
    private final ScheduledExecutorService timer = Executors.newScheduledThreadPool(3);
    private final List<Future<?>> tasks = new ArrayList<>();

    Sampler(KagamiCluster cluster, List<Sample> samples, Findings findings) {
        this(
                cluster.ids().stream()
                        .collect(Collectors.toMap(
                                id -> id,
                                id -> new Node(() -> cluster.node(id).pid(), () -> Scraped.of(cluster.node(id))))),
                samples,
                findings);
    }

    /** @param samples receives the samples from several threads */
    Sampler(Map<Integer, Node> nodes, List<Sample> samples, Findings findings) {
        this.nodes = nodes;
        this.samples = samples;
        Report.append("samples.csv", "second,node,moment,measure,value\n");
        for (int id : nodes.keySet()) {
            tasks.add(timer.scheduleWithFixedDelay(
                    () -> {
                        try {
                            sampleLag(id);
                            sampleProcess(id, "");
                        } catch (UncheckedIOException | IllegalStateException nodeIsDown) {
                            findings.count("missedSamples", 1);
                        }
                    },
                    0,
                    5,
                    TimeUnit.SECONDS));
        }
    }

    long seconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
    }

    /** The live heap needs a full collection, so it is measured only here. The histograms show what has grown. */
    void sampleAfter(String episode) {
        tasks.stream().filter(Future::isDone).forEach(Fill::get);
        String jcmd = Path.of(System.getProperty("java.home"), "bin/jcmd").toString();
        for (int id : nodes.keySet()) {
            sampleProcess(id, episode);
            Map<String, Long> threads = threadsByName(id);
            Report.append("threads-" + id + ".log", "After " + episode + " at " + seconds() + " s: " + threads + "\n");
            threads.keySet().removeAll(BUCKET_POOLS);
            add(
                    id,
                    episode,
                    Measure.THREADS_OUTSIDE_BUCKET_POOLS,
                    threads.values().stream().mapToInt(Long::intValue).sum());
            String histogram = Cli.run(jcmd, List.of("" + nodes.get(id).pid().getAsLong(), "GC.class_histogram"))
                    .ok()
                    .out();

            long bytes = Long.parseLong(LIVE_BYTES
                    .matcher(histogram)
                    .results()
                    .findFirst()
                    .orElseThrow()
                    .group(1));
            add(id, episode, Measure.LIVE_HEAP_MIB, bytes / 1048576.0);
            Report.append(
                    "heap-" + id + ".log",
                    histogram
                            .lines()
                            .limit(200)
                            .collect(Collectors.joining(
                                    "\n", "After " + episode + " at " + seconds() + " s, process ", "\n")));
        }
    }

    /** Counts the blocks in use, because index files are sparse. The listing shows what has grown. */
    void sampleDisk(int id, String moment, Path dir, Collection<TopicPartition> buffered) {
        // It reports a file that is deleted meanwhile as an error, and still prints the sums.
        String listing = Cli.run("du", List.of("-k", dir.toString())).out();
        Report.append("disk-" + id + ".log", "After " + moment + " at " + seconds() + " s\n" + listing);
        Map<Path, Double> mebibytes = listing.lines()
                .map(line -> line.split("\t", 2))
                .collect(Collectors.toMap(words -> Path.of(words[1]), words -> Long.parseLong(words[0]) / 1024.0));
        DoubleSummaryStatistics logs = mebibytes.keySet().stream()
                .filter(path -> buffered.stream().anyMatch(partition -> path.endsWith(partition.toString())))
                .mapToDouble(mebibytes::get)
                .summaryStatistics();
        add(id, "", Measure.LARGEST_BUFFERED_LOG_MIB, logs.getMax());
        add(id, moment, Measure.OTHER_FILES_MIB, mebibytes.get(dir) - logs.getSum());
    }

    private Map<String, Long> threadsByName(int id) {
        return Cli.run(
                        "ps",
                        List.of(
                                "-L",
                                "-o",
                                "comm=",
                                "-p",
                                "" + nodes.get(id).pid().getAsLong()))
                .ok()
                .out()
                .lines()
                .collect(Collectors.groupingBy(
                        name -> name.replaceAll("[-#\\d]+$", ""), TreeMap::new, Collectors.counting()));
    }

    private void sampleLag(int id) {
        nodes.get(id)
                .metrics()
                .get()
                .text()
                .lines()
                .filter(line -> LAG.matcher(line).lookingAt())
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .filter(Double::isFinite)
                .reduce(Double::sum)
                .ifPresent(lag -> add(id, "", Measure.LAG_OFFSETS, lag));
    }

    private void sampleProcess(int id, String moment) {
        long pid = nodes.get(id).pid().getAsLong();
        add(id, moment, Measure.RSS_MIB, ProcessUse.residentMiB(pid));
        add(id, moment, Measure.OPEN_FILES, ProcessUse.openFiles(pid));
        add(id, moment, Measure.THREADS, ProcessUse.threads(pid));
    }

    private synchronized void add(int id, String moment, Measure measure, double value) {
        long second = seconds();
        samples.add(new Sample(second, id, moment, measure, value));
        Report.append(
                "samples.csv", String.format(Locale.ROOT, "%d,%d,%s,%s,%.2f%n", second, id, moment, measure, value));
    }

    @Override
    public void close() {
        timer.shutdown();
    }
}
