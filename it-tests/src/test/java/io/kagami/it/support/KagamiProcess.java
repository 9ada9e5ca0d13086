package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.Failpoint;
import io.kagami.protocol.PrivateApi;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Our broker as a user runs it: {@code bin/kagami server --config FILE} of the distribution in a process of its own, with Netty's
 * leak detector tracking every buffer, and a small heap. It keeps its data and its port over restarts. When it is closed, its log must hold
 * neither a leak nor an exception that nobody caught.
 */
public final class KagamiProcess implements AutoCloseable {
    private static final Duration START = Duration.ofMinutes(2);
    private static final Duration STOP = Duration.ofSeconds(60);

    /** What never may be in the log, whatever a test did to the broker. */
    private static final Pattern ALARM = Pattern.compile(
            "LEAK:|Exception in thread|exceptionCaught\\(\\)"
                    + " event|uncaught|AssertionError|NullPointerException|IllegalStateException"
                    + "|IndexOutOfBounds|ClassCastException|ConcurrentModification|OutOfMemory|IllegalReferenceCount|StackOverflow|BufferUnderflow",
            Pattern.CASE_INSENSITIVE);

    /** Halves the CPU time of a start; the benchmark and the demo run the launcher's own choice. */
    private static final String FIRST_COMPILER = "-XX:TieredStopAtLevel=1 ";

    /** The settings that the build gives to the test's own JVM. */
    private static final String LEAK_DETECTION = System.getProperties().stringPropertyNames().stream()
            .filter(name -> name.startsWith("io.netty.leakDetection."))
            .map(name -> "-D" + name + "=" + System.getProperty(name) + " ")
            .collect(Collectors.joining());

    /** Retention is off because the records of tests have old timestamps. */
    private static final Map<String, String> TEST_DEFAULTS = Map.of(
            "offsets.topic.num.partitions",
            "4",
            "transaction.state.log.num.partitions",
            "4",
            "mirror.state.topic.num.partitions",
            "4",
            "group.initial.rebalance.delay.ms",
            "0",
            "log.retention.ms",
            "-1");

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final String name;
    private final Path dir;
    private final Path log;
    private final int port = Ports.free();
    private final int metricsPort = Ports.free();
    private final String heap;
    private final Map<String, String> config = new LinkedHashMap<>();
    private int firstAlarmLine;
    private Path distribution = Checkout.distribution();
    private String jvmOptions = "";
    private Map<String, String> environment = Map.of();
    private Path archiveToCreate;
    private String failpointOption = "";
    private int filesMax;
    private boolean asShipped;
    private volatile Process process;

    private KagamiProcess(String name, String heap, Map<String, String> config) {
        this.name = name;
        this.heap = heap;
        this.dir = TestDirs.fresh("kagami-" + name);
        this.log = dir.resolve("kagami.log");
        this.config.put("node.id", "1");
        this.config.put("listeners", "PLAINTEXT://127.0.0.1:" + port);
        this.config.put("log.dirs", data().toString());
        this.config.put("metrics.listener", "http://127.0.0.1:" + metricsPort);
        this.config.putAll(TEST_DEFAULTS);
        this.config.putAll(config);
    }

    public static KagamiProcess start(String name) {
        return start(name, Map.of());
    }

    /** @param config added to a small default configuration */
    public static KagamiProcess start(String name, Map<String, String> config) {
        KagamiProcess kagami = stopped(name, config);
        kagami.start();
        return kagami;
    }

    /** Everything but the process. */
    public static KagamiProcess stopped(String name, Map<String, String> config) {
        return stopped(name, "256m", config);
    }

    public static KagamiProcess stopped(String name, String heap, Map<String, String> config) {
        return new KagamiProcess(name, heap, config);
    }

    /** What every later start may have of open files and connections. */
    public KagamiProcess filesMax(int most) {
        filesMax = most;
        return this;
    }

    /** Later starts have the product's defaults and the launcher's JVM options, instead of those that make tests fast. Buffers are sampled for leaks. */
    public KagamiProcess asShipped() {
        asShipped = true;
        config.keySet().removeAll(TEST_DEFAULTS.keySet());
        config.keySet().removeAll(KagamiCluster.SHORT_SESSIONS.keySet());
        return this;
    }

    /** Sets additional JVM options for every later start. */
    public KagamiProcess jvmOptions(List<String> options) {
        jvmOptions = String.join(" ", options);
        return this;
    }

    /** Sets additional environment variables for every later start. */
    public KagamiProcess environment(Map<String, String> variables) {
        environment = variables;
        return this;
    }

