package io.kagami.protocol.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reads the names of the values from the sources, because the compiler cannot check them, and many causes are too rare for a test of their own. */
class CallSitesTest {
    /** Comments, and literals that cannot be a name. */
    private static final Pattern NO_CODE =
            Pattern.compile("(\"\\w+\")|\"(?:[^\"\\\\\\n]|\\\\.)*+\"|'\\\\?.'|//.*|/\\*(?s:.*?)\\*/");

    private static final Pattern MENTION =
            Pattern.compile("StatusCode\\s*\\.([A-Z][A-Z_0-9]+)\\s*(\\.of\\(|::of|\\.about\\(|::about|[.:]:?\\w)?");

    /** A call on a code that is chosen at run time: by a condition, or as a variable. */
    private static final Pattern COMPUTED = Pattern.compile(
            "(?:StatusCode\\.[A-Z_]+\\)|\\b(?:\\w*[cC]ode|summary)(?:\\(\\))?|getKey\\(\\))\\s*(?:\\.of\\(|::of)");

    private static final Pattern ABOUT =
            Pattern.compile("[a-z)]\\s*\\.about\\(|\\b(naming|listing|AccessReport\\.add)\\(");
    private static final Pattern COMPARISON = Pattern.compile("(\\b(is|of|has|having|total)\\([^(]*|[=!]= )$");

    @Test
    void everyCallNamesTheValuesOfItsCode() throws IOException {
        List<String> faults = new ArrayList<>();
        int files = 0;
        for (String module : List.of("protocol", "mirror-engine", "broker", "cli")) {
            try (Stream<Path> tree = Files.walk(Path.of("..", module, "src", "main", "java"))) {
                for (Path file : tree.filter(Files::isRegularFile).toList()) {
                    String source = Files.readString(file);
                    if (source.contains("StatusCode")) {
                        faults(source).forEach(fault -> faults.add(file.getFileName() + ": " + fault));
                        files++;
                    }
                }
            }
        }
        assertThat(faults).isEmpty();
        assertThat(files).isGreaterThan(100);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 | StatusCode.NOT_DRAINED.of("reason", f(a, "b, c"), "seconds", 1)
            1 | StatusCode.NOT_DRAINED.of(1, "why")
            1 | StatusCode.NOT_DRAINED.of("seconds", 1)
            1 | StatusCode.NOT_DRAINED.of("seconds", 1, "reason")
            1 | StatusCode.NOT_DRAINED.of("seconds", 1, "raeson", why)
            1 | StatusCode.NOT_DRAINED.of("seconds", 1, "reason", why, "other", 2)
            1 | map(StatusCode.NOT_DRAINED::about)
            1 | map(StatusCode.READ_DENIED::of)
            1 | naming(StatusCode.NOT_DRAINED, items)
            1 | x = (a ? StatusCode.READ_DENIED : StatusCode.WAITING).of("topic", t)
            1 | StatusCode code = StatusCode.WAITING; code.of("topic", t)
            """)
    void aWrongCallIsFound(int count, String source) {
        assertThat(faults(source)).hasSize(count);
    }

    private static List<String> faults(String text) {
        String source = NO_CODE.matcher(text).replaceAll(found -> found.group(1) == null ? "\"\"" : found.group());
        List<List<String>> computed = COMPUTED.matcher(source)
                .results()
                .map(call -> call.group().endsWith("(") ? names(source, call.end()) : List.<String>of())
                .toList();
        boolean about = ABOUT.matcher(source).find();
        List<String> faults = new ArrayList<>();
        for (MatchResult mention : MENTION.matcher(source).results().toList()) {
            Set<String> needed = StatusCode.valueOf(mention.group(1)).valueNames();
            List<String> sorted = needed.stream().sorted().toList();
            boolean fits = switch (mention.group(2)) {
                case ".of(" -> names(source, mention.end()).equals(sorted);
                case "::of" -> needed.isEmpty();
                case ".about(", "::about" -> needed.size() == 1;
                // A code that is passed on must fit one of the file's computed calls.
                case null ->
                    (computed.isEmpty() && !about)
                            || computed.contains(sorted)
                            || (about && needed.size() == 1)
                            || COMPARISON
                                    .matcher(source.substring(Math.max(0, mention.start() - 300), mention.start()))
                                    .find();
                default -> true;
            };
            if (!fits) {
                faults.add(mention.group(1) + " takes " + sorted);
            }
        }
        return faults;
    }

    /** Every other argument of a call, sorted and without quotes. One that is no literal, or has no value, is "?". */
    private static List<String> names(String source, int from) {
        List<String> arguments = new ArrayList<>();
        for (int at = from, start = from, depth = 0; depth >= 0; at++) {
            char c = source.charAt(at);
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
            if ((c == ',' && depth == 0) || (depth < 0 && at > from)) {
                arguments.add(source.substring(start, at).strip());
                start = at + 1;
            }
        }
        List<String> names = new ArrayList<>();
        for (int i = 0; i < arguments.size(); i += 2) {
            String name = arguments.get(i);
            names.add(name.matches("\"\\w+\"") && i + 1 < arguments.size() ? name.replace("\"", "") : "?");
        }
        return names.stream().sorted().toList();
    }
}
