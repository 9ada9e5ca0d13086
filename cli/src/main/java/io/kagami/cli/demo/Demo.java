package io.kagami.cli.demo;

import io.kagami.cli.verify.Verification;
import io.kagami.cli.verify.VerifyReport;
import io.kagami.cli.verify.VerifyScope;
import io.kagami.cli.view.Bar;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.view.Table;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.security.ClientSecurity;
import io.kagami.protocol.security.MirrorLogin;
import io.kagami.protocol.status.FindingKind;
import io.kagami.protocol.status.StatusCode;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;

/**
 * The demo from start to end: a source, Kagami, a mirror between them, and the proof that both hold the same. Blocks; for one thread, but
 * {@link #close()} may be called by another when the process is told to end.
 */
public final class Demo implements AutoCloseable {
    /** The version of Apache Kafka that plays the source. */
    static final String SOURCE_VERSION = "4.4.0";

    /** A cleaner that runs at once and small; nothing is removed for its age, for the records' times are fixed. */
    static final Map<String, String> SOURCE_PROPS = Map.of(
            "log.cleaner.backoff.ms", "300",
            "log.cleaner.dedupe.buffer.size", "8388608",
            "log.retention.ms", "-1",
            "auto.create.topics.enable", "false");

    private static final String MIRROR = "demo";
    /** Covers a stop, which can wait for a coordinator and for partition leaders. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(105);

    private static final int FRAME_BYTES_MAX = 256 * 1024 * 1024;

    /**
     * @param source host:port of the user's own cluster, or null to start one
     * @param commandConfig the file that {@code security} was read from, or null
     * @param dir where data and logs go; exists
     * @param home the distribution that the server is started from
     * @param command how the user called this program, for the commands to try next
     * @param nodes of the destination
     * @param roundTrip whether the topics then move to Kagami and back
     * @param disaster whether a bank and a consistent failover replace the sample data and the comparison
     * @param undo whether a topic is then spoiled on Kafka, and returned to a point of the backup
     * @param move whether the sample data moves to a second Kafka, with no Kagami broker
     * @param stays whether both stay up after the check, so that there is something to try
     */
    public record Plan(
            String source,
            Path commandConfig,
            MirrorLogin security,
            Path dir,
            Path home,
            String command,
            int nodes,
            boolean roundTrip,
            boolean disaster,
            boolean undo,
            boolean move,
            boolean stays) {
        /** Runs a command of the distribution, which must succeed. */
        void runTool(String name, Path log, String... arguments) {
            List<String> line = new ArrayList<>(List.of(arguments));
            line.add(0, home.resolve("bin").resolve("kagami").toString());
            try (ChildJvm tool = ChildJvm.start(name, line, log)) {
                if (tool.exitCode(REQUEST_TIMEOUT.toMillis()) != 0) {
                    throw new DemoFailed(name + " failed:\n" + ChildJvm.tail(log, 20));
                }
            }
        }
    }

    private final Plan plan;
    private final Screen screen;
    private final Steps steps;
    private final EventLoopGroup group = Transports.newGroup(2, "demo");
    private volatile ForkedKafka kafka;
    private volatile ForkedKafka target;
    private volatile KagamiNodes kagami;
    private volatile boolean failedOver;

    public Demo(Plan plan, Screen screen) {
        this.plan = plan;
        this.screen = screen;
        this.steps = new Steps(screen);
    }

    /** Runs everything up to the table, and then the round trip, the undo or the failover, if the plan has one. True when all partitions are identical. */
    public boolean run() {
        steps.print("");
        steps.print(screen.bold("Kagami")
                + (plan.move()
                        ? " moves topics from one Kafka cluster to another, at the same offsets."
                        : " mirrors a Kafka cluster: same topics, same offsets, same bytes."));
        steps.print("");
        try {
            if (plan.disaster()) {
                disaster();
                return true;
            }
            if (plan.move()) {
                move();
                return true;
            }
            String source = plan.source();
            if (source == null) {
                source = startSource();
                fillSource(source);
            }
            List<String> topics = topics(source);
            if (topics.isEmpty()) {
                steps.print("  The source " + source
                        + " has no topics to mirror yet; new topics are mirrored automatically.");
            }
            startKagami();
            Map<TopicPartition, Long> sourceEnds = endOffsets(source, topics);
            mirror(source, topics);
            boolean identical = topics.isEmpty() || verify(sourceEnds);
            steps.print("");
            steps.print(
                    identical
                            ? "Every record batch is identical on source and destination. Total time: "
                                    + steps.elapsed() + "."
                            : screen.red("The destination differs from the source.") + " Total time: " + steps.elapsed()
                                    + ".");
            if (identical && plan.roundTrip()) {
                roundTrip(source);
            } else if (identical && plan.undo()) {
                undo(source);
            } else if (identical && plan.nodes() > 1 && plan.source() == null) {
                failOver(source);
            }
            if (plan.stays()) {
                whatNext(source);
            }
            return identical;
        } finally {
            steps.close();
        }
    }

