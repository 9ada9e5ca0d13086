package io.kagami.mirror.runtime;

import io.kagami.mirror.core.LedgerEntry.Kind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * The mirror with a fault put into its sources, compiled and loaded beside the real one: so no switch for it is in the product.
 *
 * @param promise what the {@link Auditor}, or the simulated broker, must say of it
 * @param seed of the simulation that finds it
 */
record Mutant(String name, String promise, Class<? extends Swarm> simulation, long seed, List<Edit> edits) {
    private static final List<String> PACKAGES = List.of("io.kagami.mirror.", "io.kagami.log.core.");
    private static final List<Path> ROOTS = List.of(
            Path.of("src/main/java"), Path.of("src/test/java"), Path.of("..", "log-storage", "src", "main", "java"));

    /** @param was each occurrence of it in the source of the class is changed */
    record Edit(String in, String was, String is) {}

    /** Null, or what was found wrong in the life that the seed gives it. */
    static String run(Method swarm, long seed) {
        try {
            swarm.invoke(null, seed);
            return null;
        } catch (InvocationTargetException e) {
            return String.valueOf(e.getCause().getMessage());
        } catch (IllegalAccessException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    /** {@link Swarm#run} with the fault in. */
    Method swarm() {
        try {
            Method run = new Beside(compiled()).loadClass(simulation.getName()).getDeclaredMethod("run", long.class);
            run.setAccessible(true);
            return run;
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    private Map<String, byte[]> compiled() {
        Map<Path, String> sources = new HashMap<>();
        for (Edit edit : edits) {
            Path file = source(edit.in());
            String text = sources.computeIfAbsent(file, Mutant::read);
            if (!text.contains(edit.was())) {
                throw new AssertionError(
                        "the mutant \"" + name + "\" no longer fits " + file + ", which has no " + edit.was());
            }
            sources.put(file, text.replace(edit.was(), edit.is()));
        }
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null);
        InMemory made = new InMemory(files);
        List<JavaFileObject> units = new ArrayList<>();
        sources.forEach((file, text) -> units.add(new Text(file, text)));
        String path = System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
        List<String> options = List.of("-proc:none", "-nowarn", "-Xlint:none", "-classpath", path);
        StringBuilder said = new StringBuilder();
        boolean compiles = compiler.getTask(null, made, error -> said.append(error), options, null, units)
                .call();
        if (!compiles) {
            throw new AssertionError("the mutant \"" + name + "\" does not compile: " + said);
        }
        Map<String, byte[]> classes = new HashMap<>();
        made.classes.forEach((type, bytes) -> classes.put(type, bytes.toByteArray()));
        return classes;
    }

    private static Path source(String type) {
        String file = "io/kagami/" + type + ".java";
        return ROOTS.stream()
                .map(root -> root.resolve(file))
                .filter(Files::exists)
                .findFirst()
                .orElseThrow(() ->
                        new AssertionError(file + " is not below " + Path.of("").toAbsolutePath()));
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Text extends SimpleJavaFileObject {
        private final String text;

        Text(Path file, String text) {
            super(URI.create("string:///" + file), Kind.SOURCE);
            this.text = text;
        }

        @Override
        public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
        }
    }

    /** Takes the classes that the compiler makes. */
    private static final class InMemory extends ForwardingJavaFileManager<JavaFileManager> {
        final Map<String, ByteArrayOutputStream> classes = new HashMap<>();

        InMemory(JavaFileManager files) {
            super(files);
        }

        @Override
        public JavaFileObject getJavaFileForOutput(
                Location location, String type, JavaFileObject.Kind kind, FileObject sibling) {
            return new SimpleJavaFileObject(URI.create("memory:///" + type), kind) {
                @Override
                public OutputStream openOutputStream() {
                    return classes.computeIfAbsent(type, name -> new ByteArrayOutputStream());
                }
            };
        }
    }

    /** Has its own copy of every class of the mirror, some of them changed. */
    private static final class Beside extends ClassLoader {
        private final Map<String, byte[]> changed;

        Beside(Map<String, byte[]> changed) {
            super(Mutant.class.getClassLoader());
            this.changed = changed;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                Class<?> known = findLoadedClass(name);
                return known != null || PACKAGES.stream().noneMatch(name::startsWith)
                        ? known != null ? known : super.loadClass(name, resolve)
                        : define(name);
            }
        }

        private Class<?> define(String name) throws ClassNotFoundException {
            byte[] bytes = changed.get(name);
            if (bytes == null) {
                try (InputStream file = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
                    if (file == null) {
                        throw new ClassNotFoundException(name);
                    }
                    bytes = file.readAllBytes();
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
            return defineClass(name, bytes, 0, bytes.length);
        }
    }
}
