package io.kagami.it.twin;

import io.kagami.it.twin.Recipe.Trait;
import java.util.Map;
import org.apache.kafka.clients.admin.Config;

/** Decides from a topic's properties whether the code of its refusal is true. Any other code is false. */
final class Refusals {
    /** A marker, and the header of the batch that it splits off. */
    private static final int HOLE_BYTES = 78 + 61;

    private final Survey original;
    private final Map<String, Config> configs;

    Refusals(Survey original) {
        this.original = original;
        this.configs = original.site().configs(original.names());
    }

    boolean isTrue(String code, Recipe recipe, Site destination) {
        return switch (code) {
            case "ACLS_MISSING", "PUSH_TARGET_OPEN" -> recipe.has(Trait.DENY) && !recipe.has(Trait.DENY_PREPARED);
            case "PUSH_EXCEEDS_RETENTION" -> markersExceedRetention(recipe);
            case "PUSH_EXCEEDS_SEGMENT" -> markersExceedSegment(recipe);
            case "PUSH_NEEDS_CLEANER" ->
                recipe.configs().containsKey("min.compaction.lag.ms")
                        && original.logs(recipe)
                                .anyMatch(log -> log.holes() > log.markers().size());
            case "UNDO_PLACEHOLDERS" ->
                recipe.isCompacted() || original.logs(recipe).anyMatch(log -> log.start() > 0);
            case "PUSH_UNTIERED" ->
                recipe.isTiered() && !destination.abilities().contains(Ability.TIERED_STORAGE);

            default -> false;
        };
    }

    private boolean markersExceedRetention(Recipe recipe) {
        return markersExceed(recipe, "retention.bytes");
    }

    private boolean markersExceedSegment(Recipe recipe) {
        return configs.get(recipe.name()).get("cleanup.policy").value().contains("compact")
                && markersExceed(recipe, "segment.bytes");
    }

    private boolean markersExceed(Recipe recipe, String key) {
        long limit = Long.parseLong(configs.get(recipe.name()).get(key).value());
        return limit >= 0
                && original.logs(recipe)
                        .anyMatch(log -> !log.markers().isEmpty() && log.bytes() + log.holes() * HOLE_BYTES > limit);
    }
}
