package io.kagami.protocol.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A client or mirror file in the keys of the Java client. It knows which lines each key comes from, also after a translation from librdkafka. */
public final class ClientFile {
    private static final Pattern DOTTED_KEY = Pattern.compile("[a-z]+(\\.[a-z]+){1,12}");

    /** Origins of one file differ only in the line number. */
    private static final Comparator<String> BY_LINE =
            Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

    private final String name;
    private final Map<String, String> origins = new LinkedHashMap<>();
    private final Map<String, String> written = new LinkedHashMap<>();
    private final List<String> warnings = new ArrayList<>();
    private final Translation translation;

    /**
     * @param options resolved values from the command line, which replace those of the file
     * @param brokerPaths whether the paths of stores are on the broker, so that they cannot be read here
     * @throws InvalidConfig for wrong syntax and unresolved references
     */
    public ClientFile(PropertiesSyntax syntax, Map<String, String> options, boolean brokerPaths) {
        name = syntax.name;
        PropertiesFile file = PropertiesFile.of(syntax);
        written.putAll(file.values());
        written.keySet().forEach(key -> origins.put(key, file.where(key)));
        written.putAll(options);
        options.keySet().forEach(key -> origins.put(key, "--add-config"));
        translation = Librdkafka.translate(written, brokerPaths);
        warnings.addAll(file.warnings());
        warnings.addAll(locate(translation.warnings));
    }

    /** Values may be secrets. Unmodifiable. */
    public Map<String, String> values() {
        return Collections.unmodifiableMap(translation.values);
    }

    /** Each begins with its {@code file:line}. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** What could not be translated, for {@link #locate}. If there is any, {@link #values} must not be used to connect. */
    public List<String> errors() {
        return List.copyOf(translation.errors);
    }

    /** Puts {@code file:line} before each problem, by the first key that it names, and sorts them by line. */
    public List<String> locate(List<String> problems) {
        return problems.stream()
                .distinct()
                .flatMap(this::located)
                .sorted(Map.Entry.comparingByKey(BY_LINE))
                .map(each -> each.getKey().isEmpty() ? each.getValue() : each.getKey() + ": " + each.getValue())
                .toList();
    }

    private Stream<Map.Entry<String, String>> located(String problem) {
        // All keys whose names are withheld share one text.
        List<String> leading = origins.keySet().stream()
                .filter(key -> problem.startsWith(ConfigText.key(key) + " "))
                .toList();
        if (!leading.isEmpty()) {
            return leading.stream()
                    .map(key -> Map.entry(
                            origins.get(key), problem + ConfigText.quoteAdvice(String.valueOf(written.get(key)))));
        }
        return Stream.of(DOTTED_KEY
                .matcher(problem)
                .results()
                .map(MatchResult::group)
                .filter(key -> origins.containsKey(key) || translation.sources.containsKey(key))
                .findFirst()
                .map(key -> Map.entry(origins.getOrDefault(writtenKeys(key).get(0), name), problem + source(key)))
                .orElse(Map.entry(name, problem)));
    }

    private List<String> writtenKeys(String key) {
        return translation.sources.getOrDefault(key, List.of(key));
    }

    private String source(String key) {
        return origins.containsKey(key) || !origins.containsKey(writtenKeys(key).get(0))
                ? ""
                : writtenKeys(key).stream().collect(Collectors.joining(" and ", " (" + key + " comes from ", ")"));
    }
}
