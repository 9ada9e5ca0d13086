package io.kagami.it.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.protocol.Api;
import io.kagami.protocol.ApiTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks or writes the generated tables of the compatibility page. */
class CompatibilityPageTest {
    private static final String PAGE = "docs/reference/compatibility.md";
    private static final String APIS = "| Area | Requests and versions |";
    private static final Pattern LIMITS = Pattern.compile("(?m)^##+ (Limits\\b.*)$");

    /** The page assigns the areas. A new API is listed under "Other" until it is moved. */
    @Test
    void everyApiIsListedWithItsVersions() throws IOException {
        GeneratedPage.assertCurrent(PAGE, page -> {
            Map<String, String> unlisted = new LinkedHashMap<>();
            ApiTable.SUPPORTED.stream()
                    .filter(api -> api.visibility() == Api.Visibility.PUBLIC)
                    .forEach(api -> unlisted.put(
                            api.name(), api.name() + " " + api.min() + (api.max() > api.min() ? "-" + api.max() : "")));
            List<List<String>> rows = new ArrayList<>();
            for (List<String> row : GeneratedPage.rows(page, APIS)) {
                rows.add(List.of(
                        row.get(0),
                        Stream.of(row.get(1).split(", "))
                                .map(entry -> unlisted.remove(entry.split(" ", 2)[0]))
                                .filter(Objects::nonNull)
                                .collect(Collectors.joining(", "))));
            }
            rows.add(List.of("Other", String.join(", ", unlisted.values())));
            rows.removeIf(row -> row.get(1).isEmpty());
            return GeneratedPage.withRows(page, APIS, rows);
        });
    }

    @Test
    void onlyTheOverviewListsLimits() {
        Path docs = Checkout.root().resolve("docs");
        assertThat(Checkout.files(".md"))
                .filteredOn(page -> page.startsWith(docs)
                        && LIMITS.matcher(Checkout.read(page)).find())
                .containsExactly(docs.resolve("overview.md"));
    }
}
