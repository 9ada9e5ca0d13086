package io.kagami.protocol.config;

import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Sorts the keys of a client or mirror configuration into used, ignored and refused ones. Values are not checked.
 *
 * @param accepted the entries with a known key
 * @param errors one per refused key; each begins with the key
 * @param warnings one for all ignored keys, and one for each that a mirror might be expected to obey
 */
public record KeyReview(Map<String, String> accepted, List<String> errors, List<String> warnings) {
    public static KeyReview ofClient(Map<String, String> configs, Set<String> known) {
        return review(configs, known, key -> refusal(key, known, "client"));
    }

    /** Reviews only the keys for TLS and SASL, which are the same for clients and mirrors. */
    public static KeyReview ofSecurityKeys(Map<String, String> configs) {
        Map<String, String> security = new LinkedHashMap<>(configs);
        security.keySet().removeIf(key -> !ClientKeys.concernsSecurity(key));
        return ofClient(security, SecurityKeys.names());
    }

    public static KeyReview ofMirror(Map<String, String> configs, Set<String> known) {
        Map<String, String> others = new LinkedHashMap<>(configs);
        boolean replicationFactor = others.keySet().remove(ReplicatorKeys.REPLICATION_FACTOR);
        KeyReview review = review(others, known, key -> ReplicatorKeys.explain(key, configs, known)
                .orElseGet(() -> refusal(key, known, "mirror")));
        List<String> warnings = new ArrayList<>(review.warnings);
        if (replicationFactor) {
            warnings.add(ReplicatorKeys.REPLICATION_FACTOR + " is ignored; " + ReplicatorKeys.REPLICAS);
        }
        return new KeyReview(review.accepted, review.errors, List.copyOf(warnings));
    }

    /** Omits the values, which may be secret. */
    @Override
    public String toString() {
        return "KeyReview[accepted=" + accepted.keySet() + ", errors=" + errors + ", warnings=" + warnings + "]";
    }

    private static KeyReview review(Map<String, String> configs, Set<String> known, UnaryOperator<String> refusal) {
        Map<String, String> accepted = new LinkedHashMap<>();
        List<String> errors = new ArrayList<>();
        List<String> ignored = new ArrayList<>();
        configs.forEach((key, value) -> {
            if (known.contains(key)) {
                accepted.put(key, value);
            } else if (ClientKeys.isHarmless(key)) {
                ignored.add(ConfigText.key(key));
            } else {
                errors.add(ConfigText.key(key) + " " + refusal.apply(key));
            }
        });
        Collections.sort(ignored);
        List<String> warnings = ignored.isEmpty()
                ? List.of()
                : List.of("Ignoring client keys that have no effect here: " + String.join(", ", ignored));
        return new KeyReview(Collections.unmodifiableMap(accepted), List.copyOf(errors), warnings);
    }

    private static String refusal(String key, Set<String> known, String kind) {
        if (ClientKeys.LIBRDKAFKA.contains(key)) {
            return "is a librdkafka key; send it with the kagami command, which translates it, or use the Java client's keys";
        }
        if (ConfigProviders.isDeclaration(key)) {
            return "is not accepted by the broker; resolve config providers in the client, as kagami mirrors does";
        }
        String unknown = "is not a " + kind + " configuration; ";
        if (key.equals("username") || key.equals("password")) {
            return unknown + "it belongs in sasl.jaas.config, whose lines are continued with a backslash";
        }
        String bare = key.replaceFirst("^(consumer|producer|admin)\\.", "");
        return Spelling.closest(bare, known)
                .or(() -> Spelling.closest(bare, ClientKeys.LIBRDKAFKA))
                .or(() -> Spelling.closest(bare, ClientKeys.HARMLESS))
                .map(closest -> unknown + "did you mean " + closest + "?")
                .orElse(
                        ClientKeys.concernsSecurity(key)
                                ? "is not supported, and ignoring it could weaken security; remove it if it is not needed"
                                : unknown + "correct or remove it");
    }
}