    /** Sets the distribution that every later start runs, such as that of an earlier release. What the previous one logged is no alarm. */
    public void distribution(Path directory) {
        firstAlarmLine = (int) logText().lines().count();
        distribution = directory;
    }

    /** Writes the configuration file. */
    public Path configFile() {
        try {
            return Files.write(
                    dir.resolve("kagami.properties"),
                    config.entrySet().stream()
                            .map(e -> e.getKey() + "=" + e.getValue())
                            .toList());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the configuration in " + dir, e);
        }
    }

    /** Starts the process on its data and port and waits until it says that it is ready. */
    public void start() {
        spawn();
        awaitReady();
    }

    /** Starts the process and returns at once. */
    public void spawn() {
        Path program = distribution.resolve("bin/kagami");
        assertThat(program)
                .as("the distribution; build it with mvn -pl cli -am package")
                .exists();
        try {
            Path file = configFile();
            List<String> command = new ArrayList<>(List.of(program.toString(), "server", "--config", file.toString()));
            if (filesMax > 0) {
                command.addAll(0, List.of("sh", "-c", "ulimit -n " + filesMax + "; exec \"$0\" \"$@\""));
            }
            ProcessBuilder builder = new ProcessBuilder(command)
                    .directory(dir.toFile())
                    .redirectErrorStream(true)
                    .redirectInput(new File("/dev/null"))
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
            builder.environment().putAll(environment);
            if (asShipped) {
                // Otherwise a full collection leaves dead space, which a histogram counts as int arrays.
                String compactAll = "-XX:MarkSweepDeadRatio=0";
                builder.environment()
                        .put(
                                "KAGAMI_JVM_OPTS",
                                "-Dio.netty.leakDetection.level=simple " + compactAll + " " + jvmOptions);
            } else {
                builder.environment().put("KAGAMI_HEAP_OPTS", "-Xms" + heap + " -Xmx" + heap);
                builder.environment()
                        .put(
                                "KAGAMI_JVM_OPTS",
                                LEAK_DETECTION + "-XX:MaxDirectMemorySize=256m " + FIRST_COMPILER + jvmOptions + " "
                                        + failpointOption + " " + archiveOptions());
            }
            process = builder.start();
            Process started = process;
            Runtime.getRuntime().addShutdownHook(new Thread(started::destroyForcibly, "end-" + name));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start Kagami in " + dir, e);
        }
    }

    private String archiveOptions() throws IOException {
        if (archiveToCreate != null) {
            return "-XX:ArchiveClassesAtExit=" + archiveToCreate + " " + ServerArchive.QUIET;
        }
        return distribution.equals(Checkout.distribution()) ? ServerArchive.options() : "";
    }

    /** The process writes a class-data archive when it exits, instead of using the shared one. */
    void archiveClassesTo(Path archive) {
        archiveToCreate = archive;
    }

    public void awaitReady() {
        Eventually.within(START).until(() -> {
            if (!process.isAlive()) {
                throw new AssertionError(
                        "Kagami ended with " + process.exitValue() + " while starting:\n" + logTail(40));
            }
            return httpStatus("/health/ready") == 200;
        });
    }

    public String bootstrap() {
        return "127.0.0.1:" + port;
    }

    public int port() {
        return port;
    }

    public Path data() {
        return dir.resolve("data");
    }

    public Path dir() {
        return dir;
    }

    public Path log() {
        return log;
    }

    boolean alive() {
        return process != null && process.isAlive();
    }

    public long pid() {
        return process.pid();
    }

