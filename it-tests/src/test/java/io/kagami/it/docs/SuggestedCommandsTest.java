package io.kagami.it.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.Shell;
import io.kagami.cli.connection.Clusters;
import io.kagami.cli.shell.Words;
import io.kagami.cli.view.Screen;
import io.kagami.it.support.Checkout;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Remedy;
import io.kagami.protocol.status.StatusCode;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Every {@code kagami} command that the product or its manual suggests exists and parses. */
class SuggestedCommandsTest {
    private static final SuggestionParser PARSER = new SuggestionParser();
    private static final Pattern BACKTICKS = Pattern.compile("`([^`]*)`");
    private static final String SERVER = "127.0.0.1:1";

    private static List<String> problems(List<Suggestion> suggestions) {
        return suggestions.stream()
                .flatMap(each -> PARSER.problem(each).map(problem -> each + ": " + problem).stream())
                .toList();
    }

    private static void assertAllParse(Stream<Path> files, Function<String, List<Suggestion>> finder, int least) {
        List<String> problems = new ArrayList<>();
        int count = 0;
        for (Path file : files.toList()) {
            String text = Checkout.read(file);
            if (text.contains("kagami ") || text.contains("suggest")) {
                List<Suggestion> found = finder.apply(text);
                count += found.size();
                problems(found).forEach(problem -> problems.add(Checkout.name(file) + ": " + problem));
            }
        }
        assertThat(problems).isEmpty();
        assertThat(count).as("commands found").isGreaterThan(least);
    }

    @Test
    void theCommandsOfThePagesParse() {
        assertAllParse(Checkout.files(".md").stream(), Suggestion::inMarkdown, 200);
    }

    /** This covers the status codes, the remedies, the status page and the help pages. */
    @Test
    void theCommandsOfTheMessagesParse() {
        assertAllParse(
                Checkout.files(".java").stream()
                        .filter(file -> Checkout.name(file).contains("/src/main/")),
                Suggestion::inJava,
                200);
    }

    @Test
    void theCommandsOfTheAlertsAndTheDashboardParse() {
        assertAllParse(
                Stream.of("docker/alerts.yml", "docker/grafana/dashboards/kagami.json")
                        .map(Checkout.root()::resolve),
                Suggestion::inProse,
                10);
    }

    @ParameterizedTest
    @CsvSource({"prod, orders", "-prod, pay.eu", "prod, all", "prod, -orders"})
    void theCompletedCommandsOfTheNoticesReachTheirCluster(String mirror, String topic) {
        CommandContext context = new CommandContext(mirror, List.of(topic, "b"), List.of("--bootstrap-server", SERVER));
        Map<String, String> values = Map.of("mirror", mirror, "topic", topic, "operation", "5f1c", Notice.NODE, "2");
        List<String> commands = Stream.concat(
                        Stream.of(StatusCode.values())
                                .flatMap(code -> BACKTICKS
                                        .matcher(new Notice(code.name(), values).text(context))
                                        .results())
                                .map(command -> command.group(1)),
                        Stream.of(Remedy.values()).map(remedy -> remedy.command(context)))
                .filter(command -> !command.isEmpty())
                .distinct()
                .toList();

        assertThat(commands)
                .hasSizeGreaterThan(20)
                .allSatisfy(
                        command -> assertThat(serversOf(command)).as(command).containsOnly(SERVER));
    }

    @ParameterizedTest
    @ValueSource(strings = {"mirrors resume prod", "mirrors resume --topics a", "mirrors wait prod", "configs alter"})
    void anIncompleteCommandReachesNoCluster(String arguments) {
        assertThat(serversOf("kagami " + arguments + " --bootstrap-server " + SERVER))
                .isEmpty();
    }

    /** Runs a command until it asks for a client, because the commands check their required options after parsing. */
    private static List<String> serversOf(String command) {
        List<String> servers = new ArrayList<>();
        Clusters recorder = options -> {
            servers.addAll(options.bootstrapServers());
            throw new Refused("There is no cluster.");
        };
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        String[] arguments = Words.parse(command).arguments(null).toArray(String[]::new);
        Shell.commandLine(Screen.plain(nowhere, nowhere), recorder, arguments).execute(arguments);
        return servers;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "`kagami mirror list`",
                "`kagami mirrors halt`",
                "`kagami mirrors resume --recopy`",
                "`kagami mirrors create NAME --mirror-config`",
                "`kagami storage adopt DIR`",
                "```sh\nkagami mirrors receipt\n```",
                "```sh\nbin/kagami mirrors describe prod \\\n  --wach | less\n```",
                "```text\nNext: kagami mirrors receipt prod --all-of-it\n```"
            })
    void aWrongCommandInAPageIsFound(String page) {
        assertThat(problems(Suggestion.inMarkdown(page))).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "f(\"Use kagami mirrors halt to end it\");",
                "f(\"Use kagami mirrors pause with --recopy\");",
                "f(\"Run `kagami ledger< --mirrors {mirror}>`\");",
                "f(\"Run kagami mirrors \" + \"wait \" + mirror + \".\");",
                "f(\"Run kagami mirrors receipt \" + mirror + \" --wach\");",
                "f(\"<code>kagami mirrors make</code>\");",
                "f(suggest(\"ledger\", names, options));",
                "f(connection.suggest(\"storage scrub --state\"));"
            })
    void aWrongCommandInAMessageIsFound(String source) {
        assertThat(problems(Suggestion.inJava(source))).hasSize(1);
    }
}
