package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Notices;
import io.kagami.it.support.OnScriptedSource;
import io.kagami.it.support.Reading;
import io.kagami.it.support.ScriptedSource.Topic;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Mirrors of honest sources over restarts and kills of the broker, which no other test may feel. */
@FullTier
class MirrorRestartsIT extends OnScriptedSource {
    private static KagamiProcess kagami;

    MirrorRestartsIT() {
        super(kagami);
    }

    @BeforeAll
    static void start() {
        kagami = startKagami("restarts", Map.of());
    }

    @AfterAll
    static void stop() {
        kagami.close();
    }

    @Test
    void m35_aFlippedBitInAClosedSegmentIsRepairedFromTheSourceWhileAConsumerWaits() throws IOException {
        source.lie((node, api, request, honest) -> {
            if (honest instanceof DescribeConfigsResponseData data) {
                data.results().forEach(result -> result.configs()
                        .add(new DescribeConfigsResponseData.DescribeConfigsResourceResult()
                                .setName("segment.bytes")
                                .setValue("1048576")
                                .setConfigSource((byte) 1)));
            }
            return honest;
        });
        source.change(() -> {
            for (int i = 0; i < 4; i++) {
                append(topic.log(0), new byte[500_000]);
            }
        });
        mirrorIt();
        Path directory = kagami.data().resolve(topic.name + "-0");
        Path closed = directory.resolve("00000000000000000000.log");
        assertThat(directory.toFile().list((dir, name) -> name.endsWith(".log")))
                .as("segments")
                .hasSizeGreaterThan(1);
        byte[] intact = Files.readAllBytes(closed);
        var records = Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted");
        kagami.sigterm();
        try (FileChannel file = FileChannel.open(closed, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {1}), 400_000);
        }
        kagami.start();
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted"))
                .isEqualTo(records);
        assertThat(closed).hasBinaryContent(intact);
        mirrored();
    }

    @Test
    void aSourceRebuiltBehindTheSameNameTouchesNoStoppedTopic() {
        Topic other = create(topic.name + "-other", 1);
        createMirror(topic.name + ".*");
        mirrored();
        operator.becomes(mirror, other.name, 0, p -> p.destinationOffset() == 3);
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        write(0, "written here");
        List<String> before = Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted");

        source.change(() -> {
            source.clusterId = Uuid.randomUuid().toString();
            List.of(topic, other).forEach(old -> {
                source.topics.remove(old.name);
                Topic again = source.create(old.name, old.logs.size());
                again.logs.forEach(log -> log.append(50));
            });
        });
        source.cutConnections();
        MirrorPartitionDescription failed = operator.becomes(mirror, other.name, 0, OnScriptedSource::failedForGood);
        assertThat(Notices.values(failed.error(), StatusCode.WRONG_CLUSTER)).containsValue(source.clusterId);
        kagami.restart();
        operator.becomes(mirror, other.name, 0, OnScriptedSource::failedForGood);
        assertThat(operator.partitions(mirror, topic.name))
                .allMatch(p -> p.state().equals("STOPPED"));
        assertThat(Reading.all(kagami.bootstrap(), topic.name, "read_uncommitted"))
                .isEqualTo(before);
        write(0, "and here");
    }

    @Test
    void theLastPositionIsNotLostByAKillAndADeletedMirror() {
        mirrorIt();
        operator.done(PrivateApi.STOP_MIRROR_TOPICS, mirror, topic.name);
        write(1, "written here");
        kagami.kill9();
        kagami.start();
        Eventually.succeeds(SOON, () -> operator.delete(mirror));
        kagami.restart();
        Eventually.succeeds(SOON, () -> assertThat(operator.positions(source.clusterId, topic.id))
                .hasSize(2)
                .allSatisfy(at -> {
                    assertThat(at.endOffset()).isEqualTo(3);
                    assertThat(at.epoch()).isEqualTo(3);
                    assertThat(at.mirror()).isEqualTo(mirror);
                }));
    }
}
