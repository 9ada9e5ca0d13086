package io.kagami.broker.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Server files that would leave a node more open or less durable than they appear to, each beside the nearest one that starts. Nothing is bound. */
class OpenNodeTest {
    private static final String ACLS = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private static final String SASL =
            "listeners=A://127.0.0.1:1 listener.security.protocol.map=A:SASL_PLAINTEXT sasl.enabled.mechanisms=PLAIN";
    private static final String OAUTH = SASL + " sasl.enabled.mechanisms=OAUTHBEARER";
    private static final String TLS = "listeners=SSL://127.0.0.1:1";
    private static final String REACHABLE = "listeners=A://0.0.0.0:1 advertised.listeners=A://localhost:1";
    private static final String QUORUM =
            "controller.listener.names=C controller.quorum.voters=1@127.0.0.1:2,2@127.0.0.2:3";
    private static final String CONTROLLER = QUORUM + " listeners=PLAINTEXT://127.0.0.1:1,C://0.0.0.0:2";
    private static final String HANDLER = "sasl.server.callback.handler.class";

    /** Spaces separate the lines, and a later one overrides an earlier one. */
    private static BrokerConfig parse(String... lines) {
        return BrokerConfigReader.parse(
                List.of("log.dir=/data", String.join(" ", lines).replace(' ', '\n')), "f");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | authorizer.class.name=a.B | " + ACLS,
                "allow.everyone.if.no.acl.found=false | '' | " + ACLS,
                ACLS + " | super.users=admin | super.users=User:admin",
                ACLS + " | super.users=Group:admins | super.users=User:a;User:b",
                ACLS + " | super.users=User:a,User:b | super.users=User:CN=a,OU=b",
                "'' | listener.name.plaintext.authorizer.class.name=a.B | ''",
                "'' | listener.name.plaintext.max.connections=5 | max.connections=5",
                "'' | create.topic.policy.class.name=a.B | create.topic.policy.class.name=",
                "'' | alter.config.policy.class.name=a.B | ''",
                "'' | client.quota.callback.class=a.B | ''",
                "'' | security.providers=a.B | ''",
                "'' | security.protocol=SSL | security.protocol=PLAINTEXT",
                "'' | ssl.client.auth=required | ssl.client.auth=none",
                "'' | transaction.state.log.min.isr=3 | transaction.state.log.min.isr=2",
                "'' | remote.log.storage.system.enable=true | remote.log.storage.system.enable=false",
                "log.cleaner.max.compaction.lag.ms=5 | log.cleaner.min.compaction.lag.ms=6 | log.cleaner.min.compaction.lag.ms=5",
                TLS + " | ssl.engine.factory.class=a.B | ''",
                TLS + " | security.inter.broker.protocol=SASL_SSL | security.inter.broker.protocol=SSL",
                SASL + " | sasl.enabled.mechanisms=PLAIN,NTLM | ''",
                SASL + " | " + HANDLER + "=a.B | listener.name.a.plain." + HANDLER + "=a.B",
                SASL + " | sasl.enabled.mechanisms=GSSAPI listener.name.a.gssapi." + HANDLER
                        + "=a.B | sasl.enabled.mechanisms=GSSAPI",
                OAUTH + " | sasl.oauthbearer.jwt.validator.class=a.B | ''",
                OAUTH + " | listener.name.a.oauthbearer." + HANDLER
                        + "=a.OAuthBearerUnsecuredValidatorCallbackHandler | listener.name.a.oauthbearer." + HANDLER
                        + "=a.B",
                SASL + " " + REACHABLE + " | '' | allow.plaintext=true",
                SASL + " " + REACHABLE
                        + " | sasl.enabled.mechanisms=SCRAM-SHA-256,PLAIN | sasl.enabled.mechanisms=SCRAM-SHA-256",
                SASL + " " + REACHABLE + " | '' | listener.security.protocol.map=A:SASL_SSL",
                REACHABLE + " listener.security.protocol.map=A:PLAINTEXT | " + ACLS + " | allow.plaintext=true",
                "listeners=PLAINTEXT://:1 | advertised.listeners=PLAINTEXT://broker:1 | advertised.listeners=PLAINTEXT://localhost:1",
                CONTROLLER + " | " + ACLS + " | allow.plaintext=true",
                CONTROLLER
                        + " listener.security.protocol.map=C:SSL | ssl.client.auth=requested | ssl.client.auth=required",
                CONTROLLER
                        + " sasl.enabled.mechanisms=PLAIN | listener.security.protocol.map=C:SASL_PLAINTEXT | listener.security.protocol.map=C:SASL_SSL",
                SASL + " " + QUORUM
                        + " listeners=A://127.0.0.1:1,C://127.0.0.1:2 listener.security.protocol.map=A:SASL_PLAINTEXT,C:PLAINTEXT"
                        + " | sasl.mechanism.inter.broker.protocol=GSSAPI | sasl.mechanism.inter.broker.protocol=PLAIN"
            })
    void aFileThatOnlySeemsSafeIsRefused(String common, String refused, String accepted) {
        assertThatThrownBy(() -> parse(common, refused)).isInstanceOf(ConfigFault.class);
        assertThat(parse(common, accepted).listeners()).isNotEmpty();
    }

    @Test
    void aSeparateControllerMayListSuperUsersOfTheBrokersPrincipalBuilder() {
        BrokerConfig controller = parse(
                ACLS,
                "super.users=Group:admins process.roles=controller controller.listener.names=C",
                "listeners=C://127.0.0.1:1 controller.quorum.voters=1@127.0.0.1:1");

        assertThat(controller.security().authorizer().orElseThrow().superUsers())
                .containsExactly("Group:admins");
    }

    @ParameterizedTest
    @CsvSource({
        "SSL,      ssl.client.auth=required,                  required",
        "SSL,      listener.name.b.ssl.client.auth=required,  none",
        "SSL,      ssl.client.auth=none listener.name.a.ssl.client.auth=required, required",
        "SASL_SSL, ssl.client.auth=required,                  none",
        "SASL_SSL, listener.name.a.ssl.client.auth=required,  required"
    })
    void theMostSpecificKeyDecidesWhetherAClientNeedsACertificate(String protocol, String lines, String expected) {
        SecurityConfig security = parse(
                        "listeners=A://127.0.0.1:1,B://127.0.0.1:2 listener.security.protocol.map=B:SSL,A:" + protocol,
                        lines)
                .security();

        assertThat(security.listeners().getFirst().tls()).containsEntry("ssl.client.auth", expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "'' | false | false",
                TLS + " ssl.client.auth=requested | false | false",
                TLS + " ssl.client.auth=required | true | true",
                SASL + " | true | true",
                SASL + " listeners=A://127.0.0.1:1,PLAINTEXT://127.0.0.1:2 | true | false",
                SASL
                        + " controller.listener.names=C listeners=A://127.0.0.1:1,C://127.0.0.1:2 listener.security.protocol.map=A:SASL_PLAINTEXT,C:PLAINTEXT | true | false"
            })
    void loginsAreRequiredOnlyIfNoListenerDoesWithout(String lines, boolean offered, boolean required) {
        assertThat(parse(lines).security())
                .returns(offered, SecurityConfig::offersLogins)
                .returns(required, SecurityConfig::requiresLogins);
    }

    @ParameterizedTest
    @CsvSource({"'', false", ACLS + ", true", ACLS + " allow.everyone.if.no.acl.found=true, false"})
    void anAuthorizerDeniesByDefault(String lines, boolean denies) {
        assertThat(SecurityConfig.deniesByDefault(parse(lines).security().accessSettings()))
                .isEqualTo(denies);
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.client.auth, required, true",
        "listener.name.ssl.ssl.client.auth, required, true",
        "listener.name.ssl.ssl.keystore.location, /other, true",
        "listener.name.ssl.ssl.keystore.location, /store, false",
        "listener.name.ssl.ssl.keystore.password, secret, true",
        "max.connections, 5, false"
    })
    void aDynamicConfigThatWouldSecureNothingOrConfirmAPasswordIsRefused(String key, String value, boolean refused) {
        SecurityConfig security = parse(TLS, "ssl.keystore.location=/store ssl.keystore.password=secret")
                .security();

        assertThat(security.dynamicRefusal(key, value).isPresent()).isEqualTo(refused);
    }
}
