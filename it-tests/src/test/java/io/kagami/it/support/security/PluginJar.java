package io.kagami.it.support.security;

import io.kagami.it.support.security.plugin.AccessKeyCallbackHandler;
import io.kagami.it.support.security.plugin.AccessKeyLoginModule;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;

/** Packages the test SASL mechanism as a jar. Its classes are not part of Kagami's distribution. */
public final class PluginJar {
    public static final String MECHANISM = "TEST_ACCESS_KEY";
    public static final String LOGIN_MODULE = AccessKeyLoginModule.class.getName();
    public static final String CALLBACK_HANDLER = AccessKeyCallbackHandler.class.getName();

    private PluginJar() {}

    /** Writes the jar into the directory and returns its path. */
    public static Path write(Path dir) throws IOException, URISyntaxException {
        Path classes = Path.of(AccessKeyLoginModule.class
                        .getResource("AccessKeyLoginModule.class")
                        .toURI())
                .getParent();
        String prefix = AccessKeyLoginModule.class.getPackageName().replace('.', '/') + "/";
        Path jar = Files.createDirectories(dir).resolve("access-key.jar");
        try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar));
                Stream<Path> files = Files.list(classes)) {
            for (Path file : files.toList()) {
                out.putNextEntry(new JarEntry(prefix + file.getFileName()));
                Files.copy(file, out);
            }
        }
        return jar;
    }
}
