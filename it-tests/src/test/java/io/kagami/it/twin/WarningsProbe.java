package io.kagami.it.twin;

import io.kagami.it.push.MoveRun;
import io.kagami.it.twin.Recipe.Clock;
import io.kagami.it.twin.Recipe.Trait;
import io.kagami.it.twin.Verdict.Kind;
import java.util.List;
import java.util.Map;

/**
 * A move names the topics with an allowed difference before and after the copy, and announces the configs that change.
 *
 * @param plan of the command that has begun the copy
 * @param receipt of the command that has finished it
 */
record WarningsProbe(MoveRun.Report plan, MoveRun.Report receipt) implements Probe {
    @Override
    public void judge(Survey twin, Verdict verdict) {
        for (Recipe recipe : twin.recipes()) {
            if (twin.logs(recipe).anyMatch(log -> !log.markers().isEmpty())) {
                requireInBoth("PUSH_HAS_MARKERS", recipe, verdict);
            }
            if (recipe.clock() == Clock.APPEND
                    && twin.logs(recipe).anyMatch(log -> !log.records().isEmpty())) {
                requireInBoth("PUSH_TIMESTAMP_TYPE", recipe, verdict);
            }
            if (recipe.has(Trait.PREPARED) || recipe.needsLargerSegments(twin.site())) {
                require(plan, "plan", "PUSH_CONFIG_DIFF", recipe, verdict);
            }
        }
    }

    private void requireInBoth(String code, Recipe recipe, Verdict verdict) {
        require(plan, "plan", code, recipe, verdict);
        require(receipt, "receipt", code, recipe, verdict);
    }

    private static void require(MoveRun.Report report, String part, String code, Recipe recipe, Verdict verdict) {
        if (((List<?>) report.json().get("warnings"))
                .stream()
                        .map(warning -> (Map<?, ?>) warning)
                        .noneMatch(warning -> code.equals(warning.get("code"))
                                && recipe.name().equals(warning.get("topic")))) {
            verdict.differs(Kind.UNANNOUNCED, recipe.name(), "the " + part + " lacks " + code);
        }
    }
}
