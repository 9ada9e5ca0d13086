package io.kagami.suites;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.suites.Suite.Cause;
import io.kagami.suites.Suite.Gap;
import io.kagami.suites.Suite.Listed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The manual's counts are those of the lists. */
class SuitesPageTest {
    private static final List<Cause> COUNTED = List.of(Cause.WORDING, Cause.UNSUPPORTED, Cause.DIFFERS);

    private final List<Suite> suites = Suite.all();

    @Test
    void theCompatibilityPageHasARowForEachSuiteAndTheSum() throws IOException {
        assertThat(read("docs/reference/compatibility.md").lines())
                .containsAll(suites.stream()
                        .map(suite -> row(suite.name(), List.of(suite)))
                        .toList())
                .contains(row("all", suites));
    }

    @Test
    void theReadmeHasTheSum() throws IOException {
        int counted = passing(suites)
                + COUNTED.stream().mapToInt(cause -> failing(suites, cause)).sum();
        assertThat(read("README.md")).contains(number(passing(suites)) + " of " + number(counted));
    }

    private static String row(String name, List<Suite> of) {
        List<String> cells = Stream.concat(
                        Stream.of(passing(of)), COUNTED.stream().map(cause -> failing(of, cause)))
                .map(SuitesPageTest::number)
                .toList();
        return "| " + name + " | " + String.join(" | ", cells) + " |";
    }

    private static int passing(List<Suite> of) {
        return classes(of).mapToInt(Listed::passing).sum();
    }

    private static int failing(List<Suite> of, Cause cause) {
        return classes(of)
                .flatMap(listed -> listed.gaps().values().stream())
                .filter(gap -> gap.cause() == cause)
                .mapToInt(Gap::cases)
                .sum();
    }

    private static Stream<Listed> classes(List<Suite> of) {
        return of.stream().flatMap(suite -> suite.classes().stream());
    }

    private static String number(int count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    private static String read(String page) throws IOException {
        return Files.readString(Path.of(System.getProperty("kagami.root"), page));
    }
}