    private String startSource() {
        steps.begin("Resolving the jars of Apache Kafka " + SOURCE_VERSION);
        List<String> said = new ArrayList<>();
        KafkaJars.classPath(SOURCE_VERSION, line -> {
            said.add(line);
            steps.show(List.of(line));
        });
        if (!said.isEmpty()) {
            steps.done("Resolved the jars of Apache Kafka " + SOURCE_VERSION);
        }
        steps.begin("Starting Apache Kafka " + SOURCE_VERSION + " as the source");
        kafka = ForkedKafka.start(
                new ForkedKafka.Options(SOURCE_VERSION, 1, plan.dir().resolve("source"), SOURCE_PROPS, "512m"));
        steps.done("Started the source, Apache Kafka " + SOURCE_VERSION + ", at " + kafka.bootstrap());
        return kafka.bootstrap();
    }

    private void fillSource(String source) {
        steps.begin("Producing sample data to " + SampleData.topics().size() + " topics");
        Map<String, Double> done = new LinkedHashMap<>();
        SampleData.topics().forEach(topic -> done.put(topic, 0.0));
        try (Wire wire = connect(source)) {
            new SampleData(new SourceWriter(wire), (topic, fraction) -> {
                        done.put(topic, fraction);
                        steps.show(bars(done));
                    })
                    .write();
        }
        steps.done("Produced sample data: all codecs, transactions, tombstones, a compacted topic");
    }

    private List<String> bars(Map<String, Double> done) {
        List<String> lines = new ArrayList<>();
        done.forEach((topic, fraction) ->
                lines.add(String.format("%-10s ", topic) + Bar.of(fraction, 30, screen.unicode())));
        return lines;
    }

    private void startKagami() {
        steps.begin("Starting Kagami as the destination");
        kagami = KagamiNodes.start(
                plan.home(),
                plan.dir().resolve("kagami"),
                plan.nodes(),
                plan.undo() ? Undo.createBucket(plan) : plan.security().brokerConfig());
        steps.done("Started the destination, " + (plan.nodes() == 1 ? "Kagami" : plan.nodes() + " Kagami nodes")
                + ", at " + kagami.bootstrap());
    }

    /** What a mirror of everything takes: not the internal topics, nor those that begin with two underscores. */
    private List<String> topics(String source) {
        try (Wire wire = connect(source)) {
            ClusterMetadata metadata = wire.metadata(null);
            return metadata.topics().values().stream()
                    .filter(topic -> !topic.internal() && !topic.name().startsWith("__"))
                    .map(ClusterMetadata.Topic::name)
                    .sorted()
                    .toList();
        }
    }

    private void mirror(String source, List<String> topics) {
        steps.begin("Mirroring " + Numbers.of(topics.size(), "topic"));
        try (Wire wire = connect(kagami.bootstrap())) {
            MirrorRun run = new MirrorRun(wire, MIRROR, screen, steps);
            // The demo's broker listens on loopback and has no authorizer.
            run.start(source, plan.security(), Map.of("acls.exclude", "*"));
            int partitions = partitions(source, topics);
            try {
                run.untilCaughtUp(topics.size(), partitions, () -> true);
            } catch (Refused | DemoFailed e) {
                throw new DemoFailed(e.getMessage() + "\n" + kagami.logTails(), e);
            }
            steps.done("Mirrored " + Numbers.of(topics.size(), "topic") + ", " + Numbers.of(partitions, "partition")
                    + ", " + Numbers.bytes(run.bytes()) + "; lag is 0");
        }
    }

    private int partitions(String source, List<String> topics) {
        try (Wire wire = connect(source)) {
            return topics.isEmpty()
                    ? 0
                    : wire.metadata(topics).topics().values().stream()
                            .mapToInt(topic -> topic.partitions().size())
                            .sum();
        }
    }

    /** Runs {@code kagami mirrors verify}. The demo's broker has no authorizer, so only the records decide. */
    private boolean verify(Map<TopicPartition, Long> sourceEnds) {
        steps.begin("Comparing every record batch with the source");
        VerifyReport report;
        try (Wire wire = connect(kagami.bootstrap())) {
            report = new Verification(
                            wire,
                            VerifyScope.all(MIRROR),
                            steps::print,
                            progress -> steps.show(List.of(Numbers.bytes(progress.bytes()) + " compared")))
                    .run();
        }
        steps.done("Compared source and destination byte for byte");
        steps.print("");
        List<String> topics = sourceEnds.keySet().stream()
                .map(TopicPartition::topic)
                .distinct()
                .toList();
        List<MirrorFinding> problems = Stream.concat(
                        report.findings().stream().filter(this::concernsTheCopy),
                        behind(sourceEnds, endOffsets(kagami.bootstrap(), topics)).stream())
                .toList();
        print(report.table(), problems);
        return problems.isEmpty();
    }

