package io.kagami.cli.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.Screen;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.move.PlanSummary.Topic;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.status.PushCost;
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
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** Keeps the screens of the guide equal to what a terminal gets. {@code -Dkagami.docs.update=true} rewrites them. */
class MoveScreenTest {
    private static final Path GUIDE = Path.of("../docs/mirror/move.md");
    private static final Pattern BLOCK = Pattern.compile("(?s)(<!-- move screen: (\\S+) -->\\s*```text\n).*?```");
    private static final Route ROUTE = new Route(
            new Route.Cluster("old-id", "old-kafka:9092", null), new Route.Cluster("new-id", "new-kafka:9092", null));
    private static final MoveRequest REQUEST = new MoveRequest(
            Path.of("./move"),
            MoveRequest.Client.of(ROUTE.source().servers(), null, Map.of()),
            MoveRequest.Client.of(ROUTE.target().servers(), null, Map.of()),
            Selection.NONE,
            List.of(),
            Set.of(),
            new MoveRequest.Settings(0, null, null, null));

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    private MoveScreen screen(boolean live, boolean json) {
        out.getBuffer().setLength(0);
        return new MoveScreen(
                new Screen(new PrintWriter(out), new PrintWriter(err), live, 80, true, false),
                json,
                REQUEST,
                event -> {});
    }

    private static PlanSummary plan() {
        return new PlanSummary(
                List.of(
                        new Topic("customers", 3, cost(60_000_000, 609_000_000, 0, 59_400_000), true, false, false),
                        new Topic("orders", 6, cost(30_000_000, 30_450_000_000L, 300_000_000, 0), false, false, true),
                        new Topic("payments", 3, cost(3_000_000, 3_045_000_000L, 0, 0), false, false, false)),
                List.of("billing", "shipping"),
                List.of(),
                500_000,
                0,
                PlanSummary.BYTES_PER_SECOND,
                List.of(),
                List.of(),
                List.of());
    }

    private static PushCost cost(long offsets, long bytes, long leading, long fillers) {
        return new PushCost(offsets, bytes, leading, 0, 0, 0, fillers, 0);
    }

    private static Receipt receipt(String topic, int partitions, long end, String... groups) {
        return new Receipt(
                "target",
                topic,
                Uuid.ZERO_UUID,
                1,
                "new-id",
                0,
                true,
                false,
                IntStream.range(0, partitions)
                        .mapToObj(number -> new Receipt.PartitionReceipt(
                                number, 0, end, 0, end, end, 0, 0, 0, 0, false, List.of(), null, null))
                        .toList(),
                Stream.of(groups)
                        .map(group -> new Receipt.GroupReceipt(group, 0, end, 0, null))
                        .toList(),
                List.of(),
                0);
    }

    private static Outcome outcome(State state, List<Receipt> receipts, Finding... errors) {
        return new Outcome(
                state,
                ROUTE,
                receipts.stream().map(Receipt::topic).toList(),
                List.of(),
                List.of(),
                null,
                receipts,
                List.of(),
                List.of(),
                null,
                Users.NONE,
                List.of(errors),
                List.of());
    }

    private String draw(String name) {
        MoveScreen screen = screen(true, false);
        switch (name) {
            case "plan" -> screen.plan(plan(), 0);
            case "copying" ->
                screen.copying(3, new Backlog(34_000_000_000L, 21_000_000_000L, 0, 118_000_000, 180_000), List.of());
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
        Function<String, Finding> recreated =
                topic -> new Finding("TOPIC_RECREATED", topic, "it was created again", Finding.Fix.SAVE_AND_START_OVER);

        int code =
                screen(false, false).end(outcome(State.FAILED, List.of(), recreated.apply("a"), recreated.apply("b")));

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

        screen.plan(plan(), 0);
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
