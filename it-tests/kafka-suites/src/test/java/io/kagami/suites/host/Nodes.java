package io.kagami.suites.host;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** Starts and stops nodes in the {@link Host} of this JVM. Their files are in the working directory. */
public final class Nodes {
    /** Followed by the mechanism, a dot and the user, the key of a credential that the test has put into Kafka's bootstrap metadata. */
    public static final String SCRAM_USER = "scram.";

    /** The system property of a host with the jars of the tests' login plug-ins. */
    public static final String PLUGINS = "suites.plugins";

    private static final Map<String, CompletableFuture<String>> ANSWERS = new ConcurrentHashMap<>();
    private static final AtomicInteger NUMBERS = new AtomicInteger();
    private static final Set<Path> RUNNING = ConcurrentHashMap.newKeySet();

    /** Why nodes have failed to stop. The tests' clean-up would swallow that. */
    private static final Queue<String> FAULTS = new ConcurrentLinkedQueue<>();

    private static PrintWriter commands;
    private static volatile boolean used;

    private Nodes() {}

    /** This JVM ends when the host does. */
    public static void open(List<String> command) throws IOException {
        Process host = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        commands = new PrintWriter(host.outputWriter(StandardCharsets.UTF_8), true);
        Thread.ofPlatform().daemon().name("host-answers").start(() -> {
            host.inputReader(StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split("\t", 2))
                    .forEach(answer -> ANSWERS.remove(answer[0]).complete(answer[1]));
            Runtime.getRuntime().halt(1);
        });
    }

    public static Path newFile(int nodeId) {
        return Path.of("nodes", NUMBERS.incrementAndGet() + "-node-" + nodeId + ".properties")
                .toAbsolutePath();
    }

    public static Path write(Path file, Map<?, ?> keys) throws IOException {
        Properties properties = new Properties();
        properties.putAll(keys);
        Files.createDirectories(file.getParent());
        try (Writer writer = Files.newBufferedWriter(file)) {
            properties.store(writer, null);
        }
        return file;
    }

    public static void start(Path file, Map<?, ?> keys) throws IOException, InterruptedException {
        RUNNING.add(write(file, keys));
        used = true;
        String failure = ask("start\t" + file + "\t"
                + Host.LOGIN_FILES.stream()
                        .map(key -> System.getProperty(key, ""))
                        .collect(Collectors.joining("\t")));
        if (!failure.isEmpty()) {
            throw new IllegalStateException("The node does not start: " + failure);
        }
    }

    public static void stop(Path file) throws InterruptedException {
        String failure = ask("stop\t" + file);
        RUNNING.remove(file);
        if (!failure.isEmpty()) {
            FAULTS.add(failure);
        }
    }

    /** Stops the nodes that a failed test has left. */
    public static void stopAll() throws InterruptedException {
        for (Path file : RUNNING) {
            stop(file);
        }
    }

    /** Whether a node has run since the last call. */
    public static boolean takeUse() {
        boolean result = used;
        used = !RUNNING.isEmpty();
        return result;
    }

    /** Those since the last call. */
    public static List<String> takeFaults() {
        List<String> faults = List.copyOf(FAULTS);
        FAULTS.removeAll(faults);
        return faults;
    }

    /** This JVM has a network namespace to itself, and the kernel gives out only higher ports. */
    public static int freePort() {
        return 20_000 + NUMBERS.incrementAndGet() % 10_000;
    }

    private static String ask(String command) throws InterruptedException {
        String ticket = Integer.toString(NUMBERS.incrementAndGet());
        CompletableFuture<String> answer = new CompletableFuture<>();
        ANSWERS.put(ticket, answer);
        commands.println(ticket + "\t" + command);
        try {
            return answer.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
