package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.JsonText;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The tarball outside the checkout, run by a user without a home directory: nobody if the tests run as root, otherwise the current user. */
@ExtendWith(Sources.class)
@FullTier
class TarballIT {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final String TOPIC = "tarball";

    @TempDir
    Path dir;

    private static Path tarball() throws IOException {
        try (Stream<Path> files = Files.list(Checkout.distribution().getParent())) {
            List<Path> found =
                    files.filter(file -> file.toString().endsWith(".tar.gz")).toList();
            assertThat(found).as("tarballs in cli/target").hasSize(1);
            return found.get(0);
        }
    }

    private List<String> kagami(String... args) {
        List<String> command = new ArrayList<>();
        if (System.getProperty("user.name").equals("root")) {
            command.addAll(List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"));
        }
        command.addAll(List.of(
                "env",
                "-i",
                "PATH=/usr/bin:/bin",
                "HOME=" + dir.resolve("no-home"),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "sh",
                "-c",
                "cd \"$0\" && exec ../kagami/bin/kagami \"$@\"",
                dir.resolve("state").toString()));
        command.addAll(List.of(args));
        return command;
    }

    private Cli.Result mirrors(String address, String... args) {
        List<String> command = kagami("mirrors", "--bootstrap-server", address, "--mirror", "prod");
        command.addAll(List.of(args));
        return Cli.run(command.get(0), command.subList(1, command.size())).ok();
    }

    private Path unpack() throws IOException {
        Path installed = Files.createDirectory(dir.resolve("kagami"));
        Cli.run("tar", List.of("-xzf", tarball().toString(), "--strip-components=1", "-C", installed.toString()))
                .ok();
        return installed;
    }

    @Test
    void everyJarIsInTheSbomAndInTheListOfLicences() throws IOException {
        Path installed = unpack();
        assertThat(installed.resolve("NOTICE")).content().contains("licenses/THIRD-PARTY.txt");
        assertThat(installed.resolve("LICENSE")).content().contains("Apache License");
        assertThat(installed.resolve("licenses/kafka-clients/NOTICE")).content().contains("Apache Kafka");
        List<String> listed = Files.readAllLines(installed.resolve("licenses/THIRD-PARTY.txt"));
        Map<?, ?> sbom = (Map<?, ?>) JsonText.read(Files.readString(installed.resolve("sbom.cdx.json")));
        assertThat(sbom.get("bomFormat")).isEqualTo("CycloneDX");

        List<String> jars = new ArrayList<>(List.of("cli-" + BuildInfo.CURRENT.version() + ".jar"));
        for (Object each : (List<?>) sbom.get("components")) {
            Map<?, ?> component = (Map<?, ?>) each;
            String name = (String) component.get("name");
            Matcher classifier = Pattern.compile("classifier=([^&]+)").matcher((String) component.get("purl"));
            jars.add(name + "-" + component.get("version") + (classifier.find() ? "-" + classifier.group(1) : "")
                    + ".jar");
            if (!component.get("group").equals("io.kagami")) {
                String coordinates = component.get("group") + ":" + name + ":" + component.get("version");
                assertThat(listed).as(coordinates).anyMatch(line -> line.contains(coordinates));
            }
        }
        assertThat(installed.resolve("lib").toFile().list()).containsExactlyInAnyOrderElementsOf(jars);
    }

    @Test
    void itHasTheLicenceTextsOfItsJarsAndOfTheIndex() throws IOException {
        Path installed = unpack();
        Path licences = installed.resolve("licenses");
        assertThat(licences.resolve("INDEX.txt")).exists();
        assertThat(LicencesIT.index().values().stream().flatMap(List::stream))
                .allSatisfy(text -> assertThat(licences.resolve(text)).isNotEmptyFile());
        for (File file : installed.resolve("lib").toFile().listFiles()) {
            Path texts = licences.resolve(file.getName().replaceAll("-\\d[^-]*|\\.jar$", ""));
            try (ZipFile jar = new ZipFile(file)) {
                for (ZipEntry entry : jar.stream().toList()) {
                    if (entry.getName().matches(".*(LICEN[CS]E|NOTICE|COPYING)[^/]*")) {
                        assertThat(texts.resolve(Path.of(entry.getName()).getFileName()))
                                .hasBinaryContent(jar.getInputStream(entry).readAllBytes());
                    }
                }
            }
        }
    }

    @Test
    void itMirrorsAndVerifiesARealSource(SourceKafka source) throws IOException, InterruptedException {
        Fill.create(source.bootstrap(), TOPIC, 2, Map.of());
        Fill.everyKindOfBatch(source.bootstrap(), TOPIC, 2, Seed.random(TOPIC));
        Path installed = unpack();
        assertThat(installed.resolve("conf/kagami.service")).exists();
        Files.setPosixFilePermissions(dir, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(installed, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(
                Files.createDirectory(dir.resolve("state")), PosixFilePermissions.fromString("rwxrwxrwx"));

        String address = "127.0.0.1:" + Ports.free();
        Path log = dir.resolve("server.log");
        Process server = new ProcessBuilder(kagami(
                        "server",
                        "--config=../kagami/conf/kagami.properties",
                        "--override=listeners=PLAINTEXT://" + address,
                        "--override=metrics.listener=http://127.0.0.1:0",
                        "--override=log.retention.ms=-1"))
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            Eventually.within(SOON)
                    .until(() -> !server.isAlive() || Checkout.read(log).contains(" ready: "));
            assertThat(server.isAlive()).as(Checkout.read(log)).isTrue();
            assertThat(mirrors(address, "--create", "--source", source.bootstrap())
                            .err())
                    .isEmpty();
            mirrors(address, "--start", "--topics", TOPIC);
            Eventually.mirrored(SOON, source.bootstrap(), address, List.of(TOPIC));
            RawComparer.assertIdentical(source.bootstrap(), address, TOPIC);
            assertThat(mirrors(address, "--verify").out()).contains("No differences");

            server.destroy();
            assertThat(server.waitFor(SOON.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(server.exitValue()).isIn(0, 143);
            assertThat(Checkout.read(log))
                    .containsPattern("Kagami \\S+ \\(commit \\w+, format version \\d+\\)")
                    .doesNotContain("ERROR", "denied");
            assertThat(dir.resolve("no-home")).doesNotExist();
        } finally {
            server.destroyForcibly().waitFor();
        }
    }
}
