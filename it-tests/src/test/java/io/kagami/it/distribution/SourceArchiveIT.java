package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.FullTier;
import io.kagami.protocol.BuildInfo;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The last commit as {@code git archive} exports it, without {@code .git}. */
@FullTier
class SourceArchiveIT {
    private static final long BUILD_SECONDS = 900;

    @Test
    void theLauncherBuildsItAndKnowsItsCommit(@TempDir Path dir) {
        assumeTrue(Files.exists(Checkout.root().resolve(".git")), "the sources are not a git checkout");
        String root = Checkout.root().toString();
        String commit =
                Cli.run("git", List.of("-C", root, "rev-parse", "HEAD")).ok().out();
        String archive = dir.resolve("sources.tar").toString();
        Cli.run("git", List.of("-C", root, "archive", "-o", archive, "HEAD")).ok();
        Cli.run("tar", List.of("-xf", archive, "-C", dir.toString())).ok();

        Cli.Result version = Cli.run(
                        dir.resolve("cli/bin/kagami").toString(),
                        List.of("version"),
                        Map.of("KAGAMI_CDS", "off"),
                        BUILD_SECONDS)
                .ok();

        assertThat(version.out().lines())
                .containsExactly(
                        "kagami " + BuildInfo.CURRENT.version(),
                        "commit " + commit.substring(0, 8),
                        "format version " + BuildInfo.CURRENT.formatVersion());
        assertThat(dir.resolve("cli/target/build.log"))
                .content()
                .doesNotContain("spotless", "cyclonedx", "license-maven", "tar.gz");
    }
}
