package io.kagami.it.support;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The source tree under test: where it is and what is in it. */
public final class Checkout {
    /** Modules with main code, in build order. */
    public static final List<String> MODULES =
            List.of("protocol", "log-storage", "raft-lite", "mirror-engine", "broker", "cli");

    private static final Set<String> UNWRITTEN = Set.of("target", "node_modules", ".git");

    private Checkout() {}

    /** The directory of the root pom: the property {@code kagami.root}, else the nearest ancestor that has one. */
    public static Path root() {
        String named = System.getProperty("kagami.root");
        Path start = Path.of(named == null ? "" : named).toAbsolutePath();
        for (Path at = start; at != null; at = at.getParent()) {
            if (Files.exists(at.resolve("it-tests/pom.xml"))) {
                return at;
            }
        }
        throw new IllegalStateException("no checkout of Kagami at or above " + start + "; run with -Dkagami.root=DIR");
    }

    /** The distribution that the cli module builds. */
    public static Path distribution() {
        return root().resolve("cli/target/kagami");
    }

    /** Compiled main classes of a module. */
    public static Path classes(String module) {
        return root().resolve(module).resolve(System.getProperty("kagami.classes", "target/classes"));
    }

    /** A directory for what tests write, below the build directory. */
    public static Path scratch() {
        String named = System.getProperty("kagami.it.dir");
        Path dir = named == null ? root().resolve("it-tests/target/it") : Path.of(named);
        try {
            return Files.createDirectories(dir);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + dir, e);
        }
    }

    /** Files of the tree that people wrote: nothing from build directories, hidden directories or downloads. */
    public static List<Path> files(String... suffixes) {
        Path root = root();
        List<Path> found = new ArrayList<>();
        try {
            Files.walkFileTree(root, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes attributes) {
                    // other tests make and remove files there meanwhile
                    return UNWRITTEN.contains(String.valueOf(dir.getFileName()))
                            ? FileVisitResult.SKIP_SUBTREE
                            : FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                    if (attributes.isRegularFile()
                            && Stream.of(suffixes).anyMatch(s -> file.toString().endsWith(s))) {
                        found.add(file);
                    }
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            throw new UncheckedIOException("cannot walk " + root, e);
        }
        found.sort(null);
        return found;
    }

    public static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file, e);
        }
    }

    /** As printed in messages: relative to the root. */
    public static String name(Path file) {
        return root().relativize(file).toString();
    }
}
