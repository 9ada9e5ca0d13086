package io.kagami.broker.security.core;

import io.kagami.protocol.security.Certificates.Validity;
import io.kagami.protocol.security.ClientName;
import io.kagami.protocol.security.LoginMethod;
import io.kagami.protocol.security.ServerTls;
import java.util.Set;

/**
 * A login method of one of this cluster's brokers.
 *
 * @param users those with a password for it; null if a callback handler, a CA or a provider knows the users
 * @param validity that of the listener's certificates; VALID without TLS
 */
public record LoginOffer(LoginMethod method, Set<String> users, Validity validity) {
    boolean mayConnect() {
        return validity != Validity.INVALID;
    }

    /** Whether a client with the right secret may log in with this name. */
    boolean mayAdmit(String user) {
        return users == null ? mayName(method, user) : users.contains(user);
    }

    /** Without mapping rules, a certificate's user is its distinguished name. */
    static boolean mayName(LoginMethod method, String user) {
        if (method.hasBuilder()) {
            return true;
        } else if (ClientName.ANONYMOUS.matches(user)) {
            return !method.authenticates();
        }
        return method.mechanism().equals(LoginMethod.CERTIFICATE)
                ? user.contains("=") || method.settings().containsKey(ServerTls.MAPPING_RULES)
                : method.authenticates();
    }
}
