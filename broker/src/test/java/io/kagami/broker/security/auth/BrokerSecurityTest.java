package io.kagami.broker.security.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerConfigReader;
import io.kagami.broker.config.ConfigFault;
import io.kagami.broker.config.ListenerSecurityConfig;
import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.server.DynamicBrokerConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A setting that would not secure the broker as it appears to must stop it from starting. */
class BrokerSecurityTest {
    private static BrokerConfig config(String protocol, String lines) {
        return BrokerConfigReader.parse(
                ("log.dirs=data\nlisteners=OUT://127.0.0.1:0\nlistener.security.protocol.map=OUT:" + protocol + "\n"
                                + lines.replace(" & ", "\n"))
                        .lines()
                        .toList(),
                "server");
    }

    private static String remedyOf(SecurityConfig open) {
        return open.remedy(true)
                .lines()
                .filter(line -> line.startsWith(" "))
                .map(String::strip)
                .collect(Collectors.joining(" & "));
    }

    @Test
    void theSuggestedLinesKeepTheSuperUsersAndHaveNoPasswordThatWorks() {
        String file = "super.users=User:ops;User:CN=a\\\\,b";
        String pasted = file + " & " + remedyOf(config("PLAINTEXT", file).security());

        assertThatThrownBy(() -> start(config("PLAINTEXT", pasted))).isInstanceOf(ConfigFault.class);

        BrokerConfig filled = config("PLAINTEXT", pasted.replace("<PASSWORD>", "\"new\""));
        start(filled);
        assertThat(filled.security().authorizer().orElseThrow().superUsers())
                .containsExactlyInAnyOrder("User:ops", "User:CN=a\\,b", "User:kagami-admin");
    }

    private static void start(BrokerConfig config) {
        new BrokerSecurity(
                        config, () -> ClusterState.EMPTY, Map.of(), InstantSource.system(), new SimpleMeterRegistry())
                .close();
    }

