package io.kagami.suites;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.suites.Result.Verdict;
import io.kagami.suites.Suite.Listed;
import io.kagami.suites.Worker.Broker;
import io.kagami.suites.Worker.Task;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;

/** Runs a {@link Suite}, and has a test for each of its classes. What fails runs on the control too. The testing page has the properties. */
abstract class KafkaSuite {
    private static final Broker BROKER =
            Broker.valueOf(System.getProperty("suites.broker", "kagami").toUpperCase(Locale.ROOT));
    private static final String CLASSES = System.getProperty("suites.classes", ".*");
    private static final String METHODS = System.getProperty("suites.methods");
    private static final boolean WITH_GAPS = Boolean.getBoolean("suites.gaps") || METHODS != null;

    private final Suite suite;

    KafkaSuite(String name) {
        this.suite = Suite.read(name);
    }

    @TestFactory
    Stream<DynamicTest> classes() throws IOException, InterruptedException, ExecutionException {
        List<Listed> classes = suite.classes().stream()
                .filter(listed -> listed.className().matches("(.*\\.)?(" + CLASSES + ")"))
                .toList();
        List<Result> results = new SuiteRun(suite, BROKER)
                .run(classes.stream().map(KafkaSuite::task).toList());
        List<Result> control =
                BROKER == Broker.KAGAMI ? new SuiteRun(suite, Broker.KAFKA).run(SuiteRun.failed(results)) : List.of();
        System.out.println(
                suite.name() + ": " + counts(results) + "; of those that failed, on Kafka: " + counts(control));
        return classes.stream()
                .map(listed -> DynamicTest.dynamicTest(
                        listed.className(), () -> check(listed, of(listed, results), of(listed, control))));
    }

    private static Task task(Listed listed) {
        String known = String.join("|", listed.gaps().keySet());
        return new Task(
                listed.className(), METHODS != null ? METHODS : WITH_GAPS ? ".*" : "(?!(" + known + ")$).*", "");
    }

    private static void check(Listed listed, List<Result> results, List<Result> control) {
        List<Result> required = results.stream()
                .filter(result -> !listed.gaps().containsKey(result.method()))
                .toList();
        assertThat(required)
                .as("%s; on Kafka: %s", listed.className(), control)
                .noneMatch(result -> result.is(Verdict.FAILED));
        if (METHODS == null) {
            assertThat(required.stream()
                            .filter(result -> result.is(Verdict.PASSED))
                            .count())
                    .as("tests of %s that pass", listed.className())
                    .isEqualTo(listed.passing());
        }
    }

    private static List<Result> of(Listed listed, List<Result> results) {
        return results.stream()
                .filter(result -> result.className().equals(listed.className()))
                .toList();
    }

    private static Map<Verdict, Long> counts(List<Result> results) {
        return results.stream().collect(Collectors.groupingBy(Result::verdict, TreeMap::new, Collectors.counting()));
    }
}
