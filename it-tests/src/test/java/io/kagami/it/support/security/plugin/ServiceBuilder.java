package io.kagami.it.support.security.plugin;

import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Gives principals the type Service, except that user-NAME becomes User:NAME. Some names select a fault. */
public final class ServiceBuilder extends DefaultKafkaPrincipalBuilder {
    public ServiceBuilder() {
        super(null, SslPrincipalMapper.fromRules("RULE:^CN=([^,]*).*$/$1/"));
    }

    @Override
    public KafkaPrincipal build(AuthenticationContext context) {
        String name = super.build(context).getName();
        return switch (name) {
            case "no-principal" -> null;
            case "builder-error" -> throw new NoClassDefFoundError("Missing");
            default ->
                new KafkaPrincipal(name.startsWith("user-") ? "User" : "Service", name.replaceFirst("^user-", ""));
        };
    }
}
