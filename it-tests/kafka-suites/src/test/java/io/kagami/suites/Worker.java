package io.kagami.suites;

import io.kagami.broker.KagamiHost;
import io.kagami.cli.demo.KafkaJars;
import io.kagami.suites.Result.Verdict;
import io.kagami.suites.host.Nodes;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;

/**
 * A {@link Runner} and its host, in a network namespace that has only loopback, because some tests dial made-up hosts. After a failure they are replaced,
 * since a failed test may leave clients behind that fail the next.
 */
final class Worker implements AutoCloseable {
    enum Broker {
        KAGAMI,
        KAFKA
    }

    /**
     * @param methods a regular expression
     * @param id of one case, or empty
     */
    record Task(String className, String methods, String id) {}

    /** Beyond the timeout of a test, which cannot end one that ignores interrupts. */
    private static final long SILENCE_MINUTES = 6;

    private static final Path DISTRIBUTION = Path.of(System.getProperty("kagami.root"), "cli/target/kagami");
    private static final String OWN_CLASSES =
            Worker.class.getProtectionDomain().getCodeSource().getLocation().getPath();
    private static final List<String> SHORT_LIVED = List.of(
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-Xmx2g",
            "-Xmn128m",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xlog:disable",
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "--add-exports=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
            "-Djava.net.preferIPv4Stack=true",
            "-Dlog4j2.configurationFile=log4j2-suites.properties");

    private final Broker broker;
    private final Suite suite;
    private final Path directory;

    /** Null unless it runs. */
    private Process runner;

    Worker(Broker broker, Suite suite, Path directory) {
        this.broker = broker;
        this.suite = suite;
        this.directory = directory.toAbsolutePath();
    }

    void run(Task task, Consumer<Result> results) throws IOException {
        if (runner == null) {
            runner = start();
        }
        new PrintWriter(runner.outputWriter(StandardCharsets.UTF_8), true)
                .println(String.join("\t", task.className(), task.methods(), task.id()));
        boolean failed = false;
        String line;
        while ((line = readLine()) != null && !line.isEmpty()) {
            Result result = Result.parse(line);
            failed |= result.is(Verdict.FAILED);
            results.accept(result);
        }
        if (line == null) {
            results.accept(
                    new Result(Verdict.FAILED, task.className(), "", task.id(), 0, "hung or ended; see " + directory));
        }
        if (failed || line == null) {
            close();
        }
    }

    private String readLine() throws IOException {
        Process watched = runner;
        CompletableFuture<Void> read = new CompletableFuture<Void>().orTimeout(SILENCE_MINUTES, TimeUnit.MINUTES);
        read.exceptionally(silence -> {
            watched.destroyForcibly();
            return null;
        });
        try {
            return watched.inputReader(StandardCharsets.UTF_8).readLine();
        } finally {
            read.complete(null);
        }
    }

    private Process start() throws IOException {
        List<String> command = new ArrayList<>(
                List.of("unshare", "--net", "--map-root-user", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"));
        command.addAll(java(jars(suite.release())));
        command.addAll(List.of(
                "-ea",
                "-XX:+EnableDynamicAgentLoading",
                "-Djdk.attach.allowAttachSelf=true",
                "-Djunit.jupiter.extensions.autodetection.enabled=true",
                "-Djunit.jupiter.execution.timeout.default=5m"));
        List.of("lang", "util", "io", "nio")
                .forEach(name -> command.add("--add-opens=java.base/java." + name + "=ALL-UNNAMED"));
        command.add(Runner.class.getName());
        command.addAll(host());
        command.add(directory.resolve("nodes.log").toString());
        return new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("tests.log").toFile()))
                .start();
    }

    /** The control is the latest Kafka, also for older tests. */
    private List<String> host() throws IOException {
        List<String> kafka = jars(Suite.LATEST);
        List<String> command = java(broker == Broker.KAFKA ? kafka : List.of(DISTRIBUTION + "/lib/*"));
        command.addAll(
                switch (broker) {
                    case KAFKA -> List.of("io.kagami.suites.host.KafkaHost");
                    case KAGAMI ->
                        List.of(
                                "--add-opens=java.base/java.lang.reflect=ALL-UNNAMED",
                                "--add-exports=java.base/jdk.internal.ref=ALL-UNNAMED",
                                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                                "-ea:io.kagami...",
                                "-Dio.netty.jfr.enabled=false",
                                "-Dio.netty.leakDetection.level=disabled",
                                "-Dlogback.configurationFile=" + DISTRIBUTION + "/conf/logback.xml",
                                "-D" + Nodes.PLUGINS + "="
                                        + kafka.stream()
                                                .filter(
                                                        jar -> jar.matches(
                                                                ".*/(kafka(?!-clients-[\\d.]+jar)|scala-|junit-jupiter-api|junit-platform-commons|opentest4j)[^/]*"))
                                                .collect(Collectors.joining(",")),
                                KagamiHost.class.getName());
                });
        return command;
    }

    private List<String> java(List<String> jars) throws IOException {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(SHORT_LIVED);
        // Only cryptography repays the optimizing compiler.
        command.addAll(
                suite.name().equals("security")
                        ? List.of(
                                "-XX:+UnlockDiagnosticVMOptions",
                                "-XX:-DisplayVMOutput",
                                "-XX:CompilerDirectivesFile=" + OWN_CLASSES + "/compiler-directives.json")
                        : List.of("-XX:TieredStopAtLevel=1"));
        command.addAll(List.of(
                "-Djava.io.tmpdir=" + Files.createDirectories(directory.resolve("tmp")),
                "-cp",
                OWN_CLASSES + File.pathSeparator + String.join(File.pathSeparator, jars)));
        return command;
    }

    private static List<String> jars(String release) {
        return KafkaJars.classPath("suites-" + release, System.err::println);
    }

    @Override
    public void close() throws IOException {
        if (runner != null) {
            List<ProcessHandle> hosts = runner.descendants().toList();
            hosts.forEach(ProcessHandle::destroyForcibly);
            runner.destroyForcibly().onExit().join();
            runner = null;
            Utils.delete(directory.resolve("tmp").toFile());
        }
    }
}
