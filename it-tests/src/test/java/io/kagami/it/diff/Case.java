package io.kagami.it.diff;

import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A few requests in order. The files in {@code resources/diff} hold them.
 *
 * <p>Field names are those of Kafka's message classes, and omitted fields keep their defaults. The cases in {@code
 * alone.txt} run first and one at a time, so they may list all topics or groups. A range of versions runs at both ends
 * and where the encoding changes, or whole with {@code -Ddiff.every.version=true}.
 *
 * <pre>{@code
 * Request@5, Request@2-5, Request@-  An API version or a range, whose ends are optional; by default the highest
 * %                                  Text that is unique to the run
 * $j.members.0.memberId              A field of the response to step j
 * $j.memberId/''                     The field, or the empty string while j has no response
 * b & Request {...}, wait b          Send without waiting; compare at wait
 * b ~ Request {...}                  Send without waiting; compare when the response arrives
 * Request {...} until errorCode=27   Repeat until the field matches the regular expression
 * topic t% 2 cleanup.policy=compact  Create a topic and wait for its leaders; its ID is $t.topics.0.topicId
 * bytes 0000 00ff                    Send raw bytes
 * pause 100                          Wait 100 ms
 * }</pre>
 *
 * @param place file and line
 */
record Case(String name, String place, List<Step> steps) {
    private static final Map<String, ApiKeys> APIS =
            Arrays.stream(ApiKeys.values()).collect(Collectors.toMap(api -> api.name, Function.identity()));
    private static final Pattern REQUEST = Pattern.compile(
            "(?:(\\w+) *([=&~]) *)?(\\w+)(?:@(\\d*)(-?)(\\d*))?\\s+(\\{.*?\\})(?:\\s+until\\s+(\\S+)=(\\S+))?",
            Pattern.DOTALL);

    /** The numbers of the runs; in each the requests are sent at other versions. */
    List<Integer> runs(boolean everyVersion) {
        if (everyVersion) {
            int last = steps.stream()
                    .mapToInt(step -> step.high() - step.low())
                    .max()
                    .orElse(0);
            return IntStream.rangeClosed(0, last).boxed().toList();
        }
        return steps.stream()
                .flatMap(step -> step.boundaries().stream())
                .distinct()
                .sorted()
                .toList();
    }

    static List<Case> read(String file) {
        try (InputStream in = Case.class.getResourceAsStream("/diff/" + file)) {
            return parse(file, new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static List<Case> parse(String file, String text) {
        List<Case> cases = new ArrayList<>();
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            String place = file + ":" + (i + 1);
            if (line.startsWith("== ")) {
                cases.add(new Case(line.substring(3).strip(), place, new ArrayList<>()));
                continue;
            }
            StringBuilder whole = new StringBuilder(line);
            while (i + 1 < lines.size() && lines.get(i + 1).startsWith(" ")) {
                whole.append('\n').append(lines.get(++i));
            }
            try {
                cases.get(cases.size() - 1).steps.add(step(whole.toString().strip()));
            } catch (RuntimeException e) {
                throw new IllegalArgumentException(place + ": " + e.getMessage(), e);
            }
        }
        return cases;
    }

    private static Step step(String line) {
        Matcher request = REQUEST.matcher(line);
        if (!request.matches()) {
            String[] words = line.split("\\s+", 2);
            return new Step(
                    Step.Kind.valueOf(words[0].toUpperCase(java.util.Locale.ROOT)), null, null, 0, 0, words[1], null);
        }
        ApiKeys key = APIS.get(request.group(3));
        if (key == null) {
            throw new IllegalArgumentException("there is no API " + request.group(3));
        }
        Api api = ApiTable.find(key.id);
        int min = api == null ? key.oldestVersion() : api.min();
        int max = api == null ? key.latestVersion() : api.max();
        boolean named = request.group(4) != null;
        boolean range = named && !request.group(5).isEmpty();
        int low = named ? number(request.group(4), min) : max;
        int high = range ? number(request.group(6), max) : low;
        Step.Until until = request.group(8) == null
                ? null
                : new Step.Until(List.of(request.group(8).split("\\.")), Pattern.compile(request.group(9)));
        return new Step(
                kind(request.group(2)), request.group(1), key, low, high, Literal.read(request.group(7)), until);
    }

    private static Step.Kind kind(String sign) {
        if ("&".equals(sign)) {
            return Step.Kind.BEGIN;
        }
        return "~".equals(sign) ? Step.Kind.MAY_WAIT : Step.Kind.ASK;
    }

    private static int number(String digits, int otherwise) {
        return digits.isEmpty() ? otherwise : Integer.parseInt(digits);
    }
}