    public String logText() {
        try {
            return Files.exists(log) ? new String(Files.readAllBytes(log), StandardCharsets.UTF_8) : "";
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }

    public String logTail(int lines) {
        List<String> all = logText().lines().toList();
        return String.join("\n", all.subList(Math.max(0, all.size() - lines), all.size()));
    }

    /** Status of a path of the metrics listener; -1 while nothing answers there. */
    public int httpStatus(String path) {
        try {
            return http(path).statusCode();
        } catch (UncheckedIOException notYet) {
            return -1;
        }
    }

    public HttpResponse<String> http(String path) {
        try {
            return HTTP.send(
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + metricsPort + path))
                            .timeout(Duration.ofSeconds(10))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** SIGTERM; must end by itself, cleanly and within seconds. */
    public void sigterm() {
        process.destroy();
        assertThat(ended(STOP))
                .as("Kagami ends within %s after SIGTERM; log:\n%s", STOP, logTail(20))
                .isTrue();
        assertThat(process.exitValue()).as("exit code after SIGTERM").isIn(0, 143);
    }

    /** SIGKILL, and waits until the process is gone. */
    public void kill9() {
        process.destroyForcibly();
        assertThat(ended(STOP)).as("a killed process is gone").isTrue();
    }

    /** SIGSTOP, and SIGCONT after that time: as when its machine is moved. */
    public void standStill(Duration time) {
        long until = System.nanoTime() + time.toNanos();
        pause();
        Eventually.within(time.multipliedBy(2)).until(() -> System.nanoTime() >= until);
        resume();
    }

    /** SIGSTOP. */
    public void pause() {
        signal("STOP");
    }

    /** SIGCONT. */
    public void resume() {
        signal("CONT");
    }

    /** Waits until the process has ended by itself, and returns its exit code. */
    public int awaitExit() {
        assertThat(ended(START)).as("Kagami ends; log:\n%s", logTail(20)).isTrue();
        return process.exitValue();
    }

    private void signal(String name) {
        Cli.run("kill", List.of("-" + name, "" + pid()));
    }

    /** Of the next start: the process halts where the failpoint is; null for none. */
    public void failpoint(String name) {
        failpointOption = name == null ? "" : "-Dkagami.failpoint=" + name;
    }

    /** Waits until the process has halted at its failpoint. */
    public void awaitFailpoint() {
        assertThat(ended(START)).as("it reached its failpoint").isTrue();
        assertThat(process.exitValue()).isEqualTo(Failpoint.EXIT_CODE);
    }

    public void restart() {
        sigterm();
        start();
    }

    private boolean ended(Duration most) {
        try {
            return process.waitFor(most.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Lines of the log that report a leak or a bug, with a few lines that follow each. */
    public List<String> alarms() {
        List<String> lines = logText().lines().toList();
        List<String> alarms = new ArrayList<>();
        for (int i = firstAlarmLine; i < lines.size(); i++) {
            if (ALARM.matcher(lines.get(i)).find()) {
                alarms.add(String.join("\n", lines.subList(i, Math.min(lines.size(), i + 12))));
            }
        }
        return alarms;
    }

    /** A collected buffer that nobody released is reported at the next allocation: collects, and makes the broker allocate. */
    public void provokeLeakReports() {
        Cli.run(Path.of(System.getProperty("java.home"), "bin/jcmd").toString(), List.of("" + pid(), "GC.run"));
        try (RawKafka kafka = new RawKafka(bootstrap())) {
            for (int i = 0; i < 20; i++) {
                kafka.send(
                        RawKafka.address(bootstrap()), ApiKeys.API_VERSIONS, (short) 0, new ApiVersionsRequestData());
            }
        }
    }

    /** Stops the process if it runs, and holds its log against the promises. */
    @Override
    public void close() {
        if (process != null && process.isAlive()) {
            provokeLeakReports();
            sigterm();
        }
        assertThat(alarms()).as("leaks and bugs in %s", log).isEmpty();
    }

    // the operator's commands; a process for each is what DistributionIT and ReadmeIT are about

    /** Creates a mirror of that source; {@code extra} are lines of its configuration. */
    public void createMirror(String mirror, String sourceBootstrap, String... extra) {
        try (Operator operator = new Operator(this)) {
            operator.create(mirror, sourceBootstrap, extra);
        }
    }

    public void startTopics(String mirror, String topics) {
        try (Operator operator = new Operator(this)) {
            operator.done(PrivateApi.START_MIRROR_TOPICS, mirror, topics);
        }
    }

    /** State of every partition of a mirror, by {@code topic-partition}. */
    public Map<String, String> states(String mirror) {
        Map<String, String> states = new TreeMap<>();
        try (Operator operator = new Operator(this)) {
            operator.describe(mirror).topics().forEach(topic -> topic.partitions()
                    .forEach(p -> states.put(topic.topic() + "-" + p.partition(), p.state())));
        }
        return states;
    }

    /** {@code bin/kagami mirrors}, as a user types it. */
    public Cli.Result mirrors(String... args) {
        List<String> all = new ArrayList<>(List.of("mirrors"));
        all.addAll(List.of(args));
        boolean subcommand = args.length > 0 && !args[0].startsWith("-");
        all.addAll(subcommand ? 2 : 1, List.of("--bootstrap-server", bootstrap()));
        return Cli.run(Checkout.distribution().resolve("bin/kagami").toString(), all);
    }

    /** Takes effect at the next start. */
    public void configure(String key, String value) {
        config.put(key, value);
    }

    /** Later starts have the key's default. */
    public void unset(String key) {
        config.remove(key);
    }
}
