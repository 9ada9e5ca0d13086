package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NoticeTest {
    @Test
    void theTextIsOneSentenceForTheCauseAndOneForTheRemedy() {
        Notice denied = StatusCode.READ_DENIED.of("topic", "orders");

        assertThat(denied).isEqualTo(new Notice("READ_DENIED", Map.of("topic", "orders")));
        assertThat(denied.remedy()).contains(Remedy.ALLOW_READ);
        assertThat(denied.with(Notice.NODE, 2).with(Notice.ATTEMPTS, 3).text())
                .isEqualTo("node 2: the source denies READ on topic orders (gave up after 3 attempts)."
                        + " Add a READ ACL for the mirror's principal");
    }

    @Test
    void aValueIsNeverReadAsATemplate() {
        String value = "{b} <{b}> $1 \\";

        assertThat(Template.fill("{a}|<({a})>|< {absent}>|{absent}", Map.of("a", value, "b", "B"), CommandContext.NONE))
                .isEqualTo(value + "|(" + value + ")||?");
    }

    @Test
    void aSpecificCauseChangesNeitherTheCodeNorTheText() {
        Notice refused = StatusCode.TOPIC_REFUSED.of("reason", "why");
        Notice caused = refused.causedBy(List.of(StatusCode.EXCLUDED_BY_RULE.of("rule", "t.*")));

        assertThat(caused.code()).isEqualTo(refused.code());
        assertThat(caused.text()).isEqualTo(refused.text());
        assertThat(caused.values()).containsEntry(Notice.CAUSE, "EXCLUDED_BY_RULE");
        assertThat(refused.causedBy(List.of())).isEqualTo(refused);
    }

    @Test
    void aCodeOfALaterReleaseIsShownWithItsValuesAndHasNoRemedy() {
        Notice later = new Notice("LATER", Map.of("offset", "7", "node", "2"));

        assertThat(later.text()).isEqualTo("node 2: later (offset=7)");
        assertThat(later.remedy()).isEmpty();
    }

    @Test
    void aStoredNoticeWithADeletedCodeStillReads() {
        Notice stored =
                new Notice("APPEND_FAILED", Map.of("offset", "7", "reason", "the disk is full", "attempts", "3"));

        assertThat(stored.text()).isEqualTo("append failed (offset=7): the disk is full (gave up after 3 attempts)");
        assertThat(Consequence.of(stored)).isEqualTo(Consequence.DIFFERS);
    }

    @Test
    void theOrderOfTheValuesDoesNotMatter() {
        assertThat(StatusCode.NOT_DRAINED.of("reason", "lag", "seconds", 30).values())
                .isEqualTo(Map.of("seconds", "30", "reason", "lag"));
    }

    @Test
    void aScriptGetsOneWordingOfAReason() {
        Notice lag = StatusCode.DRAIN_LAG.of("records", 3);
        Notice outer = StatusCode.WAITING.of("reason", Reason.of(lag::cause));

        assertThat(outer.rawValues()).isEqualTo(Map.of("reason", lag.cause()));
        assertThat(outer.with("reason", "other").text(CommandContext.MOVE)).isEqualTo("other");
    }

    @Test
    void valuesAreBounded() {
        Map<String, String> values = new HashMap<>();
        for (int i = 0; i < 100; i++) {
            values.put("v" + i, "x".repeat(10_000));
        }

        assertThat(new Notice("LATER", values).values().values()).hasSize(16).containsOnly("x".repeat(8_000));
    }

    @Test
    void theTextFieldsKeepThePrefixesThatTheReleasedCliParses() {
        List<Notice> a = List.of(StatusCode.UNCLASSIFIED.of("text", "a"));
        List<Notice> b = List.of(StatusCode.UNCLASSIFIED.of("text", "b"));

        assertThat(new MirrorHealth(StatusCode.CONNECTING.of(), List.of(), List.of()).text())
                .isEqualTo("connecting");
        assertThat(new MirrorHealth(StatusCode.CONNECTED.of(), List.of(), List.of()).text())
                .isEqualTo("connected");
        assertThat(new MirrorHealth(StatusCode.CONNECTED.of(), a, b).text()).isEqualTo("connected; a; differs: b");
        assertThat(new SyncNotes(a, b, a).texts()).containsExactly("a", "differs: b", "warning: a");
    }

    @Test
    void aRemedySelectsOnlyItsTopic() {
        assertThat(Remedy.RECOVER.command("m", "t")).isEqualTo("kagami mirrors recover m --topics t");
        assertThat(Remedy.RECOVER.command("m", "pay.eu")).endsWith("--topics 'pay\\.eu'");
        assertThat(Remedy.RECOVER.command("m", "all")).endsWith("--topics '(all)'");
    }

    @Test
    void aCommandInASentenceIsEscapedAndTheSentenceIsNot() {
        assertThat(Template.fill("{topic}: run `x --topics {topic}`", Map.of("topic", "all"), CommandContext.NONE))
                .isEqualTo("all: run `x --topics '(all)'`");
        assertThat(StatusCode.ALREADY_MIRRORED
                        .of("mirror", "m", "topic", "-a.b")
                        .text())
                .contains("`kagami mirrors recover m --topics '(-a\\.b)' --recopy`");
    }

    @Test
    void aCommandIsEitherCompleteOrOnlyMentioned() {
        Notice gap = StatusCode.COMPACTION_GAP.of();
        CommandContext mirror = new CommandContext("m", List.of(), List.of("--command-config", "my file"));
        List<String> many = IntStream.range(0, 11).mapToObj(i -> "t" + i).toList();

        assertThat(gap.text(mirror.withTopics(List.of("a", "all", "a"))))
                .contains("`kagami mirrors recover m --topics 'a,(all)' --recopy --command-config 'my file'`");
        assertThat(List.of(gap.text(), gap.text(mirror), gap.text(mirror.withTopics(many))))
                .allMatch(text -> text.contains("copy it again with the mirrors recover command with --recopy, "));
    }

    @Test
    void theMirrorThatANoticeNamesPrecedesThatOfTheContext() {
        assertThat(StatusCode.TOPIC_PUSHED
                        .of("mirror", "other")
                        .text(CommandContext.NONE.withMirror("m").withTopic("t")))
                .contains("`kagami mirrors push other --topics t --off`");
    }

    @Test
    void aMirrorNameIsOneArgumentAndNeverAnOption() {
        assertThat(Remedy.RECOVER.command("--recopy", "t")).isEqualTo("kagami mirrors recover --topics t -- --recopy");
        assertThat(Remedy.READ_LEDGER.text(Map.of("mirror", "-m"))).isEqualTo("Run `kagami ledger --mirror=-m`");
        assertThat(CommandText.of("x {mirror}", "it's $a")).isEqualTo("x 'it'\\''s $a'");
    }

    @Test
    void everyCommandIsMarkedAndUsesASubcommand() {
        for (StatusCode code : StatusCode.values()) {
            String template = code.template() + ". "
                    + (code.remedy() == null ? "" : code.remedy().template());
            assertThat(template).doesNotContainPattern("--(start|stop|drain|recover|resume|describe|check)( |$)");
            assertThat(template.replaceAll("`[^`]*`", "")).doesNotContainPattern("--[a-z-]+ \\{|kagami ");
        }
    }

    @Test
    void theTimeoutOfADrainHasARemedy() {
        assertThat(StatusCode.NOT_DRAINED.of("seconds", 30, "reason", "lag").remedy())
                .contains(Remedy.DRAIN_AGAIN);
    }
}
