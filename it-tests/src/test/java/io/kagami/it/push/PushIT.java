package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.it.support.EmbeddedBroker;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Ports;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A short round trip, and the rights that it needs on Kagami. */
@ExtendWith(Sources.class)
class PushIT {
    private static final String SASL_ADDRESS = "127.0.0.1:" + Ports.free();
    private static final String KAGAMI = "127.0.0.1:" + Ports.free();

    private static String kafka;
    private static EmbeddedBroker broker;

    @BeforeAll
    static void start(SourceKafka shared) throws IOException {
        kafka = shared.bootstrap();
        broker = new EmbeddedBroker(
                "push",
                "listeners=PLAINTEXT://" + KAGAMI + ",SASL_PLAINTEXT://" + SASL_ADDRESS,
                "sasl.enabled.mechanisms=PLAIN",
                "listener.name.sasl_plaintext.plain.sasl.jaas.config="
                        + Jaas.of(Jaas.PLAIN, Map.of("user_team", "team")),
                "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "super.users=User:ANONYMOUS",
                "transaction.state.log.num.partitions=1");
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static Pushes pushes(String topic) {
        return new Pushes(
                topic,
                KAGAMI,
                kafka,
                List.of(topic),
                ClientProperties.of("bootstrap.servers", kafka).with("acls.exclude", "*"));
    }

    @Test
    void aDrainedTopicReturnsAtIdenticalOffsets() {
        String topic = "push-orders";
        Fill.create(kafka, topic, 2, Map.of("message.timestamp.type", "LogAppendTime"));
        Fill.batches(kafka, topic, 2, 3);
        try (Pushes home = pushes(topic)) {
            home.mirror();
            home.drain();
            Writes.transactions(KAGAMI, topic, 2);
            home.push();
            Fill.batches(KAGAMI, topic, 2, 3);

            home.handOver(List.of(topic));

            assertThatThrownBy(() -> Fill.one(KAGAMI, topic)).isInstanceOf(InvalidRequestException.class);
            Fill.one(kafka, topic);
            home.assertStandby(List.of(topic));
            assertThat(home.ledger()).isEmpty();
            assertThat(TopicConfigs.read(kafka, List.of(topic)))
                    .containsEntry(topic, Map.of("message.timestamp.type", "LogAppendTime"));
        }
    }

    @Test
    @FullTier
    void aPushNeedsReadAndAHandoverNeedsAlterOnTheTopic() {
        String topic = "push-rights";
        Fill.create(KAGAMI, topic, 1, Map.of());
        Fill.one(KAGAMI, topic);
        ClientProperties login = ClientProperties.of("bootstrap.servers", SASL_ADDRESS)
                .with("security.protocol", "SASL_PLAINTEXT")
                .sasl("PLAIN", Jaas.password(Jaas.PLAIN, "team", "team"));
        try (Pushes home = pushes(topic);
                Operator team = new Operator(login);
                Admin admin = Fill.admin(KAGAMI);
                Admin target = Fill.admin(kafka)) {
            allowAlterOnMirror(topic);
            TestAcls.create(admin, "ALLOW team DESCRIBE TOPIC " + topic);
            assertDenied(team, PrivateApi.PUSH_MIRROR_TOPICS, topic);
            assertThat(home.partitions()).isEmpty();
            assertThat(Fill.get(target.listTopics().names())).doesNotContain(topic);

            TestAcls.create(admin, "ALLOW team READ TOPIC " + topic);
            team.done(PrivateApi.PUSH_MIRROR_TOPICS, topic, topic);
            assertDenied(team, PrivateApi.HAND_OVER_MIRROR_TOPICS, topic);
            Fill.one(KAGAMI, topic);
            home.awaitPushed();

            TestAcls.create(admin, "ALLOW team ALTER TOPIC " + topic);
            team.done(PrivateApi.HAND_OVER_MIRROR_TOPICS, topic, topic);
            home.assertStandby(List.of(topic));
        }
    }

    private static void assertDenied(Operator team, PrivateApi command, String topic) {
        for (String selection : List.of(topic, ".*")) {
            MirrorResponse response = team.ask(
                    command,
                    new MirrorTopicsRequest(topic, List.of(selection), List.of(), List.of()),
                    MirrorResponse.class);
            assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        }
    }

    /** Kafka's Admin client does not know the resource type. */
    private static void allowAlterOnMirror(String mirror) {
        CreateAclsRequestData request = new CreateAclsRequestData()
                .setCreations(List.of(new CreateAclsRequestData.AclCreation()
                        .setResourceType(MirrorResource.TYPE)
                        .setResourceName(mirror)
                        .setResourcePatternType(PatternType.LITERAL.code())
                        .setPrincipal("User:team")
                        .setHost("*")
                        .setOperation(AclOperation.ALTER.code())
                        .setPermissionType(AclPermissionType.ALLOW.code())));
        try (RawKafka raw = new RawKafka(KAGAMI)) {
            var response = (CreateAclsResponseData)
                    raw.send(RawKafka.address(KAGAMI), ApiKeys.CREATE_ACLS, (short) 2, request);
            assertThat(response.results().get(0).errorCode()).isZero();
        }
    }
}
