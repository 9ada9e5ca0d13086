package io.kagami.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KafkaTools;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Seed;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.AuditedKagami;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.protocol.status.MirrorHealth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Follows docs/mirror/secured-source.md against Kafka 3.9.1: a shell runs the page's code blocks with only the two addresses replaced. */
@FullTier
class SecuredSourceGuideIT {
    private static final Pattern CODE_BLOCK = Pattern.compile("(?s)```(\\w+)\n(.*?)```");
    private static final List<String> TOPICS = List.of("orders", "payments");
    private static final TopicPartition COMMITTED = new TopicPartition("orders", 1);

    @AutoClose
    private SecuredKafka source;

    @AutoClose
    private AuditedKagami kagami;

    private Path dir;

    @BeforeEach
    void providePrerequisites() throws Exception {
        source = new SecuredKafka("guide", "3.9.1");
        source.scramListener("SASL_SSL");
        source.start();
        kagami = new AuditedKagami(
                "guide",
                source,
                Map.of(
                        "authorizer.class.name",
                        "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                        "super.users",
                        "User:ANONYMOUS"));
        dir = TestDirs.fresh("guide");
        Files.writeString(dir.resolve("ca.pem"), source.ca().root().certificatePem());
        Files.move(source.scramClient("SASL_SSL", "admin").write(dir), dir.resolve("admin.properties"));
        installKafkaTool("kafka-configs.sh", "kafka.admin.ConfigCommand");
        installKafkaTool("kafka-acls.sh", "kafka.admin.AclCommand");
    }

    @Test
    void theGuideMirrorsRecordsConfigsAndGroupOffsets() throws Exception {
        Fill.create(source.plaintext(), "orders", 2, Map.of("max.message.bytes", "2000000"));
        Fill.everyKindOfBatch(source.plaintext(), "orders", 2, Seed.random("guide"));
        Fill.create(source.plaintext(), "payments", 1, Map.of());
        Fill.get(source.admin()
                .alterConsumerGroupOffsets("billing", Map.of(COMMITTED, new OffsetAndMetadata(17)))
                .all());

        String first = Canary.password("first");
        follow(1, first);
        follow(2, first);
        assertThat(follow(3, first)).contains(TOPICS);
        assertThat(follow(4, first)).contains(TOPICS).doesNotContain("missing ACL");
        assertIdentical();

        ConfigResource orders = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
        AlterConfigOp change =
                new AlterConfigOp(new ConfigEntry("max.message.bytes", "3000000"), AlterConfigOp.OpType.SET);
        Fill.get(source.admin()
                .incrementalAlterConfigs(Map.of(orders, List.of(change)))
                .all());

        String second = Canary.password("second");
        follow(1, second);
        follow(5, second);
        Fill.one(source.plaintext(), "orders", "payments");
        assertIdentical();

        try (Admin destination = Fill.admin(kagami.process().bootstrap())) {
            Eventually.succeeds(AuditedKagami.PATIENCE, () -> {
                assertThat(Fill.get(destination.describeConfigs(List.of(orders)).all())
                                .get(orders)
                                .get("max.message.bytes")
                                .value())
                        .isEqualTo("3000000");
                assertThat(Fill.get(destination
                                        .listConsumerGroupOffsets("billing")
                                        .partitionsToOffsetAndMetadata())
                                .get(COMMITTED)
                                .offset())
                        .isEqualTo(17);
            });
        }
        Eventually.succeeds(
                AuditedKagami.PATIENCE, () -> assertThat(kagami.health("prod")).matches(MirrorHealth::isHealthy));
    }

    private void assertIdentical() {
        String destination = kagami.process().bootstrap();
        Eventually.mirrored(AuditedKagami.PATIENCE, source.plaintext(), destination, TOPICS);
        TOPICS.forEach(topic -> RawComparer.assertIdentical(source.plaintext(), destination, topic));
    }

    /** Runs the code blocks of a numbered section and returns what they printed. */
    private String follow(int step, String password) throws IOException {
        String section = Checkout.read(Checkout.root().resolve("docs/mirror/secured-source.md"))
                .split("(?m)^## (?=\\d)")[step]
                .split("(?m)^## ")[0]
                .replace("prod-kafka:9093", source.endpoint("SASL_SSL").address())
                .replace("localhost:9092", kagami.process().bootstrap());
        assertThat(section).startsWith(step + ". ").contains("```sh");
        String path = dir + ":" + Checkout.distribution().resolve("bin") + ":" + System.getenv("PATH");
        StringBuilder printed = new StringBuilder();
        Matcher block = CODE_BLOCK.matcher(section);
        while (block.find()) {
            if (block.group(1).equals("properties")) {
                Files.writeString(dir.resolve("client.properties"), block.group(2));
            } else {
                Cli.Result result = Cli.run(
                                "sh",
                                List.of("-ec", "cd \"$0\"\n" + block.group(2), dir.toString()),
                                Map.of("PATH", path, "MIRROR_PASSWORD", password),
                                AuditedKagami.PATIENCE.toSeconds())
                        .ok();
                printed.append(result.out()).append(result.err());
            }
        }
        source.awaitMetadata();
        assertThat(Canary.findIn(printed.toString())).isEmpty();
        return printed.toString();
    }

    private void installKafkaTool(String name, String mainClass) throws IOException {
        KafkaTools.install(dir.resolve(name), source.process().classPath(), mainClass);
    }
}
