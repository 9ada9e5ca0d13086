package io.kagami.broker.tools.adopt;

import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.config.BrokerKey;
import io.kagami.broker.config.SecurityConfig;
import io.kagami.broker.core.security.Authorizer;
import io.kagami.broker.tools.adopt.core.SourceCatalog;
import java.util.Map;

/** An adoption imports no ACLs. Topics that the old broker protected must therefore go to a broker that denies what no ACL allows. */
final class OldAccess {
    private OldAccess() {}

    static boolean isKey(String key) {
        return key.equals(BrokerKey.AUTHORIZER.key()) || key.equals(BrokerKey.ALLOW_IF_NO_ACL.key());
    }

    /** An authorizer can deny without any ACL: by default, or by rules that it keeps elsewhere. */
    static boolean isRestricted(SourceCatalog catalog, Map<String, String> oldConfig) {
        return catalog.hasAcls() || SecurityConfig.deniesByDefault(oldConfig);
    }

    static void requireClosed(BrokerConfig config) {
        String cause =
                "the old broker restricts access, and no ACL is adopted, so every client could read and change its topics. ";
        Authorizer authorizer = config.security()
                .authorizer()
                .orElseThrow(() -> new AdoptionFailed(cause + config.security().remedy(true)));
        if (authorizer.allowIfNoAcl()) {
            throw new AdoptionFailed(cause + "Remove " + BrokerKey.ALLOW_IF_NO_ACL.key()
                    + " from the server file until you have added the ACLs again");
        }
    }
}
