package io.kagami.sim.mutant;

import io.kagami.sim.mutant.Mutant.Edit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/** Applies edits to the product's sources, and compiles the result in memory. */
final class MutantCompiler {
    private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

    /** Shared, because it has the jars open. */
    private static final JavaFileManager FILES = COMPILER.getStandardFileManager(null, null, null);

    private MutantCompiler() {}

    /** Returns the sources by type, and fails if one lacks the text of its edit. */
    static Map<String, String> edited(List<Edit> edits) {
        Map<String, String> sources = new TreeMap<>();
        edits.forEach(edit ->
                sources.put(edit.type(), apply(edit, sources.computeIfAbsent(edit.type(), MutantCompiler::read))));
        return sources;
    }

    /** Returns the classes by name. */
    static Map<String, byte[]> compile(List<Edit> edits) {
        Map<String, String> sources = edited(edits);
        Map<String, byte[]> classes = new TreeMap<>();
        boolean compiled = COMPILER.getTask(
                        null,
                        new Output(classes),
                        diagnostic -> {},
                        options(),
                        null,
                        sources.entrySet().stream()
                                .map(source -> new Source(source.getKey(), source.getValue()))
                                .toList())
                .call();
        try {
            return compiled ? classes : compileInNewProcess(sources);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    private static List<String> options() {
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        return List.of(
                "-source", "25", "-target", "25", "-proc:none", "-nowarn", "-Xlint:none", "-classpath", classPath);
    }

    /** All identity hashes are equal in the simulation's JVM. The type inference of javac may then reject valid code, so a slower run decides. */
    private static Map<String, byte[]> compileInNewProcess(Map<String, String> sources)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory("mutant");
        try {
            Path output = Files.createDirectory(directory.resolve("classes"));
            List<String> command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "javac").toString(),
                    "-encoding",
                    "UTF-8",
                    "-d",
                    output.toString()));
            command.addAll(options());
            for (Map.Entry<String, String> source : sources.entrySet()) {
                Path file = directory.resolve(source.getKey() + ".java");
                Files.createDirectories(file.getParent());
                command.add(Files.writeString(file, source.getValue()).toString());
            }
            Process javac =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String errors = new String(javac.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (javac.waitFor() != 0) {
                throw new AssertionError("The mutant does not compile: " + errors);
            }
            Map<String, byte[]> classes = new TreeMap<>();
            for (Path file : walk(output)) {
                String name = output.relativize(file).toString();
                if (name.endsWith(".class")) {
                    classes.put(name.replaceFirst("\\.class$", "").replace('/', '.'), Files.readAllBytes(file));
                }
            }
            return classes;
        } finally {
            for (Path file : walk(directory)) {
                Files.delete(file);
            }
        }
    }

    /** A directory follows its files. */
    private static List<Path> walk(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.sorted(Comparator.reverseOrder()).toList();
        }
    }

    private static String apply(Edit edit, String source) {
        String pattern = Arrays.stream(edit.original().strip().split("\\s+|(?=\\W)|(?<=\\W)"))
                .filter(token -> !token.isBlank())
                .map(Pattern::quote)
                .collect(Collectors.joining("\\s*"));
        Matcher matcher = Pattern.compile(pattern).matcher(source);
        if (!matcher.find()) {
            throw new AssertionError("Update the mutant: " + edit.type() + " no longer contains " + edit.original());
        }
        // Newer compilers drop the lambdas behind a constant condition, and a redefined class must keep its methods.
        String replacement = edit.replacement().replaceAll("\\b(true|false)\\b", "Boolean.valueOf($1).booleanValue()");
        return matcher.replaceAll(Matcher.quoteReplacement(replacement));
    }

    private static String read(String type) {
        try (Stream<Path> modules = Files.list(Path.of(System.getProperty("kagami.root")))) {
            return Files.readString(modules.map(module -> module.resolve("src/main/java/io/kagami/" + type + ".java"))
                    .filter(Files::exists)
                    .findAny()
                    .orElseThrow(() -> new AssertionError("Update the mutant: no module has " + type)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Source extends SimpleJavaFileObject {
        private final String text;

        Source(String type, String text) {
            super(URI.create("string:///" + type + ".java"), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    private static final class Output extends ForwardingJavaFileManager<JavaFileManager> {
        private final Map<String, byte[]> classes;

        Output(Map<String, byte[]> classes) {
            super(FILES);
            this.classes = classes;
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String type, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + type), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return new ByteArrayOutputStream() {
                        @Override
                        public void close() {
                            classes.put(type, toByteArray());
                        }
                    };
                }
            };
        }
    }
}
