package io.kagami.it.push;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/** Gives a move's user the rights that the table of a guide requires, and no optional one. */
final class GuideRights {
    static final String MOVE = "docs/mirror/move.md";
    static final String WAY_BACK = "docs/mirror/waves.md";
    static final String USER = "mover";

    /** The first operations of a row. Those for older clusters and for special cases follow other words. */
    private static final Pattern ROW = Pattern.compile(
            "(?m)^[|] (Source|Target) [|] (\\w+) [|] (?!Optional)[^|]*?(`\\w+`(?:, `\\w+`)*)(?: on `(\\w+)`)?");

    private GuideRights() {}

    /**
     * Returns each right as its operation, resource type and name.
     *
     * @param side Source or Target
     * @param topics names as in {@link TestAcls}
     */
    static List<String> of(String page, String side, List<String> topics) {
        List<String> rights = new ArrayList<>();
        ROW.matcher(Checkout.read(Checkout.root().resolve(page)))
                .results()
                .filter(row -> row.group(1).equals(side))
                .forEach(row -> {
                    List<String> names = switch (row.group(2)) {
                        case "Cluster" -> List.of("kafka-cluster");
                        case "Topic" -> row.group(4) == null ? topics : List.of(row.group(4));
                        default -> List.of("*");
                    };
                    for (String operation : row.group(3)
                            .replace("`", "")
                            .replace("Configs", "_Configs")
                            .split(", ", -1)) {
                        names.forEach(name ->
                                rights.add((operation + " " + row.group(2)).toUpperCase(Locale.ROOT) + " " + name));
                    }
                });
        return rights;
    }

    static void grant(SecuredKafka kafka, String page, String side, List<String> topics) {
        TestAcls.create(
                kafka.admin(),
                of(page, side, topics).stream()
                        .map(right -> "ALLOW " + USER + " " + right)
                        .toArray(String[]::new));
        kafka.awaitMetadata();
    }
}
