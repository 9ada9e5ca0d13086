package io.kagami.cli.mirrors.inspect;

import io.kagami.protocol.MirrorMessages.SourceAbility;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** Prints the features that a source supports. Their list is null if it is not known. */
final class AbilityFacts {
    private static final Map<String, String> NAMES = Map.of(SourceAbility.USER_IMPORT, "user import");

    private AbilityFacts() {}

    /** Labels and their texts. */
    static List<Map.Entry<String, String>> facts(List<SourceAbility> abilities) {
        List<SourceAbility> known = Objects.requireNonNullElse(abilities, List.of());
        List<Map.Entry<String, String>> facts = new ArrayList<>();
        String supported = known.stream()
                .filter(ability -> ability.obstacle() == null)
                .map(ability ->
                        name(ability) + (ability.name().equals(SourceAbility.USER_IMPORT) ? " from its files" : ""))
                .collect(Collectors.joining(", "));
        if (!supported.isEmpty()) {
            facts.add(Map.entry("Source supports", supported));
        }
        known.stream()
                .filter(ability -> ability.obstacle() != null)
                .forEach(ability -> facts.add(Map.entry("No " + name(ability), Printable.text(ability.obstacle()))));
        return facts;
    }

    static List<String> lines(List<SourceAbility> abilities) {
        return facts(abilities).stream()
                .map(fact -> fact.getKey() + ": " + fact.getValue() + ".")
                .toList();
    }

    private static String name(SourceAbility ability) {
        return NAMES.getOrDefault(ability.name(), Printable.text(ability.name()));
    }

    static Map<String, AbilityJson> json(List<SourceAbility> abilities) {
        if (abilities == null) {
            return null;
        }
        Map<String, AbilityJson> map = new LinkedHashMap<>();
        abilities.forEach(
                ability -> map.put(ability.name(), new AbilityJson(ability.obstacle() == null, ability.obstacle())));
        return map;
    }

    record AbilityJson(boolean supported, String reason) {}
}
