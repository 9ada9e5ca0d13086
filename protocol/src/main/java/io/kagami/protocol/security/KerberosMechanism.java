package io.kagami.protocol.security;

import io.kagami.protocol.Causes;
import java.io.File;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.kerberos.KerberosPrincipal;
import javax.security.auth.kerberos.KeyTab;
import javax.security.sasl.AuthorizeCallback;
import javax.security.sasl.Sasl;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.internals.SecurityManagerCompatibility;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

/** SASL/GSSAPI. Accepting a ticket takes only the keytab, so the broker never contacts the KDC. */
final class KerberosMechanism implements ServerMechanism {
    private static final String RULES = "sasl.kerberos.principal.to.local.rules";

    private final Subject subject = new Subject();
    private final KerberosName service;
    private final KerberosShortNamer namer;

    KerberosMechanism(Map<String, String> configs) {
        JaasEntry jaas = new SecuritySettings(configs, SecurityPolicy.local()).jaas();
        if (jaas == null || jaas.option("keyTab") == null || jaas.option("principal") == null) {
            throw new SecurityFault(
                    "GSSAPI needs the options keyTab and principal in listener.name.LISTENER.gssapi.sasl.jaas.config. To use other mechanisms, set sasl.enabled.mechanisms");
        }
        KerberosPrincipal principal;
        try {
            principal = new KerberosPrincipal(jaas.option("principal"));
            service = KerberosName.parse(principal.getName());
            String defaultRealm = new KerberosPrincipal(service.serviceName()).getRealm();
            namer = KerberosShortNamer.fromUnparsedRules(
                    defaultRealm, List.of(configs.getOrDefault(RULES, "DEFAULT").split("\\s*,\\s*")));
        } catch (IllegalArgumentException e) {
            throw new SecurityFault("GSSAPI cannot be set up (" + e.getMessage()
                    + "); check the principal, default_realm in krb5.conf and " + RULES);
        }
        KeyTab keyTab = KeyTab.getInstance(principal, new File(jaas.option("keyTab")));
        if (keyTab.getKeys(principal).length == 0) {
            throw new SecurityFault("the keytab " + jaas.option("keyTab") + " has no key for " + principal
                    + "; list its principals with klist -k");
        }
        subject.getPrincipals().add(principal);
        subject.getPrivateCredentials().add(keyTab);
    }

    @Override
    public SaslServer newServer(Consumer<String> claimedUser) {
        CallbackHandler handler = callbacks -> {
            for (Callback callback : callbacks) {
                if (callback instanceof AuthorizeCallback authorize) {
                    // The requested authorization ID is ignored: a client acts only as the principal of its ticket.
                    claimedUser.accept(authorize.getAuthenticationID());
                    authorize.setAuthorized(true);
                    authorize.setAuthorizedID(authorize.getAuthenticationID());
                }
            }
        };
        return SecurityManagerCompatibility.get()
                .callAs(
                        subject,
                        () -> Sasl.createSaslServer(
                                "GSSAPI", service.serviceName(), service.hostName(), Map.of(), handler));
    }

    @Override
    public boolean blocks() {
        return true;
    }

    @Override
    public String user(SaslServer server) throws IOException {
        return namer.shortName(KerberosName.parse(server.getAuthorizationID()));
    }

    @Override
    public String reason(Exception failure) {
        return Causes.rootMessage(failure);
    }
}
