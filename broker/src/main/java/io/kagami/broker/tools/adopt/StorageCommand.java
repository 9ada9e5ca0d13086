package io.kagami.broker.tools.adopt;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.TopicConfigs;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.tools.adopt.core.AdoptionPlan;
import io.kagami.broker.tools.adopt.core.AdoptionPlan.Verdict;
import io.kagami.broker.tools.adopt.core.Journal;
import io.kagami.broker.tools.adopt.core.Journal.Way;
import io.kagami.log.StorageFault;
import io.kagami.protocol.command.Columns;
import io.kagami.raft.StoreFault;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * {@code adopt DIR... --config FILE [--old-config FILE] [--metadata DIR] [--move] [--yes]}: takes over the log directories of a stopped broker. Without
 * {@code --yes} it prints what it would do and changes nothing. Exit codes: 0 done, 1 refused or failed, 2 wrong usage.
 */
public final class StorageCommand {
    static final int OK = 0;
    static final int FAILED = 1;
    static final int USAGE = 2;

    private static final String HELP =
            "usage: kagami storage adopt DIR... --config FILE [--old-config FILE] [--metadata DIR] [--move] [--yes]\n"
                    + "Try 'kagami storage adopt --help'.";

    private final PrintStream out;
    private final AdoptArguments options;
    private final BrokerConfig config;
    private final Path target;
    private final List<String> notes = new ArrayList<>();

    private StorageCommand(PrintStream out, AdoptArguments options, BrokerConfig config) {
        this.out = out;
        this.options = options;
        this.config = config;
        this.target = config.logDirs().get(0).toAbsolutePath().normalize();
    }

    public static void main(String[] args) {
        int code = run(args, System.out, System.err);
        System.out.flush();
        System.err.flush();
        System.exit(code);
    }

    static int run(String[] args, PrintStream out, PrintStream err) {
        AdoptArguments options;
        try {
            options = AdoptArguments.parse(args);
        } catch (IllegalArgumentException e) {
            err.println("kagami storage: " + e.getMessage() + "\n" + HELP);
            return USAGE;
        }
        try (DirectoryLocks locks = new DirectoryLocks()) {
            BrokerConfig config = BrokerConfig.load(options.config(), List.of());
            ClusterReader.requireUsableOffline(
                    config.metadataDir(), config.cluster().standalone());
            config.warnings().forEach(warning -> err.println("Warning: " + warning));
            return new StorageCommand(out, options, config).run(locks);
        } catch (AdoptionFailed | ConfigFault | StorageFault | StoreFault e) {
            err.println("kagami: " + e.getMessage());
        } catch (IOException e) {
            err.println("kagami: " + e);
        }
        return FAILED;
    }

    private int run(DirectoryLocks locks) throws IOException {
        locks.take(target);
        Optional<Journal> unfinished = Adoption.pending(target);
        if (unfinished.isPresent()) {
            return resume(unfinished.get(), locks);
        }
        Source source = SourceReader.read(options.directories(), options.metadata(), locks);
        boolean inPlace = source.directories().contains(target);
        if (inPlace && source.kind().equals("Kagami")) {
            throw new AdoptionFailed(target + " is already this broker's log directory");
        }
        Way way = options.move() || inPlace ? Way.MOVE : Way.COPY;
        Map<String, String> oldConfig = options.oldConfig() == null ? Map.of() : OldDefaults.read(options.oldConfig());
        AdoptionPlan plan =
                AdoptionPlan.make(source.catalog(), source.logs(), inherited(source, oldConfig), new Destination());
        if (!plan.empty() && OldAccess.isRestricted(source.catalog(), oldConfig)) {
            OldAccess.requireClosed(config);
            notes.add("No ACL is adopted. Add the applications' rights with kagami acls add.");
        }
        print(source, plan, way);
        if (plan.empty()) {
            out.println("There is nothing to adopt.");
            return OK;
        }
        checkDisk(plan, way);
        if (!options.yes()) {
            out.println("Nothing has been changed. To apply this plan, run the command again with --yes.");
            return OK;
        }
        Journal journal = new Journal(
                way,
                source.directories().stream().map(Path::toString).toList(),
                source.clean(),
                plan.logs(),
                plan.records());
        Adoption adoption = adoption(out::println);
        Files.createDirectories(target);
        locks.take(target);
        adoption.begin(journal);
        adoption.finish(journal);
        out.println("Adopted. Start the broker with: kagami server --config " + options.config());
        return OK;
    }

    private Map<String, String> inherited(Source source, Map<String, String> oldConfig) {
        Map<String, String> old = new HashMap<>(oldConfig);
        if (options.oldConfig() == null) {
            notes.add("Topic defaults in the source broker's server.properties (log.retention.*, log.cleanup.policy,"
                    + " ...) are not stored in its log directories. If they differ from those in "
                    + options.config()
                    + ", pass that file with --old-config. Otherwise retention may delete data that the source kept.");
        }
        old.putAll(source.catalog().brokerConfigs());
        Map<String, String> inherited = OldDefaults.differing(old, config.topicDefaults());
        if (!inherited.isEmpty()) {
            notes.add(
                    "These source broker defaults become overrides on topics that do not set them: " + inherited + ".");
        }
        return inherited;
    }

