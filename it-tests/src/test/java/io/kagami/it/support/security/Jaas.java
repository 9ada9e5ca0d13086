package io.kagami.it.support.security;

import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;

/** Values of {@code sasl.jaas.config}. */
public final class Jaas {
    public static final String PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule";
    public static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";
    public static final String OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule";
    public static final String KERBEROS = "com.sun.security.auth.module.Krb5LoginModule";

    private Jaas() {}

    public static String of(String module, Map<String, String> options) {
        StringJoiner entry = new StringJoiner(" ", "", ";").add(module).add("required");
        new TreeMap<>(options).forEach((name, value) -> entry.add(name + "=\"" + value + "\""));
        return entry.toString();
    }

    public static String password(String module, String user, String password) {
        return of(module, Map.of("username", user, "password", password));
    }
}
