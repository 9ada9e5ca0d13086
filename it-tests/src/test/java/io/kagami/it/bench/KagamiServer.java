package io.kagami.it.bench;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Ports;
import io.kagami.protocol.MirrorMessages.CreateClusterMirrorRequest;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.Transports;
import io.kagami.protocol.client.ClientOptions;
import io.kagami.protocol.client.NettyClusterClient;
import io.kagami.protocol.client.blocking.Wire;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Kagami as a user runs it: its distribution's launcher, in a process of its own, with the launcher's heap. */
final class KagamiServer implements AutoCloseable {
    static final String MIRROR = "bench";

    private static final Duration START = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(2);
    private static final int FRAME_MAX = 100 << 20;

    private final Path distribution;
    private final Path dir;
    private final Options options;
    private final String label;
    private final String heap;
    private final int port = Ports.free();
    private Child child;

    private KagamiServer(Path distribution, Path dir, Options options, String label, String heap) {
        this.distribution = distribution;
        this.dir = dir;
        this.options = options;
        this.label = label;
        this.heap = heap;
    }

    /**
     * Starts an empty one and waits until it serves.
     *
     * @param label names its flight recording
     */
    static KagamiServer start(Path dir, Options options, String label) throws IOException {
        return start(dir, options, label, options.heap());
    }

    /** @param heap null = the launcher's default */
    static KagamiServer start(Path dir, Options options, String label, String heap) throws IOException {
        return start(dir, options, label, heap, Map.of());
    }

    /** A value for listeners in the extra configs is added to the plaintext listener. */
    static KagamiServer start(Path dir, Options options, String label, String heap, Map<String, String> extra)
            throws IOException {
        return spawned(Checkout.distribution(), dir, options, label, heap, extra)
                .awaitServing();
    }

    /** @param system {@link Systems#KAGAMI}, or {@link Systems#BASELINE}, whose flight recording has that prefix */
    static KagamiServer start(String system, Path dir, Options options, String label, Map<String, String> extra)
            throws IOException {
        KagamiServer server = stopped(system, Directories.fresh(dir), options, label, extra);
        server.spawn();
        return server.awaitServing();
    }

    /** Keeps the data that the directory has. */
    static KagamiServer stopped(String system, Path dir, Options options, String label, Map<String, String> extra)
            throws IOException {
        KagamiServer server = system.equals(Systems.BASELINE)
                ? new KagamiServer(options.baseline(), dir, options, system + "-" + label, options.heap())
                : new KagamiServer(Checkout.distribution(), dir, options, label, options.heap());
        server.writeConfig(extra);
        return server;
    }

    /** Does not wait, because a node of a new cluster needs the others. */
    static KagamiServer spawned(
            Path distribution, Path dir, Options options, String label, String heap, Map<String, String> extra)
            throws IOException {
        KagamiServer server = new KagamiServer(distribution, Directories.fresh(dir), options, label, heap);
        server.writeConfig(extra);
        server.spawn();
        return server;
    }

    /** Takes effect at the next {@link #spawn}. */
    void writeConfig(Map<String, String> extra) throws IOException {
        Map<String, String> config = new LinkedHashMap<>();
        config.put("node.id", "1");
        config.put("listeners", "PLAINTEXT://127.0.0.1:" + port);
        config.put("log.dirs", dir.resolve("data").toString());
        config.put("metrics.listener", "");
        config.put("auto.create.topics.enable", "false");
        extra.forEach((key, value) ->
                config.merge(key, value, (own, added) -> key.equals("listeners") ? own + "," + added : added));
        Files.write(
                dir.resolve("kagami.properties"),
                config.entrySet().stream()
                        .map(e -> e.getKey() + "=" + e.getValue())
                        .toList());
    }

    void spawn() throws IOException {
        spawn(List.of());
    }

    /** @param wrapper precedes the launcher's command */
    Child spawn(List<String> wrapper) throws IOException {
        child = launch(wrapper, label, "server");
        return child;
    }

    /** Fills the empty directory of the stopped node from its bucket. Returns the command's peak RSS in MiB. */
    double recover(String... flags) throws IOException {
        String[] arguments =
                Stream.concat(Stream.of("bucket", "recover"), Stream.of(flags)).toArray(String[]::new);
        try (Child command = launch(List.of(), label + "-recover", arguments)) {
            return command.awaitSuccess(Duration.ofMinutes(10));
        }
    }

    private Child launch(List<String> wrapper, String recording, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.add(distribution.resolve("bin/kagami").toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of("--config", dir.resolve("kagami.properties").toString()));
        Map<String, String> environment = new LinkedHashMap<>(profiling(options, recording));
        if (heap != null) {
            environment.put("KAGAMI_HEAP_OPTS", "-Xms" + heap + " -Xmx" + heap);
        }
        return Child.start("Kagami", command, environment, dir.resolve("kagami.log"));
    }

