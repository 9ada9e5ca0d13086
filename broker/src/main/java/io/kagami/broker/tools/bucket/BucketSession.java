package io.kagami.broker.tools.bucket;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.round.LostCluster;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.log.disk.Disk;
import io.kagami.protocol.Printable;
import io.kagami.protocol.command.BucketOptions;
import io.kagami.protocol.command.Times;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What a subcommand works with: its bucket, the chosen cluster and the terminal. */
final class BucketSession implements AutoCloseable {
    private static final int CLUSTERS_SHOWN = 20;
    private static final int TOPICS_SHOWN = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(10);
    private static final Duration SHORT_PATIENCE = Duration.ofSeconds(15);

    private final BucketOptions options;
    private final BucketConfig config;
    private final ObjectStore store;
    private final ObjectStore impatient;
    private final Disk disk;
    private PrintStream out;
    private final PrintStream err;

    BucketSession(BucketOptions options, BucketCommand.Stores stores, Disk disk, PrintStream out, PrintStream err)
            throws IOException {
        this.options = options;
        this.config = new NamedBucket(options).config();
        ObjectStore opened = stores.open(config, options.versions);
        this.store = new RetryingStore(opened, PATIENCE, err::println);
        this.impatient = new RetryingStore(opened, SHORT_PATIENCE, err::println);
        this.disk = disk;
        this.out = out;
        this.err = err;
    }

    BucketOptions options() {
        return options;
    }

    BucketConfig config() {
        return config;
    }

    /** It retries through throttling and short outages. */
    ObjectStore store() {
        return store;
    }

    Points points() {
        return new Points(store);
    }

    /** For requests that the command can do without. */
    Points impatientPoints() {
        return new Points(impatient);
    }

    Disk disk() {
        return disk;
    }

    PrintStream out() {
        return out;
    }

    /** Leaves standard output to a JSON result. */
    void moveOutputToErr() {
        out = err;
    }

    void requireWritable() {
        if (options.versions) {
            throw CommandRefused.usage("--versions only applies to list, verify and recover");
        }
    }

    PrintStream err() {
        return err;
    }

    /** @param verb such as "Verified" */
    Progress progress(String verb, long totalBytes) {
        return new Progress(err, verb, totalBytes);
    }

    /** The points by prefix, oldest first, of all clusters or of those whose prefix begins with {@code --cluster}. */
    SortedMap<String, List<PointKey>> clusters() throws BucketException {
        String wanted = Objects.requireNonNullElse(options.cluster, "");
        List<String> prefixes = points().clusters();
        SortedMap<String, List<PointKey>> clusters = new TreeMap<>();
        for (String prefix : prefixes.contains(wanted) ? List.of(wanted) : prefixes) {
            List<PointKey> points = prefix.startsWith(wanted) ? points().available(prefix) : List.of();
            if (!points.isEmpty()) {
                clusters.put(prefix, points);
            }
        }
        return clusters;
    }

    /** The points of the one cluster that the options select, oldest first; never empty. */
    List<PointKey> history() throws BucketException {
        SortedMap<String, List<PointKey>> clusters = clusters();
        if (clusters.isEmpty()) {
            throw new CommandRefused(config.url() + " has no point"
                    + (options.cluster == null
                            ? ". Check the URL, including its prefix."
                            : " of the cluster " + Printable.of(options.cluster)
                                    + ". The list command shows its clusters.")
                    + (options.versions || config.isDirectory()
                            ? ""
                            : " If they were deleted from a versioned bucket, add --versions."));
        }
        if (clusters.size() > 1) {
            throw new CommandRefused(config.url() + " has several clusters. Choose one:"
                    + clusters.values().stream()
                            .limit(CLUSTERS_SHOWN)
                            .map(this::choice)
                            .collect(Collectors.joining())
                    + (clusters.size() > CLUSTERS_SHOWN
                            ? "\n  and " + (clusters.size() - CLUSTERS_SHOWN) + " more"
                            : ""));
        }
        return clusters.get(clusters.firstKey());
    }

    private String choice(List<PointKey> points) {
        PointKey newest = points.get(points.size() - 1);
        return "\n  --cluster " + Printable.of(newest.prefix()) + "  from "
                + Times.format(points.get(0).timeMs()) + " to " + Times.format(newest.timeMs()) + content(newest);
    }

    /** An unreadable point is left to the command that chooses it. */
    private String content(PointKey point) {
        try {
            ClusterImage image = PointState.withoutSecrets(points().read(point));
            List<String> topics = image.topics().values().stream()
                    .map(TopicImage::name)
                    .filter(name -> !OwnTopics.contains(name))
                    .sorted()
                    .toList();
            return LostCluster.of(points(), image)
                            .map(lost -> ", " + lacksDataOf(lost))
                            .orElse("")
                    + (topics.isEmpty()
                            ? ", no topics"
                            : ", topics: " + Printable.list(topics, Printable::of, TOPICS_SHOWN));
        } catch (BucketException | IllegalStateException e) {
            err.println("Warning: a point is unreadable: " + Printable.text(e.getMessage()));
            return "";
        }
    }

    /** What to say of a cluster that follows a {@link LostCluster}. */
    static String lacksDataOf(PointKey lost) {
        return "began with empty directories, and lacks the data of --cluster " + Printable.of(lost.prefix());
    }

    @Override
    public void close() {
        store.close();
    }
}
