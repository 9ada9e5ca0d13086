package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the catalogue against the manual, and its advice. */
class CatalogueTest {

    private static final String KINDS_MARK = "<!-- finding kinds -->";
    private static final Pattern REMOVAL = Pattern.compile(
            "(?i)--(truncate-local|from-scratch|recopy|recreate|accept-config)|mirrors restore|policy=(continue|quarantine)"
                    + "|(^|[.,;] |or |then |and |otherwise )(delete|truncate|restore|discard) ");

    /** Each line has a code that the manual of 0.10.0 showed, and the names of its values. Scripts rely on them. */
    @Test
    void aPublishedCodeKeepsItsValuesUnlessTheUpgradePageNamesIt() throws IOException {
        String upgrade = Files.readString(Path.of("../docs/operate/upgrade.md"));
        assertThat(Files.readAllLines(Path.of("src/test/resources/status-codes-0.10.0.txt")))
                .hasSizeGreaterThan(350)
                .allSatisfy(line -> {
                    List<String> words = List.of(line.split(" "));
                    StatusCode.named(words.getFirst())
                            .ifPresentOrElse(
                                    code -> assertThat(words.subList(1, words.size()))
                                            .allMatch(
                                                    name -> wording(code).contains("{" + name + "}"),
                                                    "is a value of " + code),
                                    () -> assertThat(upgrade.contains("`" + words.getFirst() + "`"))
                                            .as("%s is gone, which the upgrade page must say", words.getFirst())
                                            .isTrue());
                });
    }

    private static String wording(StatusCode code) {
        return StatusHelp.message(code) + " "
                + (code.remedy() == null ? "" : code.remedy().template());
    }

    /** With {@code -Dkagami.docs.update=true} it rewrites the list first. */
    @Test
    void theManualListsEveryFindingKind() throws IOException {
        Path page = Path.of("../docs/reference/cli.md");
        List<String> current = new ArrayList<>(Files.readAllLines(page));
        assertThat(current).containsOnlyOnce(KINDS_MARK);
        current.set(
                current.indexOf(KINDS_MARK) + 1,
                Stream.of(FindingKind.values()).map(kind -> "`" + kind + "`").collect(Collectors.joining(", ")));
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.write(page, current);
        }

        assertThat(Files.readAllLines(page))
                .as("regenerate with -Dkagami.docs.update=true")
                .isEqualTo(current);
    }

    @Test
    void onlyAProvenConflictWithTheSourceHasARemedyThatTruncates() {
        assertThat(StatusCode.values())
                .filteredOn(code -> code.remedy() != null
                        && code.remedy().command("m", "t").matches(".*--(truncate-local|from-scratch|recopy).*"))
                .containsExactly(
                        StatusCode.LOGS_DIVERGE,
                        StatusCode.EMPTY_LOG_DIVERGES,
                        StatusCode.LOCAL_RECORDS,
                        StatusCode.NO_ALIGNMENT_POSITION,
                        StatusCode.START_WOULD_TRUNCATE,
                        StatusCode.START_UNALIGNED);
    }

    /** The two exceptions remove no record: one moves an empty log, and the other deletes an ACL. */
    @Test
    void noRemedyAdvisesARemovalBeforeItsDestructiveStep() {
        assertThat(Remedy.values())
                .allSatisfy(remedy -> assertThat(remedy.harmless()).isNotBlank())
                .filteredOn(remedy -> REMOVAL.matcher(remedy.harmless()).find())
                .containsExactlyInAnyOrder(Remedy.REWIND_LOG, Remedy.UNLOCK_TOPICS);
    }

    @Test
    void noNoteAdvisesARemoval() {
        assertThat(Stream.of(StatusCode.values()).map(StatusHelp::note).filter(note -> !note.isEmpty()))
                .hasSizeGreaterThan(50)
                .noneMatch(REMOVAL.asPredicate());
    }

    /** Each of these names the loss itself. New advice of this kind belongs in a remedy. */
    @Test
    void noFurtherCauseAdvisesARemoval() {
        assertThat(StatusCode.values())
                .filteredOn(code -> REMOVAL.matcher(code.template()).find())
                .isSubsetOf(
                        StatusCode.CONFIG_HELD,
                        StatusCode.CONFIG_WOULD_BE_HELD,
                        StatusCode.PUSH_TOPIC_TAKEN,
                        StatusCode.PUSH_TOO_MANY_OFFSETS,
                        StatusCode.PUSH_EXCEEDS_RETENTION,
                        StatusCode.HANDOVER_OFFSETS_CHANGED,
                        StatusCode.HANDOVER_SHORTENS_RETENTION);
    }

    @Test
    void aMistakeOnTheSourceNamesItsUndoBeforeAnyOtherCommandOrRemoval() {
        assertThat(List.of(
                        StatusCode.TOPIC_DELETED,
                        StatusCode.TOPIC_RECREATED,
                        StatusCode.SOURCE_OFFSET_DECREASED,
                        StatusCode.TOPIC_ID_DIFFERS,
                        StatusCode.CONFIG_HELD,
                        StatusCode.RETENTION_GAP_HALTED,
                        StatusCode.RETENTION_GAP_KEPT))
                .allSatisfy(code -> assertThat(
                                REMOVAL.split(wording(code), 2)[0].split("`kagami(?! mirrors undo)", 2)[0])
                        .containsAnyOf("`kagami mirrors undo", "docs/mirror/undo.md", "docs/mirror/failback.md"));
    }

    @Test
    void everyOfferOfAnUndoCanBeLeftOut() {
        CommandContext context = CommandContext.NONE.withMirror("m").withTopic("t");
        assertThat(Stream.of(StatusCode.values())
                        .map(code -> new Notice(code.name(), Map.of("mirror", "m", "topic", "t"))))
                .filteredOn(notice -> notice.text(context).contains("mirrors undo"))
                .isNotEmpty()
                .allSatisfy(notice -> assertThat(notice.withoutUndo().text(context))
                        .doesNotContain("undo")
                        .containsAnyOf("mirrors accept", "retention.gap.policy"));
    }
}
