package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launcher's class-data archive, at paths with spaces. Most tests replace the JVM with a script that prints how it was started. */
class ClassDataArchiveTest {
    private static final String FAKE_JAVA = """
            #!/bin/sh
            mode=plain
            for word in "$@"; do
              case $word in
                -XX:DumpLoadedClassList=*) mode=recording; echo "${LOADED:-io/netty/bootstrap/Bootstrap}" >"${word#*=}" ;;
                -XX:SharedArchiveFile=*) mode=archived; archive=${word#*=} ;;
              esac
            done
            if [ "$1" = -Xshare:dump ]; then
              printf archive >"$archive"
              echo $$ >>"$JAVA_HOME/dumps"
              echo noise
              echo noise >&2
              exec ${DUMP:-true}
            fi
            printf $mode
            if [ "$word" = serve ]; then exec sleep 60; fi
            exit 3
            """;

    @TempDir
    Path dir;

    private final Map<String, String> environment = new HashMap<>();
    private final List<Process> processes = new ArrayList<>();
    private Path installation;
    private Path jdk;
    private Path cache;

    private record Result(int code, String out, String err) {}

    private record Launch(Process process, Path out, Path err) {
        Result result() throws Exception {
            assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
            return new Result(process.exitValue(), Files.readString(out), Files.readString(err));
        }

        String mode() throws Exception {
            Result result = result();
            assertThat(result.err()).isEmpty();
            assertThat(result.code()).isEqualTo(3);
            return result.out();
        }
    }

    @BeforeEach
    void install() throws IOException {
        installation = dir.resolve("an installation");
        jdk = dir.resolve("a jdk");
        chmod(write(installation.resolve("bin/kagami"), Files.readString(Path.of("bin/kagami"))), "r-x------");
        write(installation.resolve("lib/cli.jar"), "one");
        chmod(write(jdk.resolve("bin/java"), FAKE_JAVA), "r-x------");
        write(jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
        write(jdk.resolve("lib/server/classes.jsa"), "");
        write(jdk.resolve("dumps"), "");
        Path home = Files.createTempDirectory(dir, "a home");
        cache = home.resolve(".cache/kagami-cds");
        environment.putAll(Map.of("HOME", home.toString(), "JAVA_HOME", jdk.toString(), "PATH", System.getenv("PATH")));
    }

    @AfterEach
    void cleanUp() throws Exception {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
        ScriptTest.unlinkJars(installation);
    }

    @Tag("full")
    @ParameterizedTest
    @MethodSource("io.kagami.cli.ScriptTest#javaHomes")
    void aRealJvmUsesTheArchiveOrRejectsItSilently(Path javaHome) throws Exception {
        assumeThat(javaHome.resolve("lib/server/classes.jsa")).exists();
        installation = dir.resolve("real one");
        ScriptTest.install(installation);
        environment.put("JAVA_HOME", javaHome.toString());
        String[] command = {"topics", "--bootstrap-server", "127.0.0.1:1"};
        Result first = launch(command).result();
        assertThat(first.out()).isEmpty();
        assertThat(first.err()).hasLineCount(1);
        assertThat(launch(command).result()).isEqualTo(first);
        environment.put("KAGAMI_JVM_OPTS", "-XX:-UseCompressedOops");
        assertThat(launch(command).result()).isEqualTo(first);
        environment.put("KAGAMI_JVM_OPTS", "-Xlog:class+load");
        assertThat(launch(command).result().out())
                .contains("io.kagami.protocol.client.blocking.Wire source: shared objects file");
    }

    @Test
    void theArchiveIsCreatedOnceAndOutsideTheInstallation() throws Exception {
        createArchive();
        assertThat(mode()).isEqualTo("archived");
        assertThat(dumps()).hasSize(1);
        assertThat(files(installation)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"describe", "check", "failover", "--describe", "--check", "--stop"})
    void aCommandOfAnOutageNeverWaitsForTheArchive(String action) throws Exception {
        assertThat(launch("mirrors", action).mode()).isEqualTo("recording");
        assertThat(launch("mirrors", action).mode()).isEqualTo("plain");
        assertThat(dumps()).isEmpty();

        assertThat(mode()).isEqualTo("archived");
        assertThat(launch("mirrors", action).mode()).isEqualTo("archived");
    }

    @Test
    void theWaitIsAnnouncedInATerminal() throws Exception {
        assumeThat(Path.of("/usr/bin/script")).exists();
        environment.put("LAUNCHER", installation.resolve("bin/kagami").toString());
        List<String> inTerminal = List.of("/usr/bin/script", "-qec", "\"$LAUNCHER\" topics", "/dev/null");

        assertThat(start(inTerminal).mode()).isEqualTo("recording");
        assertThat(start(inTerminal).mode())
                .startsWith("Preparing faster starts")
                .endsWith("archived");
        assertThat(start(inTerminal).mode()).isEqualTo("archived");
    }

    @Test
    void aRunThatNeverConnectedIsNotArchived() throws Exception {
        environment.put("LOADED", "java/lang/Object");
        assertThat(List.of(mode(), mode())).containsOnly("recording");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "arch", "foreign"})
    void aDamagedArchiveIsReplaced(String content) throws Exception {
        Files.writeString(createArchive(), content);
        assertThat(createArchive()).hasContent("archive");
    }

