package io.kagami.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The groups of {@code .ci/groups.txt} divide the full tier: running each group once runs each of its tests once. */
class FullTierGroupsTest {
    private static final Pattern MARKED =
            Pattern.compile("(?m)^ *@(FullTier\\b|Tag\\(\"full\"\\))|^class \\w+ extends MutantSuite\\b");

    private static final Map<String, List<String>> PATTERNS = new TreeMap<>();
    private static List<String> fullTier;

    @BeforeAll
    static void read() {
        fullTier = Checkout.files(".java").stream()
                .filter(file -> !file.endsWith("FullTier.java") && !file.endsWith("MutantSuite.java"))
                .filter(file -> MARKED.matcher(Checkout.read(file)).find())
                .map(file -> file.getFileName().toString().replace(".java", ""))
                .toList();
        ci("group").ok().out().lines().forEach(group -> PATTERNS.put(group, patterns(group)));
    }

    @Test
    void everyClassIsInExactlyOneGroup() {
        assertThat(fullTier).hasSizeGreaterThan(50).allSatisfy(test -> assertThat(groupsOf(test))
                .as("groups of %s", test)
                .hasSize(1));
    }

    @Test
    void noGroupIsDefinedTwice() {
        assertThat(ci("group").ok().out().lines()).doesNotHaveDuplicates();
    }

    @Test
    void aNewClassIsInTheGroupOther() {
        assertThat(groupsOf("UnassignedIT")).containsExactly("other");
        assertThat(groupsOf("UnassignedTest")).containsExactly("other");
    }

    @Test
    void groupsNameOnlyClassesWithFullTierTests() {
        PATTERNS.forEach((group, patterns) -> {
            if (!group.equals("other")) {
                assertThat(patterns).as("group %s", group).isNotEmpty().isSubsetOf(fullTier);
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"clients,disks", "other,clients"})
    void severalGroupsSelectTheirUnion(String groups) {
        List<String> patterns = patterns(groups);
        assertThat(fullTier).allSatisfy(test -> assertThat(selects(patterns, test))
                .as("%s selects %s", groups, test)
                .isEqualTo(List.of(groups.split(",")).containsAll(groupsOf(test))));
    }

    @Test
    void theManualListsEveryGroup() {
        String page = Checkout.read(Checkout.root().resolve("docs/internals/testing.md"));
        assertThat(PATTERNS.keySet()).allSatisfy(group -> assertThat(page).contains("| `" + group + "` |"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"unknown", "clients,unknown", "client", "", "*"})
    void anUnknownGroupIsAnError(String groups) {
        Cli.Result result = ci("group", groups);
        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(PATTERNS.keySet());
    }

    private static List<String> groupsOf(String test) {
        return PATTERNS.keySet().stream()
                .filter(group -> selects(PATTERNS.get(group), test))
                .toList();
    }

    /** Surefire runs a class that matches a pattern, unless a pattern with {@code !} excludes it. */
    private static boolean selects(List<String> patterns, String test) {
        return !patterns.contains("!" + test)
                && patterns.stream().anyMatch(pattern -> FileSystems.getDefault()
                        .getPathMatcher("glob:" + pattern)
                        .matches(Path.of(test)));
    }

    private static List<String> patterns(String groups) {
        return List.of(ci("group", groups).ok().out().strip().split(","));
    }

    private static Cli.Result ci(String script, String... arguments) {
        return Cli.run(Checkout.root().resolve(".ci").resolve(script).toString(), List.of(arguments));
    }
}
