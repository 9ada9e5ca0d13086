package io.kagami.suites;

import io.kagami.suites.Result.Verdict;
import io.kagami.suites.host.Nodes;
import io.kagami.suites.standin.Inside;
import io.kagami.suites.standin.Patches;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.opentest4j.TestAbortedException;

/**
 * The JVM in which Kafka's tests run, one at a time, because they use system properties and capture the output. It reads the tasks of its {@link Worker},
 * and answers each with a line for each {@link Result} and an empty one. Its arguments are the command of the host.
 */
final class Runner implements TestExecutionListener {
    private static final PrintStream RESULTS = System.out;
    private static final PrintStream LOG = System.err;
    private static final int REASON_LENGTH = 1_000;

    private final String className;
    private long beganNanos = System.nanoTime();

    private Runner(String className) {
        this.className = className;
    }

    static void main(String[] host) throws IOException, InterruptedException {
        System.setOut(LOG);
        Patches.install();
        Nodes.open(List.of(host));
        BufferedReader tasks = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String task = tasks.readLine(); task != null; task = tasks.readLine()) {
            String[] cells = task.split("\t", -1);
            new Runner(cells[0]).run(cells[1], cells[2]);
            Nodes.stopAll();
            RESULTS.println();
        }
        Runtime.getRuntime().halt(0);
    }

    private void run(String methods, String id) {
        PostDiscoveryFilter filter =
                test -> FilterResult.includedIf(!(test.getSource().orElse(null) instanceof MethodSource source)
                        || source.getMethodName().matches(methods));
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(
                                        id.isEmpty()
                                                ? DiscoverySelectors.selectClass(className)
                                                : DiscoverySelectors.selectUniqueId(id))
                                .filters(filter)
                                .build(),
                        this);
    }

    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.isTest()) {
            beganNanos = System.nanoTime();
            Inside.take();
            Nodes.takeUse();
            LOG.println("==== " + Instant.now() + " " + test.getUniqueId());
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Optional<Throwable> failure = result.getThrowable();
        List<String> faults = Nodes.takeFaults();
        if (!test.isTest() && failure.isEmpty() && faults.isEmpty()) {
            return;
        }
        failure.ifPresent(cause -> cause.printStackTrace(LOG));
        Optional<String> inside = Inside.take().filter(part -> failure.isPresent() && faults.isEmpty());
        List<String> reasons = new ArrayList<>(faults);
        Stream.iterate(failure.orElse(null), Objects::nonNull, Throwable::getCause)
                .limit(5)
                .forEach(cause -> reasons.add(cause.getClass().getSimpleName() + ": " + cause.getMessage()));
        String reason = inside.orElse(String.join(" <- ", reasons));
        Verdict verdict = !faults.isEmpty()
                ? Verdict.FAILED
                : switch (result.getStatus()) {
                    case SUCCESSFUL -> Nodes.takeUse() ? Verdict.PASSED : Verdict.SKIPPED;
                    case ABORTED -> Verdict.SKIPPED;
                    case FAILED ->
                        failure.filter(Runner::followsAbort).isPresent()
                                ? Verdict.SKIPPED
                                : inside.isPresent() ? Verdict.INSIDE : Verdict.FAILED;
                };
        RESULTS.println(new Result(
                        verdict,
                        className,
                        test.getSource().orElse(null) instanceof MethodSource source ? source.getMethodName() : "",
                        test.getUniqueId(),
                        (System.nanoTime() - beganNanos) / 1_000_000,
                        reason.substring(0, Math.min(reason.length(), REASON_LENGTH)))
                .line());
    }

    /** A test's clean-up can fail on what its aborted set-up has not made. */
    private static boolean followsAbort(Throwable failure) {
        return Stream.of(failure.getSuppressed()).anyMatch(TestAbortedException.class::isInstance);
    }
}
