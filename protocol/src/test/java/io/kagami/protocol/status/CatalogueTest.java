package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the catalogue against its callers and the manual. */
class CatalogueTest {
    private static final Pattern CALL = Pattern.compile("StatusCode\\s*\\.([A-Z_]+)\\s*\\.of\\(");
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

    @Test
    void theManualListsEveryCodeWithItsCauseAndRemedy() throws IOException {
        List<String> page = Files.readAllLines(Path.of("..", "docs", "reference", "status-codes.md"));

        assertThat(page)
                .filteredOn(line -> line.startsWith("| `"))
                .containsExactlyElementsOf(
                        Stream.of(StatusCode.values()).map(CatalogueTest::row).toList());
    }

    private static String row(StatusCode code) {
        String remedy = code.remedy() == null
                ? ""
                : "`" + code.remedy() + "`: " + code.remedy().template() + " ";
        return ("| `" + code + "` | " + code.template() + " | " + remedy + "|")
                .replace('<', '[')
                .replace('>', ']');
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
}
