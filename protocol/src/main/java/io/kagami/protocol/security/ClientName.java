package io.kagami.protocol.security;

import java.io.IOException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/**
 * The name that a client has presented. No Kafka request returns the principal that a broker has made of it.
 *
 * @param certificate whether it is the subject of a certificate
 */
public record ClientName(String name, boolean certificate) {
    public static final ClientName ANONYMOUS = new ClientName("ANONYMOUS", false);

    private static final Pattern COMMON_NAME = Pattern.compile("(?<=^CN=|,CN=)[^,]+");

    /** The principal under the method's mapping rules, which must not come from a source. */
    public String principal(LoginMethod method) {
        String rules = certificate ? method.settings().get(ServerTls.MAPPING_RULES) : null;
        try {
            return "User:"
                    + (rules == null
                            ? name
                            : SslPrincipalMapper.fromRules(rules).getName(name));
        } catch (IOException noRuleApplies) {
            return "User:" + name;
        }
    }

    /** Whether the user has this name or, as most mapping rules have it, the certificate's common name. */
    public boolean matches(String user) {
        return user.equals(name)
                || (certificate
                        && COMMON_NAME
                                .matcher(name)
                                .results()
                                .map(MatchResult::group)
                                .anyMatch(user::equalsIgnoreCase));
    }
}
