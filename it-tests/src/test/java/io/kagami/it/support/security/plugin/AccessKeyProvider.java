package io.kagami.it.support.security.plugin;

import java.security.Provider;

/** Makes both sides of the mechanism known to the JDK's SASL API. */
final class AccessKeyProvider extends Provider {
    static final String MECHANISM = "TEST_ACCESS_KEY";
    private static final long serialVersionUID = 1L;

    AccessKeyProvider() {
        super(MECHANISM, "1.0", "SASL mechanism for tests");
        put("SaslClientFactory." + MECHANISM, AccessKeyClient.Factory.class.getName());
        put("SaslServerFactory." + MECHANISM, AccessKeyServer.Factory.class.getName());
    }
}
