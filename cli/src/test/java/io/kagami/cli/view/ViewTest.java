package io.kagami.cli.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.cli.Described;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.MirrorMessages.MirrorDescription;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ViewTest {
    @Test
    void numbersStandToTheRightAndWordsToTheLeft() {
        Table table = new Table("NAME", "COUNT", "SIZE").row("a", 5, "1.5 MiB").row("bcdef", "?", "12 B");
        assertThat(table.lines())
                .containsExactly("NAME   COUNT     SIZE", "a          5  1.5 MiB", "bcdef      ?     12 B");
        assertThatThrownBy(() -> table.row("too", "few")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void jsonEscapesWhatMustBeEscaped() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("a\"b", "x\\y\n\t\u0001\ud800");
        map.put("pair", "\ud83d\ude00é");
        map.put("none", null);
        map.put("list", List.of());
        map.put("deep", List.of(Map.of(), true, -5L));
        assertThat(Json.write(map))
                .isEqualTo(
                        """
                        {
                          "a\\"b": "x\\\\y\\n\\t\\u0001\\ud800",
                          "pair": "\ud83d\ude00é",
                          "none": null,
                          "list": [],
                          "deep": [
                            {},
                            true,
                            -5
                          ]
                        }""");
        assertThat(Json.known(-1)).isNull();
        assertThat(Json.known(0)).isZero();
    }

    @Test
    void jsonRoundTripsEveryCharacterWithoutPrintingControls() {
        StringBuilder all = new StringBuilder();
        for (int codePoint = 0; codePoint <= Character.MAX_CODE_POINT; codePoint++) {
            all.appendCodePoint(codePoint);
        }
        String json = Json.write(all);
        assertThat(json.chars().filter(Character::isISOControl)).isEmpty();
        assertThat(JsonText.read(json)).isEqualTo(all.toString());
    }

    @Test
    void tablesEscapeControlsAndKeepAllOtherText() {
        String text = "\ud83d\ude00é\\d$1".repeat(2_000);
        assertThat(new Table("A").row(text + "\t\u009b").lines()).containsExactly("A", text + "\\u0009\\u009b");
    }

    @Test
    void theUnknownIsNeverZero() {
        assertThat(Numbers.count(-1)).isEqualTo("?");
        assertThat(Numbers.bytes(-1)).isEqualTo("?");
        assertThat(Numbers.rate(-1)).isEqualTo("?");
        assertThat(Numbers.plain(-1)).isEqualTo("?");
        assertThat(Bar.of(-1, 10, true)).endsWith("?").doesNotContain("%");
    }

    @Test
    void sizesHaveUnits() {
        assertThat(Numbers.bytes(1023)).isEqualTo("1023 B");
        assertThat(Numbers.bytes(1536)).isEqualTo("1.5 KiB");
        assertThat(Numbers.bytes(5L << 40)).isEqualTo("5.0 TiB");
        assertThat(Numbers.count(1_234_567)).isEqualTo("1,234,567");
        assertThat(Numbers.rate(12_340_000)).isEqualTo("12.3 MB/s");
    }

    @Test
    void barsGrow() {
        assertThat(Bar.of(0, 4, true)).isEqualTo("░░░░   0%");
        assertThat(Bar.of(0.5, 4, true)).isEqualTo("██░░  50%");
        assertThat(Bar.of(0.53125, 4, true)).isEqualTo("██▏░  53%");
        assertThat(Bar.of(1, 4, true)).isEqualTo("████ 100%");
        assertThat(Bar.of(0.5, 4, false)).isEqualTo("##--  50%");
    }

    @Property(seed = "1")
    void aBarKeepsItsWidthAndIsFullOnlyAtTheEnd(
            @ForAll @DoubleRange(min = -1, max = 1.5) double fraction, @ForAll @IntRange(min = 1, max = 60) int width) {
        for (boolean unicode : List.of(true, false)) {
            String bar = Bar.of(fraction, width, unicode);
            assertThat(bar).hasSize(width + 5);
            assertThat(bar.contains("100%")).isEqualTo(fraction >= 1);
        }
    }

    @Test
    void progressShowsBarsRatesAndTheLag() {
        MirrorProgress progress = new MirrorProgress(true);
        progress.onDescribed(List.of(mirror("m", topic("orders", at(0, 1_000, 250, 1_000_000)))), 10_000);
        assertThat(progress.panel().get(1)).contains("25%", "orders", "1,000", "750", "?", "MIRRORING");
        progress.onDescribed(List.of(mirror("m", topic("orders", at(0, 1_000, 750, 3_000_000)))), 11_000);
        assertThat(progress.panel().get(1)).contains("75%", "250", "2.0 MB/s");
        assertThat(progress.lag()).isEqualTo(250);
        assertThat(progress.summary()).isEqualTo("1 topic, 1 partition, lag 250, 2.9 MiB mirrored, 2.0 MB/s");
    }

    @Test
    void progressNeverClaimsToBeDoneWhileRecordsAreMissingOrUnknown() {
        MirrorProgress progress = new MirrorProgress(true);
        progress.onDescribed(List.of(mirror("m", topic("t", at(0, 1_000_000, 999_999, 5)))), 0);
        assertThat(progress.panel().get(1)).contains(" 99%");
        progress.onDescribed(List.of(mirror("m", topic("t", at(0, 10, 10, 5), at(1, -1, 10, 5)))), 0);
        assertThat(progress.lag()).isEqualTo(-1);
        assertThat(progress.panel().get(1)).contains("?").doesNotContain("100%");
        progress.onDescribed(List.of(), 0);
        assertThat(progress.lag()).isEqualTo(-1);
    }

    @Test
    void stoppedTopicsShowTheirRecordsAndMakeNoLagUnknown() {
        MirrorProgress progress = new MirrorProgress(true);
        MirrorTopicDescription stopped = topic("old", in("STOPPED", -1, 1_700, -1));
        MirrorTopicDescription failed = topic("odd", in("FAILED", 20, 10, 10));
        progress.onDescribed(List.of(mirror("m", topic("new", at(0, 10, 5, 7)), failed, stopped)), 0);
        assertThat(progress.lag()).isEqualTo(15);
        assertThat(progress.panel().get(3)).contains("1,700", "STOPPED").doesNotContain("?", "%");
        assertThat(progress.summary())
                .isEqualTo("3 topics, 3 partitions, lag 15, 14 B mirrored, ?, 1 partition FAILED");
        progress.onDescribed(List.of(mirror("m", stopped)), 0);
        assertThat(progress.summary()).startsWith("1 topic, 1 partition, lag -, ");
    }

    @Test
    void anUnknownPartitionMakesTheLagUnknownAndIsCounted() {
        MirrorProgress progress = new MirrorProgress(false);
        progress.onDescribed(List.of(mirror("m", topic("t", at(1, 5, 5, 7), in("UNKNOWN", -1, -1, -1)))), 0);
        assertThat(progress.summary()).contains("lag ?").endsWith(", 1 partition UNKNOWN");
        assertThat(progress.panel().get(1)).endsWith("1/2 UNKNOWN").doesNotContain("#");
    }

    @Test
    void theWorstTopicsComeFirst() {
        MirrorProgress progress = new MirrorProgress(false);
        progress.onDescribed(
                List.of(mirror(
                        "m",
                        topic("a-stopped", in("STOPPED", -1, 5, -1)),
                        topic("b-current", at(0, 5, 5, 1)),
                        topic("c-small-lag", at(0, 10, 0, 1)),
                        topic("d-large-lag", at(0, 9_000, 8_000, 1)),
                        topic("e-unknown-lag", at(0, -1, 5, 1)),
                        topic("f-unknown", in("UNKNOWN", -1, -1, -1)),
                        topic("g-failed", at(1, 5, 5, 1), in("FAILED", 5, 5, 0)))),
                0);
        List<String> panel = progress.panel(TerminalSize.STANDARD);
        assertThat(panel.subList(1, 8))
                .extracting(line -> line.charAt(0))
                .containsExactly('g', 'f', 'e', 'd', 'c', 'b', 'a');
        assertThat(panel.get(1)).endsWith("1/2 FAILED");
    }

    @Test
    void aStandardTerminalShowsNamesLagAndStateAndCountsTheOtherTopics() {
        List<String> panel = crowded(100).panel(TerminalSize.STANDARD);
        assertThat(panel).hasSize(23).contains("... and 82 more topics, 32 of them FAILED", "Source of m: connected");
        assertThat(panel.get(1))
                .startsWith("company.")
                .contains("-98 ", "999,999,902")
                .endsWith("FAILED");
        assertThat(crowded(100).panel(new TerminalSize(200, 110)))
                .noneMatch(line -> line.contains("more topic") || line.contains("~"));
    }

    @Property(seed = "1", tries = 100)
    void thePanelFitsEveryTerminal(
            @ForAll @IntRange(min = 1, max = 200) int columns,
            @ForAll @IntRange(min = 1, max = 40) int rows,
            @ForAll @IntRange(max = 40) int topics) {
        TerminalSize size = new TerminalSize(columns, rows);
        List<String> panel = crowded(topics).panel(size);
        assertThat(panel)
                .hasSizeLessThanOrEqualTo(size.panelRows())
                .allMatch(line -> line.length() <= size.panelColumns());
        if (columns >= 40 && rows >= 8) {
            long shown = panel.stream()
                    .filter(line -> line.matches("co.* (FAILED|MIRRORING)"))
                    .count();
            assertThat(shown == topics
                            || panel.stream()
                                    .anyMatch(line -> line.startsWith("... and " + (topics - shown) + " more")))
                    .as("%s", panel)
                    .isTrue();
        }
    }

    @Test
    void sourcesWithProblemsComeFirstAndTheirTextIsEscaped() {
        List<MirrorDescription> mirrors = new ArrayList<>(List.of(mirror("a"), mirror("b"), mirror("c"), mirror("d")));
        mirrors.add(Described.withoutCodes("z", (short) 0, null, "id", "k:9092", "no connection\u001b[2J", List.of()));
        MirrorProgress progress = new MirrorProgress(true);
        progress.onDescribed(mirrors, 0);
        assertThat(progress.panel(TerminalSize.STANDARD))
                .containsSequence(
                        "Source of z: no connection\\u001b[2J",
                        "Source of a: connected",
                        "Source of b: connected",
                        "... and 2 more sources, all connected");
        assertThat(progress.summaryWithSources())
                .isEqualTo(progress.summary() + "; source of z: no connection\\u001b[2J");
    }

    @Test
    void aTerminalWithoutASizeIsNotZeroColumnsWide() {
        assertThat(TerminalSize.parse("50 132\n")).contains(new TerminalSize(132, 50));
        assertThat(TerminalSize.parse("0 0\n")).isEmpty();
        assertThat(TerminalSize.parse("stty: not a tty\n")).isEmpty();
    }

    @Test
    void aPanelStartsAtTheTopAfterTheTerminalHasShrunk() {
        StringWriter text = new StringWriter();
        TerminalSize[] size = {TerminalSize.STANDARD};
        LivePanel panel = new LivePanel(
                new Screen(new PrintWriter(text), new PrintWriter(text), true, () -> size[0], false, false));
        panel.draw(List.of("first line", "second"));
        size[0] = new TerminalSize(6, 2);
        text.getBuffer().setLength(0);
        panel.draw(List.of("first line", "second"));
        assertThat(text.toString()).isEqualTo("\u001b[H\r\u001b[2Kfirs~\n\u001b[J");
    }

    /** Topics with long names and large numbers, of which every second one has failed. */
    private static MirrorProgress crowded(int count) {
        MirrorTopicDescription[] topics = new MirrorTopicDescription[count];
        for (int i = 0; i < count; i++) {
            long lag = 999_999_804L + i;
            topics[i] = topic(
                    "company.division.application.events.version-" + i,
                    in(i % 2 == 0 ? "FAILED" : "MIRRORING", lag + 5, 5, lag));
        }
        MirrorProgress progress = new MirrorProgress(false);
        progress.onDescribed(List.of(mirror("m", topics)), 0);
        return progress;
    }

    @Test
    void aPanelIsDrawnOverItselfAndCutToTheTerminal() {
        StringWriter text = new StringWriter();
        Screen screen = new Screen(new PrintWriter(text, true), new PrintWriter(text, true), true, 10, true, false);
        LivePanel panel = new LivePanel(screen);
        panel.draw(List.of("one", "a line that is too long"));
        panel.draw(List.of("two"));
        assertThat(text.toString())
                .isEqualTo("\r\u001b[2Kone\n\r\u001b[2Ka line t…\n\u001b[J" + "\u001b[2A\r\u001b[2Ktwo\n\u001b[J");
    }

    @Test
    void withoutATerminalNothingIsDrawn() {
        StringWriter text = new StringWriter();
        new LivePanel(Screen.plain(new PrintWriter(text), new PrintWriter(text))).draw(List.of("x"));
        assertThat(text.toString()).isEmpty();
    }

    private static MirrorDescription mirror(String name, MirrorTopicDescription... topics) {
        return Described.connected(name, Arrays.asList(topics));
    }

    private static MirrorTopicDescription topic(String name, MirrorPartitionDescription... partitions) {
        return new MirrorTopicDescription(name, Uuid.ZERO_UUID, "MIRRORING", List.of(), Arrays.asList(partitions));
    }

    private static MirrorPartitionDescription in(String state, long source, long destination, long lag) {
        long bytes = source < 0 ? -1 : 7;
        return Described.partition(0, state, 0, source, 0, destination, lag, -1, -1, 1, bytes, 0, null);
    }

    private static MirrorPartitionDescription at(int partition, long source, long destination, long bytes) {
        long lag = source < 0 ? -1 : source - destination;
        return Described.partition(partition, "MIRRORING", 0, source, 0, destination, lag, -1, -1, 1, bytes, 0, null);
    }
}
