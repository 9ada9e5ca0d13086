package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Reading;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** A Java and a librdkafka consumer group that move from cluster to cluster, and remember every record they were given. */
final class ReadingGroups {
    static final String JAVA = "java-readers";
    static final String LIBRDKAFKA = "librdkafka-readers";

    private final List<String> topics;
    private final List<String> readByJava = new ArrayList<>();
    private final List<String> readByLibrdkafka = new ArrayList<>();

    ReadingGroups(List<String> topics) {
        this.topics = topics;
    }

    /** Both groups join, read from their committed offsets to the end, commit and leave. */
    void read(String bootstrap) {
        Map<String, Object> config = new HashMap<>(VisibleRecord.READ_COMMITTED);
        config.put("group.id", JAVA);
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(bootstrap, config)) {
            consumer.subscribe(topics);
            VisibleRecord.pollToEnd(consumer, Eventually.ends(bootstrap, topics))
                    .forEach(record -> readByJava.add(record.position()));
            consumer.commitSync();
        }
        List<String> arguments = new ArrayList<>(
                List.of("-b", bootstrap, "-e", "-f", "%t-%p@%o\\n", "-Xauto.offset.reset=earliest", "-G", LIBRDKAFKA));
        arguments.addAll(topics);
        Cli.run("kcat", arguments).ok().out().lines().forEach(readByLibrdkafka::add);
    }

    void assertEachRecordReadOnce(String bootstrap) {
        List<String> expected = VisibleRecord.read(bootstrap, topics).stream()
                .map(VisibleRecord::position)
                .sorted()
                .toList();
        assertThat(readByJava.stream().sorted().toList()).as(JAVA).isEqualTo(expected);
        assertThat(readByLibrdkafka.stream().sorted().toList()).as(LIBRDKAFKA).isEqualTo(expected);
    }
}
