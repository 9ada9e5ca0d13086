package io.kagami.sim.mutant;

import io.kagami.sim.mutant.Mutant.Edit;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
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
        StringBuilder errors = new StringBuilder();
        String classPath = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        boolean compiled = COMPILER.getTask(
                        null,
                        new Output(classes),
                        errors::append,
                        List.of(
                                "-source",
                                "17",
                                "-target",
                                "17",
                                "-proc:none",
                                "-nowarn",
                                "-Xlint:none",
                                "-classpath",
                                classPath),
                        null,
                        sources.entrySet().stream()
                                .map(source -> new Source(source.getKey(), source.getValue()))
                                .toList())
                .call();
        if (!compiled) {
            throw new AssertionError("The mutant does not compile: " + errors);
        }
        return classes;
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
