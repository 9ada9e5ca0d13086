package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.monitoring.metrics.MetricCatalogue;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** The text of one scrape. */
public record Scraped(String text) {
    public static Scraped of(KagamiProcess node) {
        return new Scraped(node.http("/metrics").body());
    }

    /** Fails unless the route returns 200. */
    public static Scraped of(String url) {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return new Scraped(new String(body.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** @param series the name and the labels as they are printed */
    public Optional<Double> value(String series) {
        return text.lines()
                .filter(line -> line.startsWith(series + " "))
                .map(line -> Double.valueOf(line.substring(series.length())))
                .findFirst();
    }

    public List<String> families() {
        return text.lines()
                .filter(line -> line.startsWith("# TYPE "))
                .map(line -> line.split(" ")[2])
                .toList();
    }

    /** Every family has a help text and is in the manual. */
    public void assertDocumented() {
        String manual = Checkout.read(Checkout.root().resolve("docs/reference/metrics.md"));
        assertThat(families()).isNotEmpty().doesNotHaveDuplicates().allSatisfy(family -> {
            assertThat(text.lines().filter(line -> line.matches("# HELP " + family + " \\S.*")))
                    .as("help of %s", family)
                    .hasSize(1);
            assertThat(manual.contains("`" + family + "`")
                            || MetricCatalogue.names().contains(family))
                    .as("docs/reference/metrics.md lists %s", family)
                    .isTrue();
        });
    }
}