    private Map<TopicPartition, Long> endOffsets(String cluster, List<String> topics) {
        try (Wire wire = connect(cluster)) {
            return topics.isEmpty() ? Map.of() : new Offsets(wire).ends(wire.metadata(topics));
        }
    }

    /** A source may be written to during the demo, but the destination must have what it had before the mirror started. */
    static List<MirrorFinding> behind(Map<TopicPartition, Long> sourceEnds, Map<TopicPartition, Long> ends) {
        return sourceEnds.entrySet().stream()
                .filter(source -> ends.getOrDefault(source.getKey(), 0L) < source.getValue())
                .sorted(Comparator.comparing(source -> source.getKey().toString()))
                .map(source -> FindingKind.LAG.of(
                        Severity.ERROR,
                        source.getKey().topic(),
                        StatusCode.WAITING.of(
                                "reason",
                                "partition " + source.getKey().partition() + " has not reached offset "
                                        + source.getValue() + ", where the source ended before the mirror started")))
                .toList();
    }

    /** Only a user's source may have received records since the mirror caught up. */
    private boolean concernsTheCopy(MirrorFinding finding) {
        return Stream.of(FindingKind.RECORDS, FindingKind.PARTITIONS, FindingKind.NO_MATCH)
                        .anyMatch(finding::is)
                || (plan.source() == null && (finding.is(FindingKind.LAG) || finding.is(FindingKind.LOG_START)));
    }

    private void print(Table table, List<MirrorFinding> problems) {
        boolean heading = true;
        for (String line : table.lines()) {
            String coloured = problems.isEmpty() ? screen.green(line) : line;
            steps.print("  " + (heading ? screen.bold(line) : coloured));
            heading = false;
        }
        problems.stream().limit(20).forEach(problem -> steps.print("  " + screen.red(FindingLines.line(problem))));
    }

    private void roundTrip(String source) {
        steps.print("");
        try (Wire from = connect(source);
                Wire to = connect(kagami.bootstrap())) {
            new RoundTrip(from, to, MIRROR, screen, steps).run();
            export();
        } catch (Refused | DemoFailed e) {
            throw new DemoFailed(e.getMessage() + "\n" + kagami.logTails(), e);
        }
        steps.print("");
        steps.print("The topics are back on Apache Kafka at identical offsets. Total time: " + steps.elapsed() + ".");
    }

    private void undo(String source) {
        steps.print("");
        try (Wire from = connect(source);
                Wire to = connect(kagami.bootstrap())) {
            new Undo(plan, from, to, MIRROR, steps).run(kagami.bootstrap());
        } catch (Refused | DemoFailed e) {
            throw new DemoFailed(e.getMessage() + "\n" + kagami.logTails(), e);
        }
        steps.print("");
        steps.print(
                "The earlier state is back on Apache Kafka at identical offsets. Total time: " + steps.elapsed() + ".");
    }

    private void export() {
        steps.begin("Exporting topic payments as Kafka log files");
        Path output = plan.dir().resolve("kagami").resolve("export");
        plan.runTool(
                "The export",
                output.resolveSibling("export.log"),
                "storage",
                "export",
                output.toString(),
                "--topics",
                "payments",
                "--bootstrap-server",
                kagami.bootstrap());
        steps.done("Exported payments as Kafka log files, the alternative to a costly push");
    }

    private void failOver(String source) {
        steps.print("");
        try (Wire from = connect(source);
                Wire to = connect(kagami.bootstrap())) {
            new FailoverDrill(from, to, steps).run(MIRROR, kagami, () -> kafka.kill(1));
        } catch (Refused | DemoFailed e) {
            throw new DemoFailed(e.getMessage() + "\n" + kagami.logTails(), e);
        }
        failedOver = true;
        steps.print("");
        steps.print("The consumer group skipped no record and read none twice. Total time: " + steps.elapsed() + ".");
    }

    private void disaster() {
        String source = startSource();
        startKagami();
        try (Wire from = connect(source);
                Wire to = connect(kagami.bootstrap())) {
            new Disaster(kafka, from, to, MIRROR, screen, steps).run(plan.security());
        } catch (Refused | DemoFailed e) {
            throw new DemoFailed(e.getMessage() + "\n" + kagami.logTails(), e);
        }
        failedOver = true;
        steps.print("");
        steps.print("The books balance: each transfer that reached Kagami is booked exactly once.");
        steps.print("Transfers that the source had not sent yet are lost whole. Total time: " + steps.elapsed() + ".");
        if (plan.stays()) {
            whatNext(source);
        }
    }