    @Test
    void aRebuiltJarOfTheSameSizeAndTimeIsNoticed() throws Exception {
        createArchive();
        Path jar = installation.resolve("lib/cli.jar");
        FileTime time = Files.getLastModifiedTime(jar);
        Files.setLastModifiedTime(write(jar, "two"), time);
        assertThat(mode()).isEqualTo("recording");
    }

    @Test
    void eachJdkHasItsOwnEntryAndOldEntriesAreRemoved() throws Exception {
        createArchive();
        for (int version = 26; version < 34; version++) {
            write(jdk.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
            assertThat(mode()).isEqualTo("recording");
        }
        assertThat(cache.toFile().list()).hasSize(6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"rwxrwx---", "rwx---rwx"})
    void anArchiveThatOthersCouldReplaceIsNotLoaded(String permissions) throws Exception {
        Path archive = createArchive();
        for (Path parent = archive.getParent(); parent.startsWith(dir); parent = parent.getParent()) {
            chmod(parent, permissions);
            assertThat(mode()).as("%s", parent).isEqualTo("plain");
            chmod(parent, "rwx------");
        }
        chmod(archive, permissions);
        assertThat(mode()).isEqualTo("recording");
    }

    @ParameterizedTest
    @ValueSource(strings = {"KAGAMI_CDS=off", "KAGAMI_JVM_OPTS=-Xshare:off", "JAVA_TOOL_OPTIONS=-javaagent:a.jar"})
    void theEnvironmentCanTurnItOff(String setting) throws Exception {
        createArchive();
        environment.put(setting.split("=")[0], setting.split("=")[1]);
        assertThat(mode()).isEqualTo("plain");
    }

    @Test
    void aMissingHomeIsNotCreated() throws Exception {
        environment.remove("HOME");
        assertThat(mode()).isEqualTo("plain");
        environment.put("HOME", dir.resolve("missing").toString());
        assertThat(mode()).isEqualTo("plain");
        assertThat(dir.resolve("missing")).doesNotExist();
    }

    @Test
    void aFailedAttemptIsNotRepeatedByTheNextCommands() throws Exception {
        environment.put("DUMP", "false");
        assertThat(List.of(mode(), mode(), mode(), mode())).containsExactly("recording", "plain", "plain", "plain");
        assertThat(dumps()).hasSize(1);
    }

    @Test
    void concurrentFirstStartsAllRun() throws Exception {
        List<Launch> launches = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            launches.add(launch("topics"));
        }
        for (Launch launch : launches) {
            assertThat(launch.mode()).isIn("plain", "recording", "archived");
        }
        assertThat(List.of(mode(), mode())).endsWith("archived");
    }

    @Tag("full")
    @Test
    void aServerIsArchivedWhileItRuns() throws Exception {
        Launch server = launch("server", "serve");
        await(() -> !dumps().isEmpty());
        await(() -> launch("server", "exit").mode().equals("archived"));
        await(() -> entry().size() == 1);
        server.process().destroy();
        assertThat(server.result()).isEqualTo(new Result(143, "recording", ""));
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"server", "topics"})
    void aKillDuringCreationLeavesNoProcessAndNoFile(String command) throws Exception {
        assertThat(launch(command, "exit").mode()).isEqualTo("recording");
        environment.put("DUMP", "sleep 60");
        Launch killed = launch(command, "serve");
        await(() -> !dumps().isEmpty());
        killed.process().destroyForcibly();
        await(() -> entry().isEmpty());
        assertThat(ProcessHandle.of(Long.parseLong(dumps().get(0)))).isEmpty();
        assertThat(launch(command, "exit").mode()).isEqualTo("recording");
    }

    private Path createArchive() throws Exception {
        assertThat(List.of(mode(), mode())).containsExactly("recording", "archived");
        assertThat(entry()).hasSize(1);
        return files(cache).get(0);
    }

    /** The file names in the cache's only entry. */
    private List<String> entry() {
        return List.of(cache.toFile().listFiles()[0].list());
    }

    /** The ids of the processes that began to write an archive. */
    private List<String> dumps() throws IOException {
        return Files.readAllLines(jdk.resolve("dumps"));
    }

    private String mode() throws Exception {
        return launch("topics").mode();
    }

    private Launch launch(String... args) throws IOException {
        return start(Stream.concat(Stream.of(installation.resolve("bin/kagami").toString()), Stream.of(args))
                .toList());
    }

    private Launch start(List<String> command) throws IOException {
        Path out = Files.createTempFile(dir, "out", "");
        Path err = Files.createTempFile(dir, "err", "");
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment().putAll(environment);
        Process process =
                builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
        processes.add(process);
        return new Launch(process, out, err);
    }

    private static void await(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(15);
        while (!condition.call()) {
            assertThat(deadline - System.nanoTime())
                    .as("time left for the condition")
                    .isPositive();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
        }
    }

    private static List<Path> files(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    private static Path write(Path file, String content) throws IOException {
        Files.createDirectories(file.getParent());
        return Files.writeString(file, content);
    }

    private static void chmod(Path path, String permissions) throws IOException {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
    }
}
