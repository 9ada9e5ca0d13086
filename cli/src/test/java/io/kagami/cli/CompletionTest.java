package io.kagami.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.cli.interactive.ShellInterpreter;
import io.kagami.cli.shell.Completions;
import io.kagami.cli.shell.Completions.Resource;
import io.kagami.cli.shell.NameCache;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.client.blocking.Refused;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;

class CompletionTest {
    private static final PrintWriter DISCARDED = new PrintWriter(Writer.nullWriter());
    private static final CommandSpec ROOT = Shell.commandLine(
                    Screen.plain(DISCARDED, DISCARDED), options -> new FakeCluster())
            .getCommandSpec();
    private static final Map<Resource, List<String>> NAMES = Map.of(
            Resource.MIRRORS, List.of("prod"),
            Resource.TOPICS, List.of("orders", "audit"),
            Resource.GROUPS, List.of("billing", "a,b"));

    @TempDir
    Path home;

    /** A line that ends with an underscore has the cursor at the start of a word. */
    private String complete(String line) {
        List<String> words = List.of(line.split(" "));
        return String.join(
                " ",
                new Completions(ROOT, ShellInterpreter.commands(ROOT), NAMES::get, home.toString())
                        .complete(
                                words.subList(0, words.size() - 1),
                                words.get(words.size() - 1).replace("_", "")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            s                                                     | salvage
            e                                                     | exit
            salvage _                                             | list produce read
            help storage a                                        | add-scram adopt
            help storage r                                        | recover
            mirrors re                                            | receipt recover restore resume
            help mirrors f                                        | failover forward
            mirrors failover _                                    | prod
            mirrors failover prod --f                             | --force
            mirrors drain prod --topics o                         | orders
            topics --list --desc                                  | ''
            mirrors list --json --js                              | ''
            mirrors pause prod --topics orders --top              | --topics
            mirrors describe --watch --js                         | --json
            mirrors --mirror _                                    | prod
            mirrors --mirror=p                                    | --mirror=prod
            mirrors --topics a                                    | all audit
            mirrors --topics audit,o                              | audit,orders
            mirrors --timeout _                                   | ''
            acls --mirror _                                       | prod
            groups --group b                                      | billing
            groups --group a,b                                    | a,b a,billing
            salvage produce f --topic o                           | orders
            configs --entity-type c                               | cluster-mirrors
            configs --entity-type cluster-mirrors --entity-name _ | prod
            configs --entity-type brokers --entity-name _         | ''
            topics --bootstrap-server other:9092 --topic _        | ''
            topics _                                              | alter create delete describe elect list skip-schema-ids
            topics elect --type _                                 | preferred unclean
            topics describe --topic o                             | orders
            groups describe --group b                             | billing
            acls _                                                | add list remove
            users _                                               | create delete export import list
            server --c                                            | ''
            nonsense _                                            | ''
            """)
    void completes(String line, String expected) {
        assertThat(complete(line)).isEqualTo(expected);
    }

    @Test
    void completesFiles() throws IOException {
        Files.createDirectory(home.resolve("conf"));
        Files.createFile(home.resolve("client.properties"));
        Files.createFile(home.resolve(".hidden"));
        assertThat(complete("mirrors create m --mirror-config ~/")).isEqualTo("~/client.properties ~/conf/");
        assertThat(complete("salvage read ~/.")).isEqualTo("~/.hidden");
        assertThat(complete("salvage read ~/missing/")).isEmpty();
    }

    @Test
    void aSlowLookupDoesNotBlockThePromptAndIsNotRepeated() {
        CompletableFuture<List<String>> response = new CompletableFuture<>();
        AtomicInteger lookups = new AtomicInteger();
        NameCache names = new NameCache(
                resource -> {
                    lookups.incrementAndGet();
                    return response.join();
                },
                Duration.ofMillis(20));
        assertThatThrownBy(() -> names.get(Resource.TOPICS))
                .isInstanceOf(Refused.class)
                .hasMessageContaining("has not responded");
        response.complete(List.of("orders"));
        await().ignoreExceptions().until(() -> names.get(Resource.TOPICS).equals(List.of("orders")));
        assertThat(lookups).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"bash", "zsh"})
    void theScriptsKnowNestedCommandsOptionsAndChoices(String dialect) {
        ShellRun cli = new ShellRun();
        assertThat(cli.run("completion", dialect)).isZero();
        assertThat(cli.out())
                .contains("add-scram", "--survivors", "failover", "--max-lag", "--from-offset", "cluster-mirrors");
    }
}
