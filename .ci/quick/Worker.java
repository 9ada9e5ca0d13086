import static java.nio.charset.StandardCharsets.UTF_8;

import com.palantir.javaformat.java.Formatter;
import com.palantir.javaformat.java.FormatterException;
import com.palantir.javaformat.java.ImportOrderer;
import com.palantir.javaformat.java.JavaFormatterOptions;
import com.palantir.javaformat.java.JavaFormatterOptions.Style;
import com.palantir.javaformat.java.RemoveUnusedImports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import javax.tools.ToolProvider;

/** Runs javac and the formatter in one JVM. Reads a tab-separated command per line and prints its exit code. */
final class Worker {
    public static void main(String[] unused) throws IOException {
        var commands = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            String[] words = line.split("\t");
            String[] arguments = Arrays.copyOfRange(words, 1, words.length);
            System.out.println(
                    words[0].equals("format")
                            ? format(arguments)
                            : ToolProvider.getSystemJavaCompiler().run(null, System.err, System.err, arguments));
        }
    }

    private static int format(String[] files) throws IOException {
        Formatter formatter = Formatter.createFormatter(
                JavaFormatterOptions.builder().style(Style.PALANTIR).build());
        for (String file : files) {
            String before = Files.readString(Path.of(file));
            try {
                String after = formatter.formatSource(
                        RemoveUnusedImports.removeUnusedImports(ImportOrderer.reorderImports(before, Style.PALANTIR)));
                if (!after.equals(before)) {
                    Files.writeString(Path.of(file), after);
                    System.err.println("Formatted " + file);
                }
            } catch (FormatterException e) {
                System.err.println(file + ":" + e.getMessage());
                return 1;
            }
        }
        return 0;
    }
}
