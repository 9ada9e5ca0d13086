package io.kagami.cli.move;

import static io.kagami.cli.move.Samples.log;
import static io.kagami.cli.move.Samples.receipt;
import static io.kagami.cli.move.Samples.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.move.Outcome.State;
import io.kagami.cli.move.Outcome.Users;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.use.TopicUse.Producers;
import io.kagami.protocol.use.TopicUse.Writes;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Keeps the screens of the guide equal to what a terminal gets. {@code -Dkagami.docs.update=true} rewrites them. */
class MoveScreenTest {
    private static final Path GUIDE = Path.of("../docs/mirror/move.md");
    private static final Pattern BLOCK = Pattern.compile("(?s)(<!-- move screen: (\\S+) -->\\s*```text\n).*?```");
    private static final MoveState.Cluster OLD = new MoveState.Cluster("old-id", "old-kafka:9092", null);
    private static final MoveState.Cluster NEW = new MoveState.Cluster("new-id", "new-kafka:9092", null);

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private MoveScreen screen(boolean live, boolean json) {
        out.getBuffer().setLength(0);
        return new MoveScreen(
                new Screen(new PrintWriter(out), new PrintWriter(err), live, 80, true, false), json, Path.of("./move"));
    }

    private static Plan plan() {
        Map<String, String> week = Map.of("retention.ms", "604800000");
        Forecast forecast = new Forecast(
                List.of(
                        topic("customers", 3, log(0, 20_000_000, 100, 0), Map.of("cleanup.policy", "compact")),
                        topic("orders", 6, log(50_000_000, 55_000_000, 1, 604_000_000), week),
                        topic("payments", 3, log(0, 1_000_000, 1, 1_000), week)),
                Map.of(),
                Samples.NOW_MS,
                0);
        return new Plan(
                forecast,
                List.of(),
                Set.of(),
                new TreeSet<>(Set.of("billing", "shipping")),
                List.of(),
                List.of(),
                List.of());
    }

    private static Outcome outcome(State state, List<Receipt> receipts, Finding... errors) {
        return new Outcome(
                state,
                OLD,
                NEW,
                receipts.stream().map(Receipt::topic).toList(),
                List.of(),
                null,
                receipts,
                Users.NONE,
                List.of(errors),
                List.of());
    }

    private String draw(String name) {
        MoveScreen screen = screen(true, false);
        switch (name) {
            case "plan" -> screen.plan(OLD, NEW, plan(), 0);
            case "copying" ->
                screen.copying(
                        3, new Progress.Reading(34_000_000_000L, 21_000_000_000L, 0, 118_000_000, 180_000), List.of());
            case "caught-up" ->
                screen.caughtUp(
                        3,
                        new Users(
                                new TreeMap<>(Map.of("orders", List.of(), "payments", List.of("checkout-1"))),
                                List.of("billing"),
                                new TreeMap<>(),
                                new TreeMap<>()));
            case "receipt" ->
                screen.end(outcome(
                        State.FINISHED,
                        List.of(
                                receipt("customers", 3, 20_000_000),
                                receipt("orders", 6, 55_000_000, "billing", "shipping"),
                                receipt("payments", 3, 1_000_000, "billing"))));
            default -> throw new AssertionError("there is no screen " + name);
        }
        return out.toString().replaceAll("\r|\u001b\\[\\d*[A-Z]", "").replaceFirst("^\n", "");
    }

    @Test
    void theGuideShowsTheScreensAndTheyFitATerminal() throws IOException {
        String current = BLOCK.matcher(Files.readString(GUIDE)).replaceAll(block -> {
            String text = draw(block.group(2));
            assertThat(text.lines()).hasSizeLessThanOrEqualTo(22).allMatch(line -> line.length() <= 80);
            return Matcher.quoteReplacement(block.group(1) + text + "```");
        });
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.writeString(GUIDE, current);
        }

        assertThat(Files.readString(GUIDE))
                .as("%s; regenerate with -Dkagami.docs.update=true", GUIDE)
                .isEqualTo(current);
    }

    @Test
    void aFailureIsPrintedOnceWithItsTopicsAndTheirCommand() {
        Notice recreated = new Notice(StatusCode.TOPIC_RECREATED.name(), Map.of());

        int code = screen(false, false)
                .end(outcome(State.FAILED, List.of(), Wording.of("a", recreated), Wording.of("b", recreated)));

        assertThat(code).isEqualTo(1);
        assertThat(err.toString())
                .containsOnlyOnce("created again")
                .contains("kagami move --dir ./move --start-over --topics a,b\n");
    }

    @Test
    void topicsThatHaveMovedGetTheirReceiptDespiteTheFailureOfAnother() {
        int code = screen(false, false)
                .end(outcome(
                        State.FAILED,
                        List.of(receipt("orders", 1, 5)),
                        Finding.Code.SOURCE_CHANGED.of("earlier", "late")));

        assertThat(code).isEqualTo(1);
        assertThat(out.toString()).contains("orders", "receipt.json");
        assertThat(err.toString()).contains("earlier", "SOURCE_CHANGED").doesNotContain("orders");
    }

    @Test
    void withJsonOnlyTheResultGoesToStandardOutput() {
        MoveScreen screen = screen(true, true);

        screen.plan(OLD, NEW, plan(), 0);
        int code = screen.end(outcome(State.CAUGHT_UP, List.of()));

        assertThat(code).isEqualTo(3);
        assertThat(((Map<?, ?>) JsonText.read(out.toString())).get("state")).isEqualTo("CAUGHT_UP");
    }

    private static Users silentFor(long remainingMs) {
        return new Users(
                new TreeMap<>(Map.of("t", List.of())),
                List.of(),
                new TreeMap<>(),
                new TreeMap<>(Map.of("t", new Producers(Writes.PAUSED, 120_000, remainingMs))));
    }

    /** The numbers that two successive readings put on the screen. */
    private List<String> figures(boolean live, BiConsumer<MoveScreen, Users> view) {
        MoveScreen screen = screen(live, false);
        view.accept(screen, silentFor(90_000));
        view.accept(screen, silentFor(88_001));
        return Pattern.compile("\\d{2,}")
                .matcher(out.toString())
                .results()
                .map(MatchResult::group)
                .toList();
    }

    @Test
    void aSilenceCountsDownWithoutFloodingAPipeOrRedrawingThePrompt() {
        assertThat(figures(true, MoveScreen::awaiting)).containsExactly("90", "89");
        assertThat(figures(false, MoveScreen::awaiting)).containsExactly("90");
        assertThat(figures(true, (screen, users) -> screen.caughtUp(1, users))).containsExactly("120");
    }
}
