package io.kagami.broker.config.image;

import static io.kagami.broker.config.BrokerKey.ADVERTISED_LISTENERS;
import static io.kagami.broker.config.BrokerKey.ALLOW_PLAINTEXT;
import static io.kagami.broker.config.BrokerKey.LISTENERS;
import static io.kagami.broker.config.BrokerKey.METRICS_LISTENER;
import static io.kagami.broker.config.BrokerKey.SECURITY_MAP;

import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ConfigOverride;
import io.kagami.broker.config.ValueRule;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Derives the listeners that no variable gives, and withdraws the defaults that belong to the image's own listeners. */
final class ImageListeners {
    /** The origin of a default that is withdrawn. */
    static final String WITHDRAWN = "the image's default for other listeners";

    private ImageListeners() {}

    /** As in Kafka's images, advertised listeners alone also open their ports. */
    static void derive(ImageDraft draft, ImageVariables variables, boolean imageFile) {
        String origin = draft.origin(ADVERTISED_LISTENERS);
        boolean fromVariable = draft.overrides(ADVERTISED_LISTENERS) && !origin.equals(ConfigOverride.COMMAND_LINE);
        boolean replacesFile = variables.get("KAFKA_ADVERTISED_LISTENERS").isPresent();
        if (!draft.overrides(LISTENERS)
                && (replacesFile || (fromVariable && (imageFile || !draft.has(LISTENERS.key()))))) {
            draft.set(
                    LISTENERS.key(), draft.value(ADVERTISED_LISTENERS).replaceAll("://[^,]*:", "://0.0.0.0:"), origin);
        }
    }

    /** Bitnami's consent to plaintext. {@code KAFKA_ALLOW_PLAINTEXT} takes precedence. */
    static void allowPlaintext(ImageDraft draft, ImageVariables variables) {
        variables
                .get("ALLOW_PLAINTEXT_LISTENER")
                .filter(variable -> !draft.overrides(ALLOW_PLAINTEXT))
                .ifPresent(variable -> draft.set(
                        ALLOW_PLAINTEXT.key(),
                        switch (variable.value().toLowerCase(Locale.ROOT)) {
                            case "yes", "true", "1" -> "true";
                            case "no", "false", "0" -> "false";
                            default -> throw new ConfigFault(variable + " must be yes or no");
                        },
                        variable.name()));
    }

    /** @param defaults the image's file without overrides */
    static void withdrawDefaults(ImageDraft draft, ImageDraft defaults, Consumer<String> warnings) {
        if (!draft.overrides(LISTENERS)
                && draft.overrides(SECURITY_MAP)
                && Collections.disjoint(draft.names(LISTENERS), draft.names(SECURITY_MAP))
                && draft.listeners(listener -> !draft.isController(listener.name()))
                        .isEmpty()) {
            draft.set(LISTENERS.key(), "PLAINTEXT://:9092", draft.origin(SECURITY_MAP) + " without KAFKA_LISTENERS");
        }
        if (!draft.overrides(ALLOW_PLAINTEXT)
                && Stream.of(LISTENERS, SECURITY_MAP)
                        .anyMatch(
                                key -> draft.overrides(key) && !draft.value(key).equals(defaults.value(key)))) {
            draft.set(ALLOW_PLAINTEXT.key(), "false", WITHDRAWN);
        }
        if (!draft.overrides(LISTENERS)) {
            return;
        }
        String origin = draft.origin(LISTENERS);
        List<String> names = draft.names(LISTENERS);
        boolean keepsAdvertised =
                origin.equals(ConfigOverride.COMMAND_LINE) && names.containsAll(draft.names(ADVERTISED_LISTENERS));
        if (!draft.overrides(ADVERTISED_LISTENERS) && !keepsAdvertised) {
            draft.set(ADVERTISED_LISTENERS.key(), "", WITHDRAWN);
        }
        if (!draft.overrides(SECURITY_MAP)) {
            String used = ValueRule.split(draft.value(SECURITY_MAP)).stream()
                    .filter(pair ->
                            names.contains(ImageDraft.nameOf(pair)) || draft.isController(ImageDraft.nameOf(pair)))
                    .collect(Collectors.joining(","));
            draft.set(SECURITY_MAP.key(), used, WITHDRAWN);
        }
        String metricsPort = draft.value(METRICS_LISTENER).replaceFirst(".*:", ":");
        if (!draft.overrides(METRICS_LISTENER)
                && !metricsPort.isEmpty()
                && ValueRule.split(draft.value(LISTENERS)).stream().anyMatch(each -> each.endsWith(metricsPort))) {
            draft.set(METRICS_LISTENER.key(), "", WITHDRAWN);
            warnings.accept(origin + " uses the port of the metrics listener, so metrics and the health check are off."
                    + " Give them another port with KAFKA_METRICS_LISTENER=http://0.0.0.0:PORT");
        }
    }
}
