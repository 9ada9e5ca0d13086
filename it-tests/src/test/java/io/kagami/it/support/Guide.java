package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A page of the manual whose commands a test runs.
 *
 * @param page relative to the root of the checkout
 */
public record Guide(String page) {
    /** The lines of the page's shell blocks. */
    public List<String> commands() {
        return codeIn(text(), "sh").toList();
    }

    /** The lines of a section's or subsection's code blocks in one language. Fails if there are none. */
    public List<String> code(String heading, String language) {
        List<String> lines = Stream.of("(?m)^## ", "(?m)^###? ")
                .flatMap(separator -> Stream.of(text().split(separator)))
                .filter(section -> section.startsWith(heading + "\n"))
                .limit(1)
                .flatMap(section -> codeIn(section, language))
                .toList();
        assertThat(lines)
                .as("%s blocks under \"%s\" in %s", language, heading, page)
                .isNotEmpty();
        return lines;
    }

    /** Runs a command in a shell whose CLI is connected to that cluster. Returns its output, and fails unless it exits with 0. */
    public static String run(String command, String bootstrap) {
        Map<String, String> environment = Map.of(
                "PATH",
                Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH"),
                "KAGAMI_BOOTSTRAP_SERVER",
                bootstrap);
        Cli.Result result = Cli.run("sh", List.of("-ec", command), environment, 240);
        Announce.say(command + "\n" + result.out() + result.err());
        assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
        return result.out() + result.err();
    }

    /** A test has no terminal in which to confirm an accept. */
    public static String confirmed(String command) {
        return command.replace("kagami mirrors accept ", "kagami mirrors accept --yes ")
                .replace("kagami mirrors undo ", "kagami mirrors undo --consumers-stopped ");
    }

    private String text() {
        return Checkout.read(Checkout.root().resolve(page));
    }

    private static Stream<String> codeIn(String text, String language) {
        return Pattern.compile("(?s)```" + language + "\n(.*?)```")
                .matcher(text)
                .results()
                .flatMap(block -> block.group(1).strip().lines())
                .map(String::strip);
    }
}
