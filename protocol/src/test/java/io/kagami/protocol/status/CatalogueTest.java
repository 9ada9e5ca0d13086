package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the catalogue against its callers and the manual. */
class CatalogueTest {

    /** An operator acts on these too, although they declare no {@link Remedy}. */
    private static final Set<StatusCode> REMEDY_IN_MESSAGE = EnumSet.of(
            StatusCode.CUT_OLD,
            StatusCode.CUT_SOURCE_IS_MIRROR,
            StatusCode.CUT_TOPIC_HIDDEN,
            StatusCode.PARTITIONS_REMOVED,
            StatusCode.PREFIX_EFFECT,
            StatusCode.EPOCH_TOO_HIGH,
            StatusCode.EPOCH_OUT_OF_ORDER,
            StatusCode.FETCH_UNSUPPORTED,
            StatusCode.DISK_FULL,
            StatusCode.CONFIG_REFUSED,
            StatusCode.CLIENT_LOGIN_FAILED,
            StatusCode.SOURCE_UNUSABLE,
            StatusCode.TOPIC_REFUSED,
            StatusCode.TOPIC_DENIED,
            StatusCode.NO_ACTIVE_TOPIC,
            StatusCode.TOPIC_NAME_TAKEN,
            StatusCode.SYNC_FAILED,
            StatusCode.SYNC_GROUP_DENIED,
            StatusCode.QUORUM_AT_RISK,
            StatusCode.CERTIFICATE_REJECTED,
            StatusCode.BACKUP_STEP_FAILED,
            StatusCode.BUCKET_OBJECT_MISSING,
            StatusCode.STOP_BLOCKED,
            StatusCode.DRAIN_LAG,
            StatusCode.DRAIN_OPEN_TRANSACTION,
            StatusCode.DRAIN_PRODUCERS,
            StatusCode.PUSH_OF_READ_ONLY,
            StatusCode.PUSH_UNSUPPORTED,
            StatusCode.PUSH_CONFIGS_CONFLICT,
            StatusCode.PUSH_MORE_PARTITIONS,
            StatusCode.HANDOVER_CANCELLED,
            StatusCode.TOPICS_ON_BOTH_CLUSTERS,
            StatusCode.GROUP_TOPICS_NOT_FORWARDED);

    private static final Pattern CALL = Pattern.compile("StatusCode\\s*\\.([A-Z_]+)\\s*\\.of\\(");
    private static final Pattern HEADING_OR_CODE = Pattern.compile("(?m)^    (?:// (.+)|([A-Z][A-Z_0-9]+)\\()");
    private static final Pattern COMMENTED_KIND = Pattern.compile("/\\*\\* (.+) \\*/\\s+([A-Z_]+)[,;]");
    private static final Pattern REMOVAL = Pattern.compile(
            "(?i)--(truncate-local|from-scratch|recopy|recreate|accept-config)|mirrors restore|policy=(continue|quarantine)"
                    + "|(^|[.,;] |or |then |and |otherwise )(delete|truncate|restore|discard) ");
    private static final Pattern STRING = Pattern.compile("\"(?:[^\"\\\\\\n]|\\\\.)*+\"");

    /** The compiler cannot count the values, and many causes are too rare for a test of their own. */
    @Test
    void everyCallPassesTheValuesOfItsCode() throws IOException {
        int calls = 0;
        for (String module : List.of("mirror-engine", "broker", "cli")) {
            try (Stream<Path> tree = Files.walk(Path.of("..", module, "src", "main", "java"))) {
                for (Path file : tree.filter(Files::isRegularFile).toList()) {
                    String source = STRING.matcher(Files.readString(file)).replaceAll("text");
                    for (MatchResult call : CALL.matcher(source).results().toList()) {
                        assertThat(StatusCode.valueOf(call.group(1)).valueNames())
                                .as("%s in %s", call.group(1), file.getFileName())
                                .hasSize(arguments(source, call.end()));
                        calls++;
                    }
                }
            }
        }
        assertThat(calls).isGreaterThan(100);
    }

    private static int arguments(String source, int from) {
        int count = source.charAt(from) == ')' ? 0 : 1;
        for (int at = from, depth = 0; depth >= 0; at++) {
            char c = source.charAt(at);
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
            count += c == ',' && depth == 0 ? 1 : 0;
        }
        return count;
    }

    /** With {@code -Dkagami.docs.update=true} it rewrites the tables first. Each comment between the codes names a heading of the page. */
    @Test
    void theManualListsTheCodesThatNeedAnOperatorAndEveryFindingKind() throws IOException {
        Path page = Path.of("..", "docs", "reference", "status-codes.md");
        Map<String, List<String>> tables = tables();
        List<String> current = new ArrayList<>();
        String heading = "";
        for (String line : Files.readAllLines(page)) {
            heading = line.startsWith("## ") ? line.substring("## ".length()) : heading;
            if (!line.startsWith("| `")) {
                current.add(line);
            }
            if (line.startsWith("|---") && tables.containsKey(heading)) {
                current.addAll(tables.remove(heading));
            }
        }
        assertThat(tables.keySet()).as("headings without a table in the page").isEmpty();
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.write(page, current);
        }

        assertThat(Files.readAllLines(page))
                .as("regenerate with -Dkagami.docs.update=true")
                .containsExactlyElementsOf(current)
                .filteredOn(line -> line.startsWith("| `"))
                .hasSize((int) Stream.of(StatusCode.values())
                                .filter(CatalogueTest::needsOperator)
                                .count()
                        + FindingKind.values().length);
    }

    /** The rows under each heading. */
    private static Map<String, List<String>> tables() throws IOException {
        Map<String, List<String>> tables = new HashMap<>();
        String heading = "";
        for (MatchResult match : matches(HEADING_OR_CODE, "StatusCode.java")) {
            if (match.group(1) != null) {
                heading = match.group(1);
            } else if (needsOperator(StatusCode.valueOf(match.group(2)))) {
                tables.computeIfAbsent(heading, key -> new ArrayList<>()).add(row(StatusCode.valueOf(match.group(2))));
            }
        }
        tables.put(
                "Finding kinds",
                matches(COMMENTED_KIND, "FindingKind.java").stream()
                        .map(kind -> "| `" + kind.group(2) + "` | " + kind.group(1) + " |")
                        .toList());
        return tables;
    }

    private static List<MatchResult> matches(Pattern pattern, String file) throws IOException {
        return pattern.matcher(Files.readString(Path.of("src/main/java/io/kagami/protocol/status", file)))
                .results()
                .toList();
    }

    private static String row(StatusCode code) {
        String remedy = code.remedy() == null ? "" : "`" + code.remedy() + "`: " + StatusHelp.remedy(code) + " ";
        String consequence = code.consequence() == Consequence.DIFFERS ? "" : "`" + code.consequence() + "` ";
        return "| `" + code + "` | " + StatusHelp.message(code) + " | " + consequence + "| " + remedy + "|";
    }

    private static boolean needsOperator(StatusCode code) {
        return code.remedy() != null || code.consequence() != Consequence.DIFFERS || REMEDY_IN_MESSAGE.contains(code);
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
                .allSatisfy(code -> assertThat(REMOVAL.split(row(code), 2)[0].split("`kagami(?! mirrors undo)", 2)[0])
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
