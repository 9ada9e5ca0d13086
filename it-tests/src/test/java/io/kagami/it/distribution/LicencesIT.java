package io.kagami.it.distribution;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.protocol.BuildInfo;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** Compares the shipped jars with the index of licence texts, so that a new library or version gets its texts reviewed. */
class LicencesIT {
    private static final Path TEXTS = Checkout.root().resolve("cli/src/licenses");
    private static final File LIB = Checkout.distribution().resolve("lib").toFile();
    private static final String TEXT = "  Text: ";
    private static final Pattern OWN_LICENCE = Pattern.compile("(META-INF/)?LICENSE(\\.\\w+)?");
    private static final Pattern OTHER_PROJECT = Pattern.compile("/(shaded|thirdparty|external)/|\\.so$");

    /** The texts of each jar in the index, relative to the distribution's licenses directory. */
    static Map<String, List<String>> index() {
        Map<String, List<String>> index = new HashMap<>();
        for (String block : Checkout.read(TEXTS.resolve("INDEX.txt")).split("\n\n", -1)) {
            List<String> texts = block.lines()
                    .filter(line -> line.startsWith(TEXT))
                    .map(line -> line.substring(TEXT.length()))
                    .toList();
            block.lines().filter(line -> line.endsWith(".jar")).forEach(jar -> index.put(jar, texts));
        }
        return index;
    }

    @Test
    void theIndexNamesShippedVersionsAndExistingTexts() {
        assertThat(LIB.list()).containsAll(index().keySet());
        assertThat(index().values().stream().flatMap(List::stream).filter(text -> !text.equals("../LICENSE")))
                .allSatisfy(text -> assertThat(TEXTS.resolve(text)).isNotEmptyFile());
    }

    @Test
    void everyJarHasItsOwnTextOrOneInTheIndex() throws IOException {
        Map<String, List<String>> index = index();
        for (String name : LIB.list()) {
            if (Checkout.MODULES.contains(name.replace("-" + BuildInfo.CURRENT.version() + ".jar", ""))) {
                continue;
            }
            try (ZipFile jar = new ZipFile(new File(LIB, name))) {
                List<String> entries = jar.stream().map(ZipEntry::getName).toList();
                if (entries.stream().noneMatch(OWN_LICENCE.asMatchPredicate())) {
                    assertThat(index.get(name))
                            .as("texts of %s in INDEX.txt", name)
                            .isNotEmpty();
                } else if (entries.stream().anyMatch(OTHER_PROJECT.asPredicate())) {
                    assertThat(index)
                            .as("jars with shaded or native code in INDEX.txt")
                            .containsKey(name);
                }
            }
        }
    }
}
