package io.kagami.it.containers;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Builds the Dockerfile and runs containers of the image. */
@FullTier
@ExtendWith(Sources.class)
class ImageIT {
    private static final int USER = 10001;
    private static final String TOPIC = "ImageIT";

    @BeforeAll
    static void build() {
        for (String program : List.of("buildah", "runc", "debootstrap")) {
            assumeTrue(Cli.works(program, "--version"), program + " is not installed; .ci/run -Pfull installs it");
        }
        assumeTrue(Cli.works("unshare", "--mount", "true"), "building the image needs root with the right to mount");
        Cli.run(
                        Checkout.root().resolve("it-tests/build-image").toString(),
                        List.of(ImageContainer.IMAGES.toString(), System.getProperty("localRepository")),
                        Map.of(),
                        1800)
                .ok();
    }

    @Test
    void aContainerMirrorsAndItsSuccessorFailsOverFromTheSameVolume(SourceKafka source) throws Exception {
        Path data = Files.setAttribute(TestDirs.fresh("image-volume"), "unix:uid", USER);
        String volume = "--volume=" + data + ":/var/lib/kafka/data";
        Fill.create(source.bootstrap(), TOPIC, 3, Map.of());
        try (ImageContainer first = new ImageContainer(volume)) {
            first.awaitHealthy();
            mirrors(first, "--create --source " + source.bootstrap());
            mirrors(first, "--start --topics " + TOPIC);
            assertMirrors(source, first);
            // The chart's init container needs it.
            first.exec("curl --version").ok();
            assertThat(first.stop()).isIn(0, 143);
            assertThat(first.exec("/healthcheck.sh").exitCode()).isNotZero();
        }
        assertThat(Files.getAttribute(data.resolve(TOPIC + "-0"), "unix:uid")).isEqualTo(USER);
        assertThat(data.resolve(".kafka_cleanshutdown")).exists();
        try (ImageContainer second = new ImageContainer(volume)) {
            second.awaitHealthy();
            assertMirrors(source, second);
            mirrors(second, "--stop --topics " + TOPIC);
            Fill.one(second.address, TOPIC);
        }
    }

    private static void mirrors(ImageContainer container, String options) {
        container
                .exec("kagami mirrors --mirror prod --bootstrap-server " + container.address + " " + options)
                .ok();
    }

    private static void assertMirrors(SourceKafka source, ImageContainer container) {
        Fill.batches(source.bootstrap(), TOPIC, 3, 4);
        Eventually.mirrored(SOON, source.bootstrap(), container.address, List.of(TOPIC));
        RawComparer.assertIdentical(source.bootstrap(), container.address, TOPIC);
    }

    /** OpenShift assigns a user ID, with group 0. */
    @ParameterizedTest
    @CsvSource({
        "/var/lib/kafka/data, kagami",
        "/bitnami/kafka/data, kagami",
        "/tmp/kraft-combined-logs, kagami",
        "/data, 1000660000:0"
    })
    void theDataDirectoriesOfKafkasImagesAreWritable(String directory, String user) throws Exception {
        try (ImageContainer container = new ImageContainer("--env=KAFKA_LOG_DIRS=" + directory, "--user=" + user)) {
            container.awaitHealthy();
            container.exec("test -d " + directory + "/cluster_metadata").ok();
        }
    }

    @Test
    void aVolumeOfAnotherUserIsRefusedWithTheUserThatNeedsIt() throws Exception {
        Path data = TestDirs.fresh("image-foreign-volume");
        try (ImageContainer container = new ImageContainer("--volume=" + data + ":/bitnami/kafka")) {
            assertThat(container.awaitExit()).isEqualTo(1);
            assertThat(container.log()).contains("KAFKA_LOG_DIRS", "/bitnami/kafka/data", Integer.toString(USER));
        }
    }
}