    /** The environment in which the launcher makes a flight recording, if the options ask for one. */
    static Map<String, String> profiling(Options options, String recording) throws IOException {
        if (!options.profile()) {
            return Map.of();
        }
        Path profiles = Files.createDirectories(options.dir().resolve("profiles"));
        return Map.of(
                "KAGAMI_JVM_OPTS",
                "-XX:StartFlightRecording=settings=profile,dumponexit=true,filename="
                        + profiles.resolve(recording + ".jfr"));
    }

    KagamiServer awaitServing() {
        Wait.until("Kagami serves", START, LOOK, () -> {
            child.requireAlive();
            return RawClient.serves(port);
        });
        return this;
    }

    /** After a first start the launcher creates an archive in the background, which must not overlap with a measurement. */
    void awaitClassDataArchive() throws IOException {
        String option = "-XX:DumpLoadedClassList=";
        for (String argument :
                Files.readString(Path.of("/proc/" + pid() + "/cmdline")).split("\0", -1)) {
            if (argument.startsWith(option)) {
                Progress.say("waiting for the class-data archive");
                Path list = Path.of(argument.substring(option.length()));
                Wait.until(
                        "the launcher has removed " + list,
                        Duration.ofMinutes(5),
                        Duration.ofMillis(100),
                        () -> !Files.exists(list));
            }
        }
    }

    int port() {
        return port;
    }

    String bootstrap() {
        return "127.0.0.1:" + port;
    }

    Path data() {
        return dir.resolve("data");
    }

    long pid() {
        return child.pid();
    }

    /** Creates a mirror that takes every topic of that pattern; returns when Kagami has agreed. */
    void mirror(String sourceBootstrap, String topics) {
        mirror(Map.of("bootstrap.servers", sourceBootstrap), topics);
    }

    /** @param source the client configuration for the source */
    void mirror(Map<String, String> source, String topics) {
        mirror(bootstrap(), source, topics);
    }

    /** @param destination the bootstrap servers of a Kagami node or cluster */
    static void mirror(String destination, Map<String, String> source, String topics) {
        Map<String, String> config = new LinkedHashMap<>(source);
        config.put("topics.include", topics);
        try (Wire wire = wire(destination)) {
            MirrorResponse response = wire.mirrors(
                    PrivateApi.CREATE_CLUSTER_MIRROR,
                    new CreateClusterMirrorRequest(MIRROR, config),
                    MirrorResponse.class);
            if (response.errorCode() != 0) {
                throw new IllegalStateException("Kagami refused the mirror: " + response.errorMessage());
            }
        }
    }

    /**
     * Starts a subcommand of {@code kagami mirrors} for the mirror.
     *
     * @param wrapper precedes the CLI's command
     */
    static Child mirrors(List<String> wrapper, String bootstrap, Path log, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.addAll(List.of(Checkout.distribution().resolve("bin/kagami").toString(), "mirrors"));
        command.addAll(List.of(arguments));
        command.addAll(List.of(MIRROR, "--bootstrap-server", bootstrap));
        return Child.start("kagami mirrors " + arguments[0], command, Map.of(), log);
    }

    /** Adds a topic to the mirror. */
    void startTopic(String topic) {
        try (Wire wire = wire()) {
            MirrorResponse response = wire.mirrors(
                    PrivateApi.START_MIRROR_TOPICS,
                    new MirrorTopicsRequest(MIRROR, List.of(topic), List.of(), List.of()),
                    MirrorResponse.class);
            wire.check(response.errorCode(), response.errorMessage(), "Cannot start " + topic);
            response.topics()
                    .forEach(result -> wire.check(result.errorCode(), result.errorMessage(), "Cannot start " + topic));
        }
    }

    /** A client of it. */
    Wire wire() {
        return wire(bootstrap());
    }

    /** Speaks to Apache Kafka as well. */
    static Wire wire(String bootstrap) {
        ClientOptions client = new ClientOptions(
                List.of(bootstrap.split(",")), "bench", Duration.ofMinutes(2), Duration.ofSeconds(10), -1, FRAME_MAX);
        return new Wire(new NettyClusterClient(client, Transports.newGroup(1, "bench")), client, null);
    }

    /** The directory of its metadata log. */
    Path metadata() {
        return dir.resolve("data/cluster_metadata");
    }

    /** SIGKILL and, at once, a new process on the same data. */
    void killAndSpawn() throws IOException {
        child.kill();
        spawn();
    }

    /** Stops it and keeps its data for the next {@link #spawn}. */
    void stop() {
        child.close();
    }

    /** Stops it and removes its data. */
    @Override
    public void close() throws IOException {
        child.close();
        Directories.remove(dir.resolve("data"));
    }
}
