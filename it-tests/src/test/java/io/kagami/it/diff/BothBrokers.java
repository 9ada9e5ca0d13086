package io.kagami.it.diff;

import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import java.util.Map;

/** An Apache Kafka 4.4 and a Kagami with the same settings, to be compared; {@code -Ddiff.ports=KAFKA,KAGAMI} takes brokers that run already. */
final class BothBrokers implements AutoCloseable {
    private static final String RUNNING = System.getProperty("diff.ports");

    private final KagamiProcess kagami;
    private final SourceKafka kafka;

    BothBrokers(String name, Map<String, String> config) {
        kagami = RUNNING != null ? null : KagamiProcess.start(name, config);
        kafka = RUNNING != null ? null : SourceKafka.start(name, new SourceKafka.Spec("4.4.0", 1, config, "512m"));
    }

    int kafkaPort() {
        return Integer.parseInt(
                kafka == null ? RUNNING.split(",")[0] : kafka.bootstrap().replaceFirst(".*:", ""));
    }

    int kagamiPort() {
        return kagami == null ? Integer.parseInt(RUNNING.split(",")[1]) : kagami.port();
    }

    /** Kills Kagami, stops Kafka, which would forget deleted records otherwise, and starts both again. */
    void killAndStart() {
        kafka.stop(1);
        kagami.kill9();
        kafka.resume(1);
        kagami.start();
    }

    @Override
    public void close() {
        if (kafka != null) {
            kafka.close();
        }
        if (kagami != null) {
            kagami.close();
        }
    }
}
