package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.linesOf;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The start scripts in a distribution made of the classes under test, at a path with a space in it. */
class ScriptTest {
    private static final Path BIN = Path.of("bin").toAbsolutePath();

    @TempDir
    static Path dir;

    private static Path home;

    private record Ran(int code, String out, String err) {}

    @BeforeAll
    static void distribution() throws IOException {
        home = dir.resolve("a place/kagami");
        install(home);
    }

    static void install(Path home) throws IOException {
        Files.createDirectories(home.resolve("lib"));
        Files.createDirectories(home.resolve("bin"));
        for (String script : List.of("kagami", "kafka-cluster-mirrors.sh")) {
            Files.copy(BIN.resolve(script), home.resolve("bin").resolve(script), StandardCopyOption.COPY_ATTRIBUTES);
        }
        int number = 0;
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            Path path = Path.of(entry);
            if (Files.isDirectory(path)) {
                jar(path, home.resolve("lib/classes" + number++ + ".jar"));
            } else if (entry.endsWith(".jar") && Files.exists(path)) {
                Files.createSymbolicLink(home.resolve("lib").resolve(path.getFileName()), path);
            }
        }
    }

    /** JUnit would warn of every link that leads out of the directory it removes. */
    @AfterAll
    static void removeLinks() throws IOException {
        unlinkJars(home);
    }

    static void unlinkJars(Path home) throws IOException {
        try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
            for (Path jar : jars.filter(Files::isSymbolicLink).toList()) {
                Files.delete(jar);
            }
        }
    }

    /** The Java that runs the tests, and any other supported one that is installed beside it. */
    static Stream<Path> javaHomes() throws IOException {
        Path own = Path.of(System.getProperty("java.home")).toRealPath();
        try (Stream<Path> siblings = Files.list(own.getParent())) {
            return Stream.concat(
                    Stream.of(own),
                    siblings
                            .filter(path -> !Files.isSymbolicLink(path) && Files.isExecutable(path.resolve("bin/java")))
                            .filter(path -> !path.equals(own) && isSupported(path))
                            .sorted()
                            .toList()
                            .stream());
        }
    }

    private static boolean isSupported(Path javaHome) {
        return Files.isRegularFile(javaHome.resolve("release"))
                && linesOf(javaHome.resolve("release")).stream()
                        .anyMatch(line -> line.matches("JAVA_VERSION=\"(2[5-9]|[3-9]\\d).*"));
    }

    @ParameterizedTest
    @MethodSource("javaHomes")
    void versionIsPrintedWithoutAnyWarning(Path javaHome) throws Exception {
        assertThat(run(javaHome, home.resolve("bin/kagami"), "--version"))
                .satisfies(ran -> assertThat(ran.err()).isEmpty())
                .satisfies(ran -> assertThat(ran.out()).startsWith("kagami "))
                .satisfies(ran -> assertThat(ran.code()).isZero());
    }

    @ParameterizedTest
    @MethodSource("javaHomes")
    void aConnectionIsTriedWithoutAnyWarning(Path javaHome) throws Exception {
        Ran ran = run(javaHome, home.resolve("bin/kagami"), "topics", "--bootstrap-server", "127.0.0.1:1");
        assertThat(ran.err().lines()).singleElement().asString().startsWith("kagami: No response");
        assertThat(ran.code()).isEqualTo(1);
    }

    @Test
    void theServerPrintsItsVersionWithoutStarting() throws Exception {
        assertThat(run(own(), home.resolve("bin/kagami"), "server", "-V").out()).startsWith("kagami ");
    }

    @Test
    void theShellReadsAScriptIfItsInputIsNoTerminal() throws Exception {
        assertThat(run(own(), home.resolve("bin/kagami"), "shell")).isEqualTo(new Ran(0, "", ""));
    }

    @Test
    void symbolicLinksAreFollowed() throws Exception {
        Path link = Files.createSymbolicLink(dir.resolve("link"), Path.of("a place/kagami/bin/kagami"));
        Path again = Files.createSymbolicLink(dir.resolve("again"), link);
        assertThat(run(own(), again, "--version").out()).startsWith("kagami ");
    }

    @Test
    void theKafkaNamedScriptIsTheMirrorsCommand() throws Exception {
        Ran ran = run(own(), home.resolve("bin/kafka-cluster-mirrors.sh"), "--create");
        assertThat(ran.code()).isEqualTo(2);
        assertThat(ran.err()).startsWith("kagami mirrors: --mirror is missing");
        assertThat(run(own(), home.resolve("bin/kafka-cluster-mirrors.sh"), "--help")
                        .out())
                .contains("--stop --drain", "--mirror-config FILE");
    }

    @ParameterizedTest
    @CsvSource({
        "2, KAGAMI_JVM_OPTS, -Dkey=value, -XX:+UseSerialGC",
        "3, KAGAMI_JVM_OPTS, -Dkey=value, -XX:+UseG1GC",
        "2, KAGAMI_HEAP_OPTS, -Xmx8g, -XX:+UseG1GC",
        "3, KAGAMI_HEAP_OPTS, -Xmx8g -XX:+UseZGC, -XX:+UseZGC",
        "2, KAGAMI_JVM_OPTS, -Xmx8g, -XX:+UseG1GC",
        "2, JAVA_TOOL_OPTIONS, -XX:MaxGCPauseMillis=50, -XX:+UseG1GC"
    })
    void onlyASmallServerWithDefaultsGetsTheSerialCollector(
            int cores, String variable, String value, String collector, @TempDir Path jdk) throws Exception {
        Path bin = Files.createDirectories(jdk.resolve("bin"));
        Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
        for (Path script : List.of(
                Files.writeString(bin.resolve("java"), "#!/bin/sh\nprintf '%s\\n' \"$@\"\n"),
                Files.writeString(bin.resolve("nproc"), "#!/bin/sh\necho " + cores + "\n"))) {
            assumeThat(script.toFile().setExecutable(true)).isTrue();
        }
        ProcessBuilder server = new ProcessBuilder(home.resolve("bin/kagami").toString(), "server", "--config", "file");
        server.environment().clear();
        server.environment()
                .putAll(Map.of(
                        "JAVA_HOME", jdk.toString(), "PATH", bin + ":" + System.getenv("PATH"), variable, value));

        String options = new String(server.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(options.lines().filter(option -> option.endsWith("GC"))).containsExactly(collector);
    }

    @Test
    void theServerRunsInAJvmOfItsOwnKind() throws Exception {
        Path java = Files.createDirectories(dir.resolve("fake java/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nfor a in \"$@\"; do echo \"$a\"; done\n");
        assumeThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(dir.resolve("fake java/release"), "JAVA_VERSION=\"25.0.1\"\n");
        Ran ran = run(dir.resolve("fake java"), home.resolve("bin/kagami"), "server", "--config", "my file");
        assertThat(ran.out().lines())
                .contains(
                        "-ea:io.kagami...",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-Xmx1g",
                        "--sun-misc-unsafe-memory-access=allow",
                        "io.kagami.broker.Main",
                        "--config",
                        "my file")
                .doesNotContain("server");
    }

    @Test
    void anOldJavaIsRefused() throws Exception {
        Path java = Files.createDirectories(dir.resolve("old/bin")).resolve("java");
        Files.writeString(java, "#!/bin/sh\nexit 0\n");
        assumeThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(dir.resolve("old/release"), "JAVA_VERSION=\"24.0.2\"\n");
        Ran ran = run(dir.resolve("old"), home.resolve("bin/kagami"), "--version");
        assertThat(ran.code()).isEqualTo(1);
        assertThat(ran.err()).contains("Java 25 or later is required", "Java 24");
        assertThat(run(dir.resolve("none"), home.resolve("bin/kagami"), "--version")
                        .err())
                .contains("JAVA_HOME is", "no bin/java");
    }

    private static Path own() {
        return Path.of(System.getProperty("java.home"));
    }

    private Ran run(Path javaHome, Path script, String... args) throws Exception {
        Path out = Files.createTempFile(dir, "out", "");
        Path err = Files.createTempFile(dir, "err", "");
        ProcessBuilder builder = new ProcessBuilder(Stream.concat(Stream.of(script.toString()), Stream.of(args))
                        .toList())
                .directory(dir.toFile())
                .redirectOutput(out.toFile())
                .redirectError(err.toFile());
        builder.environment().put("JAVA_HOME", javaHome.toString());
        builder.environment().keySet().removeIf(name -> name.startsWith("KAGAMI_") || name.startsWith("JAVA_TOOL"));
        // An empty cache makes every run a first start.
        builder.environment()
                .put("XDG_CACHE_HOME", Files.createTempDirectory(dir, "cache").toString());
        Process process = builder.start();
        process.getOutputStream().close();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        return new Ran(process.exitValue(), Files.readString(out), Files.readString(err));
    }

    private static void jar(Path classes, Path jar) throws IOException {
        try (OutputStream file = Files.newOutputStream(jar);
                JarOutputStream out = new JarOutputStream(file);
                Stream<Path> walk = Files.walk(classes)) {
            for (Path path : walk.filter(Files::isRegularFile).sorted().toList()) {
                out.putNextEntry(new JarEntry(classes.relativize(path).toString()));
                Files.copy(path, out);
                out.closeEntry();
            }
        }
    }
}
