package io.kagami.it.support.security;

import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Three nodes that talk to each other over SASL_SSL, with an authorizer and the PLAIN users admin, a super user, and app.
 *
 * @param addresses of the SASL_SSL listeners, by node id
 * @param tls the client configuration for all of them, without a user
 */
public record SecuredCluster(KagamiCluster nodes, Map<Integer, String> addresses, ClientProperties tls) {
    private static final String SASL_SSL = "SASL_SSL";

    /** The caller starts and closes the nodes. */
    public static SecuredCluster stopped(String name, CertificateAuthority ca, Map<String, String> overrides)
            throws Exception {
        Map<String, String> config = nodeConfig(ca);
        config.putAll(overrides);
        KagamiCluster cluster = KagamiCluster.stopped(name, 3, config);
        Map<Integer, String> addresses = new TreeMap<>();
        for (int id : cluster.ids()) {
            addresses.put(id, "127.0.0.1:" + Ports.free());
            KagamiProcess node = cluster.node(id);
            node.configure(
                    "listeners",
                    "PLAINTEXT://%s,SASL_SSL://%s,CONTROLLER://%s"
                            .formatted(node.bootstrap(), addresses.get(id), cluster.controllerAddress(id)));
        }
        ClientProperties tls = ClientProperties.of("bootstrap.servers", String.join(",", addresses.values()))
                .with("security.protocol", SASL_SSL)
                .with(ca.root().trustStore("PEM"));
        SecuredCluster secured = new SecuredCluster(cluster, addresses, tls);
        cluster.connectWith(secured.client("admin"));
        return secured;
    }

    public static Map<String, String> nodeConfig(CertificateAuthority ca) throws Exception {
        Map<String, String> jaas = new HashMap<>(Map.of("username", "node", "password", Canary.password("node")));
        for (String user : new String[] {"node", "admin", "app"}) {
            jaas.put("user_" + user, Canary.password(user));
        }
        Map<String, String> config = new HashMap<>(KagamiCluster.SHORT_SESSIONS);
        config.putAll(ca.issue("kagami", "localhost", "127.0.0.1").keyStore("PKCS12"));
        config.putAll(ca.root().trustStore("JKS"));
        config.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL");
        config.put("inter.broker.listener.name", SASL_SSL);
        config.put("sasl.enabled.mechanisms", "PLAIN");
        config.put("sasl.jaas.config", Jaas.of(Jaas.PLAIN, jaas));
        config.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        config.put("super.users", "User:node;User:admin");
        return config;
    }

    public ClientProperties client(String user) {
        return tls.sasl("PLAIN", Jaas.password(Jaas.PLAIN, user, Canary.password(user)));
    }

    /** With one node as the bootstrap server. */
    public ClientProperties client(String user, int node) {
        return client(user).with("bootstrap.servers", addresses.get(node));
    }
}
