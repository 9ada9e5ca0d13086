import java.io.PrintStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the tests named as {@code CLASS[#METHOD]}. Results go to stderr, and the tests' own output to stdout. */
final class Runner implements TestExecutionListener {
    private static final PrintStream REPORT = System.err;

    public static void main(String[] names) throws ClassNotFoundException {
        var request = LauncherDiscoveryRequestBuilder.request();
        for (String name : names) {
            String[] parts = name.split("#", 2);
            Class<?> type = Class.forName(parts[0], false, Runner.class.getClassLoader());
            List<DiscoverySelector> selectors =
                    parts.length == 1 ? List.of(DiscoverySelectors.selectClass(type)) : methods(type, parts[1]);
            if (selectors.isEmpty()) {
                REPORT.println("No method matches " + name);
                System.exit(2);
            }
            request.selectors(selectors);
        }
        String included = System.getProperty("groups");
        if (included != null) {
            request.filters(TagFilter.includeTags(included.split(",")));
        }
        String excluded = System.getProperty("excludedGroups");
        if (excluded != null) {
            request.filters(TagFilter.excludeTags(excluded.split(",")));
        }
        System.setErr(System.out);
        var listener = new SummaryGeneratingListener();
        try {
            LauncherFactory.create().execute(request.build(), listener, new Runner());
        } finally {
            System.setErr(REPORT);
        }
        var summary = listener.getSummary();
        REPORT.printf(
                "%d passed, %d failed, %d skipped%n",
                summary.getTestsSucceededCount(),
                summary.getTotalFailureCount(),
                summary.getTestsSkippedCount() + summary.getTestsAbortedCount());
        System.exit(summary.getTotalFailureCount() == 0 && summary.getTestsFoundCount() > 0 ? 0 : 1);
    }

    private static List<DiscoverySelector> methods(Class<?> type, String glob) {
        String pattern = glob.replace("*", "\\w*").replace('+', '|');
        List<DiscoverySelector> selectors = new ArrayList<>();
        for (Method method : ReflectionSupport.findMethods(
                type, each -> each.getName().matches(pattern), HierarchyTraversalMode.TOP_DOWN)) {
            selectors.add(DiscoverySelectors.selectMethod(type, method));
        }
        for (Class<?> nested : type.getDeclaredClasses()) {
            selectors.addAll(methods(nested, glob));
        }
        return selectors;
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        REPORT.println("SKIPPED " + name(test) + ": " + reason);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Throwable thrown = result.getThrowable().orElse(null);
        if (thrown == null) {
            return;
        }
        thrown.printStackTrace(System.out);
        REPORT.println(result.getStatus() + " " + name(test));
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            String text = cause.toString();
            REPORT.print(text.substring(0, Math.min(text.length(), 4000)).indent(2));
            Arrays.stream(cause.getStackTrace())
                    .filter(frame -> frame.getClassName().startsWith("io.kagami."))
                    .limit(6)
                    .forEach(frame -> REPORT.println("    at " + frame));
        }
    }

    private static String name(TestIdentifier test) {
        return test.getSource().orElse(null) instanceof MethodSource method
                ? method.getJavaClass().getSimpleName() + "#" + method.getMethodName() + " " + test.getDisplayName()
                : test.getDisplayName();
    }
}