    private void move() {
        String source = startSource();
        fillSource(source);
        steps.begin("Starting a second Apache Kafka as the target");
        target = ForkedKafka.start(
                new ForkedKafka.Options(SOURCE_VERSION, 1, plan.dir().resolve("target"), SOURCE_PROPS, "512m"));
        steps.done("Started the target, Apache Kafka " + SOURCE_VERSION + ", at " + target.bootstrap());
        try (Wire from = connect(source);
                Wire to = connect(target.bootstrap())) {
            new KafkaMove(plan, from, to, screen, steps).run();
        }
        steps.print("");
        steps.print("The topics are on the new cluster at identical offsets. Total time: " + steps.elapsed() + ".");
        if (plan.stays()) {
            steps.print("");
            steps.print("Try next, in another terminal:");
            Stream.of(source, target.bootstrap())
                    .forEach(cluster ->
                            steps.print("  " + plan.command() + " groups --describe --bootstrap-server " + cluster));
            steps.print("");
        }
    }

    private void whatNext(String source) {
        String at = " --bootstrap-server " + kagami.bootstrap();
        steps.print("");
        steps.print("Try next, in another terminal:");
        if (failedOver) {
            steps.print("  " + plan.command() + " mirrors receipt " + MIRROR + at);
            steps.print("  " + plan.command() + " topics --describe" + at);
            steps.print("  " + plan.command() + " groups --describe" + at);
        } else {
            whatNextWhileMirroring(source, at);
        }
        steps.print("  curl " + kagami.metrics());
        steps.print(screen.dim((failedOver ? "" : "Source " + source + ", ") + "Kagami " + kagami.bootstrap()
                + ", data and logs in " + plan.dir()));
        steps.print("");
    }

    private void whatNextWhileMirroring(String source, String at) {
        if (plan.roundTrip()) {
            steps.print("  " + plan.command() + " mirrors receipt " + MIRROR + at);
        }
        steps.print("  " + plan.command() + " mirrors describe --watch" + at);
        steps.print("  " + plan.command() + " topics --describe" + at);
        steps.print("  " + plan.command() + " groups --describe --bootstrap-server " + source
                + (plan.commandConfig() == null
                        ? ""
                        : " --command-config " + plan.commandConfig().toAbsolutePath()));
        if (plan.source() == null) {
            steps.print("  kcat -C -b " + kagami.bootstrap() + " -t orders -o beginning -c 3 -f '%o %k %s\\n'");
            steps.print("  " + plan.command() + " mirrors failover " + MIRROR + " --topics orders" + at);
        }
    }

    /**
     * Connects to nothing yet.
     *
     * @throws IllegalArgumentException when it is no list of host:port
     */
    public static void checkAddress(String bootstrap) {
        EventLoopGroup group = Transports.newGroup(1, "demo-check");
        try {
            new NettyClusterClient(options(bootstrap), group).close();
        } finally {
            group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    private static ClientOptions options(String bootstrap) {
        return new ClientOptions(
                List.of(bootstrap.split(",")),
                "kagami-demo",
                REQUEST_TIMEOUT,
                Duration.ofSeconds(10),
                -1,
                FRAME_BYTES_MAX);
    }

    private Wire connect(String bootstrap) {
        boolean usersSource = bootstrap.equals(plan.source());
        ClientOptions options =
                options(bootstrap).withSecurity(usersSource ? plan.security().client() : ClientSecurity.PLAINTEXT);
        try {
            return new Wire(new NettyClusterClient(options, group), options, usersSource ? "--source" : null);
        } catch (IllegalArgumentException e) {
            throw new DemoFailed("--source: " + e.getMessage(), e);
        }
    }

    /** Whether the demo has killed the source and stopped the mirror. */
    public boolean failedOver() {
        return failedOver;
    }

    /** False when a child has ended by itself. */
    public boolean healthy() {
        return (plan.move() ? target.running(1) : kagami.alive()) && (kafka == null || failedOver || kafka.running(1));
    }

    /** Ends the children: first the mirror, then its source. */
    @Override
    public synchronized void close() {
        if (kagami != null) {
            kagami.close();
        }
        if (target != null) {
            target.close();
        }
        if (kafka != null) {
            kafka.close();
        }
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    /** Removes what the demo has put into the directory, and the directory when nothing else is in it. */
    public static void clean(Path dir) throws IOException {
        for (String part : List.of("source", "target", "kagami")) {
            Utils.delete(dir.resolve(part).toFile());
        }
        try (Stream<Path> left = Files.list(dir)) {
            if (left.findAny().isPresent()) {
                return;
            }
        }
        Files.delete(dir);
    }
}