    private int resume(Journal journal, DirectoryLocks locks) {
        List<String> named = options.directories().stream()
                .map(path -> path.toAbsolutePath().normalize().toString())
                .toList();
        if (!journal.sources().equals(named)) {
            throw new AdoptionFailed("an adoption of " + String.join(" ", journal.sources()) + " into " + target
                    + " is incomplete: specify the same directories to resume it");
        }
        out.println("Found an incomplete adoption: " + journal.logs().size() + " partitions.");
        if (!options.yes()) {
            out.println("Nothing has been changed. To resume it, run the command again with --yes.");
            return OK;
        }
        options.directories().forEach(locks::take);
        adoption(out::println).finish(journal);
        out.println("Adopted. Start the broker with: kagami server --config " + options.config());
        return OK;
    }

    private Adoption adoption(Consumer<String> progress) {
        return new Adoption(
                target,
                config.metadataDir(),
                config.nodeId(),
                config.clusterId(),
                InstantSource.system(),
                what -> progress.accept("  " + what));
    }

    private void checkDisk(AdoptionPlan plan, Way way) throws IOException {
        Path existing = target;
        while (!Files.exists(existing)) {
            existing = existing.getParent();
        }
        if (way == Way.COPY) {
            long needed = 0;
            for (Journal.Log log : plan.logs()) {
                needed += bytes(Path.of(log.path()));
            }
            long free = Files.getFileStore(existing).getUsableSpace();
            if (needed > free) {
                throw new AdoptionFailed("the copy needs " + needed + " bytes, and " + existing + " has " + free
                        + " free. Free disk space, or use --move");
            }
            return;
        }
        for (Journal.Log log : plan.logs()) {
            if (!Files.getFileStore(Path.of(log.path())).equals(Files.getFileStore(existing))) {
                throw new AdoptionFailed(log.path() + " is on another file system than " + target
                        + " and cannot be moved there: adopt without --move, which copies");
            }
        }
    }

    /** Of all files, the indexes too. */
    private static long bytes(Path directory) throws IOException {
        long bytes = 0;
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                bytes += Files.size(file);
            }
        }
        return bytes;
    }

    private void print(Source source, AdoptionPlan plan, Way way) {
        boolean inPlace = source.directories().contains(target);
        out.println(source.kind() + ", cluster " + source.catalog().clusterId() + ", "
                + (source.clean() ? "stopped cleanly" : "not stopped cleanly: log recovery will run at startup"));
        String how = way == Way.COPY ? "are copied to " : inPlace ? "stay in " : "are moved to ";
        out.println("Adopted files " + how + target + ".");
        List<List<String>> rows = plan.rows().stream()
                .map(row -> List.of(
                        row.name(),
                        Integer.toString(row.partitions()),
                        row.verdict() == Verdict.HERE ? "-" : Long.toString(row.bytes()),
                        word(row.verdict()),
                        row.why()))
                .toList();
        Columns.align(List.of("TOPIC", "PARTITIONS", "BYTES", "OUTCOME", "WHY"), rows)
                .forEach(out::println);
        notes.addAll(plan.notes());
        String theirs = source.catalog().clusterId();
        String here = new Destination().state().clusterId();
        String ours = here != null ? here : config.clusterId();
        if (!theirs.equals(ours)) {
            notes.add("This broker " + (ours == null ? "will generate a new cluster id" : "has the cluster id " + ours)
                    + ", not "
                    + theirs
                    + ". A mirror between it and a cluster that mirrored the old one will find no common offset and"
                    + " replicate everything again."
                    + (here == null
                            ? " To replace the old cluster, set cluster.id=" + theirs + " in " + options.config()
                                    + " before you adopt."
                            : ""));
        }
        notes.forEach(note -> out.println("Note: " + note));
    }

    private static String word(Verdict verdict) {
        return switch (verdict) {
            case ADOPT -> "adopt";
            case HERE -> "here";
            case REFUSE -> "refused";
            case LEAVE -> "left";
        };
    }

    /** This Kagami, as it is before the adoption. */
    private final class Destination implements AdoptionPlan.Target {
        private final ClusterState state = ClusterReader.read(config.metadataDir());

        @Override
        public ClusterState state() {
            return state;
        }

        @Override
        public Optional<String> problem(Map<String, String> configs) {
            return TopicConfigs.problem(configs);
        }

        @Override
        public boolean occupied(String directory, String sourcePath) {
            Path path = target.resolve(directory);
            return Files.exists(path) && !path.equals(Path.of(sourcePath));
        }
    }
}
