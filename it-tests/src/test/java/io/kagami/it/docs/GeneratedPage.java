package io.kagami.it.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;

/** A page with tables that follow the sources. With {@code -Dkagami.docs.update=true} a check rewrites them first. */
public final class GeneratedPage {
    private GeneratedPage() {}

    /** @param update returns the page with current tables, and its other text unchanged */
    public static void assertCurrent(String name, UnaryOperator<String> update) throws IOException {
        Path page = Checkout.root().resolve(name);
        String current = update.apply(Checkout.read(page));
        if (Boolean.getBoolean("kagami.docs.update")) {
            Files.writeString(page, current);
        }
        assertThat(Checkout.read(page).lines())
                .as("%s; regenerate it with -Dkagami.docs.update=true", name)
                .containsExactlyElementsOf(current.lines().toList());
    }

    /** The cells of each row of the table with this header. */
    public static List<List<String>> rows(String page, String header) {
        return page.substring(firstRow(page, header))
                .lines()
                .takeWhile(line -> line.startsWith("|"))
                .map(line -> List.of(line.substring(2, line.length() - 2).split(" \\| ", -1)))
                .toList();
    }

    /** Replaces the rows of the table with this header. */
    public static String withRows(String page, String header, List<List<String>> rows) {
        int start = firstRow(page, header);
        StringBuilder text = new StringBuilder(page.substring(0, start));
        rows.forEach(row -> text.append("| ").append(String.join(" | ", row)).append(" |\n"));
        return text + page.substring(start).replaceFirst("^(\\|.*\\n)*+", "");
    }

    private static int firstRow(String page, String header) {
        assertThat(page).containsOnlyOnce(header + "\n|---");
        return page.indexOf('\n', page.indexOf(header + "\n|---") + header.length() + 1) + 1;
    }
}
