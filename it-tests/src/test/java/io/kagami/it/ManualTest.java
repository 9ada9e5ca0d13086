package io.kagami.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the Markdown pages against each other and against the sources. */
class ManualTest {
    private static final int README_BYTES_MAX = 6 * 1024;

    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```.*?```");
    private static final Pattern CODE_SPAN = Pattern.compile("`([^`\\n]+)`");
    private static final Pattern RELATIVE_LINK = Pattern.compile("\\]\\((?![a-z]+:)([^)\\s]+)\\)");
    private static final Pattern PAGE_PATH = Pattern.compile("\\b(docs/[\\w/-]+\\.(md|png)(#[\\w-]+)?)");
    private static final String[] TEXT_FILES =
            ".java .md .xml .sh .py .yaml .yml .tpl .json .html .txt .properties .service /kagami Dockerfile .ci/run"
                    .split(" ");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.+)$");
    private static final Pattern FIRST_CELL = Pattern.compile("(?m)^\\| ([^|]+) \\|");
    private static final Pattern CODE_TABLE = Pattern.compile("(?m)^(\\| Code \\|.*\\n(?:\\|.*\\n)++)");
    private static final Pattern CODE_LOOKUP = Pattern.compile("kagami help ([A-Z]+_\\w+)");
    private static final Pattern COMMENT_LINE = Pattern.compile("(?m)^ *(/\\*|\\*|//).*$");
    private static final Pattern CONCATENATION = Pattern.compile("\"\\s*\\+\\s*\"");

    @Test
    void theReadmeIsShort() throws IOException {
        assertThat(Files.size(Checkout.root().resolve("README.md"))).isLessThanOrEqualTo(README_BYTES_MAX);
    }

    @Test
    void relativeLinksAndTheirAnchorsResolve() {
        int links = 0;
        List<String> broken = new ArrayList<>();
        for (Path page : Checkout.files(".md")) {
            for (String link :
                    matches(RELATIVE_LINK, CODE_SPAN.matcher(prose(page)).replaceAll(""))) {
                links++;
                if (!resolves(page, link)) {
                    broken.add(Checkout.name(page) + ": " + link);
                }
            }
        }
        assertThat(links).isGreaterThan(50);
        assertThat(broken).as("broken links").isEmpty();
    }

    @Test
    void pathsOfPagesInCodeScriptsAndConfigsResolve() {
        Path readme = Checkout.root().resolve("README.md");
        List<String> broken = new ArrayList<>();
        int paths = 0;
        for (Path file : Checkout.files(TEXT_FILES)) {
            for (String path : matches(PAGE_PATH, Checkout.read(file))) {
                paths++;
                if (!resolves(readme, path)) {
                    broken.add(Checkout.name(file) + ": " + path);
                }
            }
        }
        assertThat(paths).isGreaterThan(30);
        assertThat(broken).as("broken paths").isEmpty();
    }

    @Test
    void theOverviewLinksToEveryPage() {
        Path overview = Checkout.root().resolve("docs/overview.md");
        assertThat(Checkout.files(".md"))
                .filteredOn(page -> page.startsWith(overview.getParent()) && !page.equals(overview))
                .isNotEmpty()
                .isSubsetOf(matches(RELATIVE_LINK, prose(overview)).stream()
                        .map(overview::resolveSibling)
                        .toList());
    }

    @Test
    void everyMessageInTheTroubleshootingTablesAndTheRunbookOccursInTheMainSources() {
        String code = Checkout.files(".java").stream()
                .filter(file -> Checkout.name(file).contains("/src/main/java/"))
                .map(file -> COMMENT_LINE.matcher(Checkout.read(file)).replaceAll(""))
                .map(source -> CONCATENATION.matcher(source).replaceAll(""))
                .collect(Collectors.joining("\n"));
        List<String> fragments = Stream.of("docs/operate/troubleshoot.md", "docs/mirror/failover-problems.md")
                .map(page -> prose(Checkout.root().resolve(page)))
                .flatMap(page -> Stream.concat(matches(FIRST_CELL, page).stream(), messagesBesideCodes(page)))
                .flatMap(cell -> matches(CODE_SPAN, cell).stream())
                .toList();
        assertThat(fragments).hasSizeGreaterThan(10);
        assertThat(fragments.stream().filter(fragment -> !code.contains(fragment)))
                .as("messages that no main source contains")
                .isEmpty();
    }

    private static Stream<String> messagesBesideCodes(String page) {
        return matches(CODE_TABLE, page).stream()
                .filter(table -> table.startsWith("| Code | Message |"))
                .flatMap(table -> table.lines().skip(2))
                .map(row -> row.split(" \\| ", 3)[1]);
    }

    @Test
    void theCodesThatThePagesLookUpExist() {
        assertThat(Checkout.files(".md").stream().flatMap(page -> matches(CODE_LOOKUP, Checkout.read(page)).stream()))
                .isNotEmpty()
                .isSubsetOf(Stream.of(StatusCode.values()).map(Enum::name).toList());
    }

    private static boolean resolves(Path page, String link) {
        String[] pathAndAnchor = link.split("#", 2);
        Path target = pathAndAnchor[0].isEmpty() ? page : page.resolveSibling(pathAndAnchor[0]);
        return Files.exists(target)
                && (pathAndAnchor.length == 1 || anchors(target).contains(pathAndAnchor[1]));
    }

    /** The anchors that GitHub derives from a page's headings. */
    private static List<String> anchors(Path page) {
        return matches(HEADING, prose(page)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\w -]", "")
                        .replace(' ', '-'))
                .toList();
    }

    private static String prose(Path page) {
        return CODE_BLOCK.matcher(Checkout.read(page)).replaceAll("");
    }

    private static List<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
