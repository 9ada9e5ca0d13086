package io.kagami.broker.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataDirectoryTest {
    @TempDir
    Path data;

    private BrokerConfig config(String... settings) {
        List<String> lines = new ArrayList<>(List.of("log.dir=" + data));
        lines.addAll(List.of(settings));
        return BrokerConfigReader.parse(lines, "test");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void logsWithoutMetadataRejoinAClusterButDoNotFoundOne(boolean directoryExists) throws IOException {
        BrokerConfig member = config(
                "node.id=1",
                "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
                "controller.listener.names=CONTROLLER",
                "controller.quorum.voters=1@127.0.0.1:9093,2@127.0.0.1:9193,3@127.0.0.1:9293");
        if (directoryExists) {
            Files.createDirectories(member.metadataDir());
        }
        assertThat(MetadataDirectory.prepare(member)).isFalse();
        assertThat(MetadataDirectory.prepare(config())).isFalse();

        Files.createFile(Files.createDirectory(data.resolve("orders-0")).resolve("00000000000000000000.log"));

        assertThat(MetadataDirectory.prepare(member)).isTrue();
        assertThatThrownBy(() -> MetadataDirectory.prepare(config())).isInstanceOf(IOException.class);
    }
}
