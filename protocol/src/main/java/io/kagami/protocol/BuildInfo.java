package io.kagami.protocol;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.stream.Stream;

/**
 * Identifies a build of Kagami.
 *
 * @param commit abbreviated, or "unknown" for sources that came from neither a checkout nor {@code git archive}
 * @param formatVersion the highest version of the stored formats that the build reads and writes
 */
public record BuildInfo(String version, String commit, int formatVersion) {
    private static final int FORMAT_VERSION = 11;
    private static final int COMMIT_DIGITS = 8;

    public static final BuildInfo CURRENT = load();

    private static BuildInfo load() {
        Properties properties = new Properties();
        try (InputStream in = BuildInfo.class.getResourceAsStream("build.properties")) {
            properties.load(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return of(properties);
    }

    /** An archive's own commit comes first, because the archive may have been unpacked into another repository. */
    static BuildInfo of(Properties properties) {
        String commit = Stream.of("archive.commit", "checkout.commit")
                .map(properties::getProperty)
                .filter(value -> value.matches("[0-9a-f]{7,}"))
                .map(hash -> hash.substring(0, Math.min(hash.length(), COMMIT_DIGITS)))
                .findFirst()
                .orElse("unknown");
        return new BuildInfo(properties.getProperty("version"), commit, FORMAT_VERSION);
    }

    /** For the log and the status page. */
    public String summary() {
        return version + " (commit " + commit + ", format version " + formatVersion + ")";
    }
}
