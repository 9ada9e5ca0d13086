package io.kagami.it.cutover;

import io.kagami.it.support.Operator;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.it.support.security.Jaas;
import io.kagami.it.support.security.SecuredKafka;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How the mirror and the applications log in to the source: SASL_SSL with PLAIN, which every Kafka version configures in the same way. */
final class SourceAccess {
    static final String MIRROR_USER = "kagami";
    /** It has the same password in a {@code SecuredCluster}. */
    static final String APPLICATION_USER = "app";

    private static final String LISTENER = "SASL_SSL";

    private SourceAccess() {}

    static void addListener(SecuredKafka kafka) {
        Map<String, String> users = Stream.of(MIRROR_USER, APPLICATION_USER)
                .collect(Collectors.toMap(user -> "user_" + user, Canary::password));
        kafka.listener(
                LISTENER,
                "SASL_SSL",
                Map.of("sasl.enabled.mechanisms", "PLAIN", "plain.sasl.jaas.config", Jaas.of(Jaas.PLAIN, users)));
    }

    static ClientProperties application(SecuredKafka kafka) throws Exception {
        return login(kafka.client(LISTENER), APPLICATION_USER);
    }

    static void createMirror(Operator operator, String mirror, SecuredKafka kafka, Map<String, String> configs)
            throws Exception {
        ClientProperties connection = login(kafka.endpoint(LISTENER), MIRROR_USER)
                .with("ssl.truststore.type", "PEM")
                .with("ssl.truststore.certificates", kafka.ca().root().certificatePem())
                .with(configs);
        operator.create(
                mirror,
                connection.address(),
                connection.values().entrySet().stream()
                        .map(entry -> entry.getKey() + "=" + entry.getValue())
                        .toArray(String[]::new));
    }

    private static ClientProperties login(ClientProperties client, String user) {
        return client.sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, Canary.password(user)));
    }
}
