package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/** The plug-ins for Kafka's brokers and Connect among the resources. They need jars that the tests do not have. */
final class Plugins {
    private static Path classes;

    private Plugins() {}

    static synchronized Path classes() throws IOException {
        if (classes == null) {
            Path dir = TestDirs.fresh("twin-plugins");
            List<String> arguments = new ArrayList<>(List.of(
                    "-proc:none",
                    "-cp",
                    String.join(File.pathSeparator, KafkaJars.classPath(Sources.NEWEST, Announce::say)),
                    "-d",
                    dir.toString()));
            for (String name : List.of("twin/MessageCap", "twin/DirectoryTier", "twin/Journal", "connect/Tills")) {
                arguments.add(Checkout.root()
                        .resolve("it-tests/src/test/resources/" + name + ".java")
                        .toString());
            }
            assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                    .as("exit code of javac")
                    .isZero();
            Path services = Files.createDirectories(dir.resolve("META-INF/services"));
            Files.writeString(services.resolve("org.apache.kafka.connect.source.SourceConnector"), "Tills");
            Files.writeString(services.resolve("org.apache.kafka.connect.sink.SinkConnector"), "Journal");
            classes = dir;
        }
        return classes;
    }
}