    @Test
    void theSuggestedLinesCloseEveryListenerAndLetTheNodesLogIn() {
        String cluster = "listeners=OUT://127.0.0.1:1,CONTROLLER://127.0.0.1:2 & controller.listener.names=CONTROLLER"
                + " & listener.security.protocol.map=OUT:PLAINTEXT,CONTROLLER:PLAINTEXT"
                + " & node.id=1 & process.roles=broker,controller & controller.quorum.voters=1@127.0.0.1:2";
        SecurityConfig open = config("PLAINTEXT", cluster).security();
        SecurityConfig closed = config(
                        "PLAINTEXT", cluster + " & " + remedyOf(open).replace("<PASSWORD>", "\"new\""))
                .security();

        assertThat(open.offersLogins()).isFalse();
        assertThat(open.requiresLogins()).isFalse();
        assertThat(closed.offersLogins()).isTrue();
        assertThat(closed.requiresLogins()).isTrue();
        assertThat(List.of(closed.listeners().get(0), closed.controller().orElseThrow()))
                .allMatch(listener ->
                        listener.usesSasl() && listener.mechanisms().get(0).equals("PLAIN"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
    TLS | node.id=1 | has no known security protocol
    SSL | node.id=1 | TLS needs a certificate
    SSL | ssl.keystore.location=/missing.p12 | is not a readable file
    SSL | ssl.client.auth=yes | must be none, requested or required
    SSL | ssl.client.auth=required & ssl.keystore.key=hunter2 | set ssl.truststore.location
    SSL | listener.name.oot.ssl.client.auth=required | names a listener that listeners does not define
    SSL | listener.name.out.ssl.client.auht=required | did you mean ssl.client.auth?
    SSL | listener.name.out.plain.ssl.client.auth=required | applies to a whole listener
    PLAINTEXT | listener.name.out.principal.builder.class=a.DefaultKafkaPrincipalBuilder | add its jars to sasl.plugin.path
    PLAINTEXT | principal.builder.class=java.lang.String | must name an implementation
    PLAINTEXT | principal.builder.class=a.B & ldap.password=hunter2 | write sasl.plugin.config.KEY
    PLAINTEXT | sasl.plugin.config.password=hunter2 | has no effect without a plug-in
    PLAINTEXT | listener.name.out.authorizer.class.name=a.B | cannot differ between listeners
    SSL | listener.name.out.authorizer.class.name=a.B | cannot differ between listeners
    SSL | ssl.engine.factory.class=a.B | runs no TLS plug-ins
    PLAINTEXT | ssl.client.auth=required | all listeners are PLAINTEXT
    PLAINTEXT | authorizer.class.name=a.B | runs no authorizer plug-ins
    PLAINTEXT | allow.everyone.if.no.acl.found=false | has no effect without an authorizer
    PLAINTEXT | authorizer.class.name=kafka.security.authorizer.AclAuthorizer & super.users=User:a,User:b | separated by semicolons
    PLAINTEXT | audit.log.file=/missing/audit.log | cannot be written
    SASL_PLAINTEXT | node.id=1 | set sasl.enabled.mechanisms
    SASL_PLAINTEXT | sasl.enabled.mechanisms=SCRAM-SHA-1 | must be among
    SASL_PLAINTEXT | sasl.enabled.mechanisms=PLAIN | PLAIN has no users
    SASL_PLAINTEXT | sasl.enabled.mechanisms=PLAIN & sasl.jaas.config=a.B required hunter2; | is malformed
    SASL_PLAINTEXT | sasl.enabled.mechanisms=OAUTHBEARER | unsigned tokens are not supported
    SASL_PLAINTEXT | listener.name.out.plain.sasl.server.callback.handler.class=a.B & sasl.enabled.mechanisms=PLAIN | add its jars to sasl.plugin.path
    SASL_PLAINTEXT | sasl.server.callback.handler.class=a.B | add the prefix
    SASL_PLAINTEXT | listener.name.out.gssapi.sasl.server.callback.handler.class=a.B | GSSAPI runs no callback handler
    SASL_PLAINTEXT | sasl.oauthbearer.jwt.validator.class=a.B | runs no validator plug-ins
    SASL_PLAINTEXT | sasl.enabled.mechanisms=SCRAM-SHA-512 & sasl.jaas.config=a.B required; | does not enforce
    """)
    void theErrorNamesTheCause(String protocol, String lines, String error) {
        assertThatThrownBy(() -> new BrokerSecurity(
                                config(protocol, lines),
                                () -> ClusterState.EMPTY,
                                Map.of(),
                                InstantSource.system(),
                                new SimpleMeterRegistry())
                        .close())
                .isInstanceOf(ConfigFault.class)
                .hasMessageContaining(error)
                .hasMessageNotContaining("hunter2");
    }

    @ParameterizedTest
    @CsvSource({
        "OAUTHBEARER, oauthbearer.OAuthBearer, oauth.custom.claim.check",
        "OAUTHBEARER, oauthbearer.OAuthBearer, unsecuredValidatorRequiredScope",
        "OAUTHBEARER, oauthbearer.OAuthBearer, ssl.cipher.suites",
        "PLAIN, plain.Plain, oauth.valid.issuer.uri",
        "SCRAM-SHA-256, scram.Scram, allowedGroups"
    })
    void aJaasOptionThatNothingReadsIsRefused(String mechanism, String module, String option) {
        theErrorNamesTheCause(
                "SASL_PLAINTEXT",
                "sasl.enabled.mechanisms=%s & sasl.jaas.config=org.apache.kafka.common.security.%sLoginModule required %s=hunter2;"
                        .formatted(mechanism, module, option),
                option);
    }

    @Test
    void aMoreSpecificKeyWinsAndNoSecretIsPrinted() {
        BrokerConfig config = config(
                "SASL_SSL",
                "connections.max.reauth.ms=1 & listener.name.out.connections.max.reauth.ms=2 & listener.name.out.plain.connections.max.reauth.ms=3"
                        + " & ssl.client.auth=required & ssl.key.password=hunter2");
        ListenerSecurityConfig listener = config.security().listeners().get(0);
        assertThat(List.of(listener.reauthMs("PLAIN"), listener.reauthMs("GSSAPI")))
                .containsExactly(3L, 2L);
        assertThat(listener.tls()).containsEntry("ssl.client.auth", "none");
        assertThat(config.toString())
                .contains("listener.name.out.ssl.client.auth", "has no authorizer")
                .doesNotContain("hunter2");
    }

    @ParameterizedTest
    @CsvSource({
        "ssl.keystore.location,a.p12,false",
        "ssl.keystore.location,b.p12,true",
        "ssl.client.auth,required,true",
        "ssl.key.password,hunter2,true"
    })
    void aDynamicChangeThatWouldHaveNoEffectIsRefused(String key, String value, boolean refused) {
        Map<String, String> change = Map.of("listener.name.out." + key, value);
        assertThat(new DynamicBrokerConfig(config("SSL", "ssl.keystore.location=a.p12 & ssl.key.password=hunter2"))
                        .problem(change, change)
                        .isPresent())
                .isEqualTo(refused);
    }

    @ParameterizedTest
    @CsvSource({
        "SSL, sasl.enabled.mechanisms, PLAIN",
        "SASL_SSL, ssl.client.auth, required",
        "SASL_PLAINTEXT, listener.name.out.ssl.client.auth, required"
    })
    void aKeyThatHasNoEffectInKafkaEitherOnlyWarns(String protocol, String key, String value) {
        assertThat(config(protocol, key + "=" + value).warnings()).anyMatch(warning -> warning.contains(key));
    }
}
