package io.kagami.protocol.acl;

import io.kagami.protocol.acl.AclMessages.Listing;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Confluent Cloud lists its accounts by numbers that no operator sees. A listing with a special filter has the same ACLs with the accounts'
 * resource IDs, such as sa-123abc.
 */
public final class ResourceIds {
    public static final String FILTER = "UserV2:*";

    private static final Pattern NUMBERED = Pattern.compile("User:\\d+");

    private ResourceIds() {}

    public static boolean mayApplyTo(Listing listing) {
        return listing.acls().stream().anyMatch(ResourceIds::isNumbered);
    }

    private static boolean isNumbered(Acl acl) {
        return NUMBERED.matcher(acl.principal()).matches();
    }

    /**
     * Any other source takes the filter for a name, and so its listing stays as it is. Nothing tells which number an ID stands for, so
     * equal ACLs keep their numbers unless each has a counterpart.
     */
    public static Listing resolve(Listing plain, Listing filtered) {
        Set<Acl> named = filtered.acls().stream()
                .filter(acl -> !acl.principal().equals(FILTER))
                .map(acl -> acl.withPrincipal(acl.principal().replaceFirst("^UserV2:", "User:")))
                .collect(Collectors.toSet());
        Map<Acl, Long> numbers = count(plain.acls().stream().filter(ResourceIds::isNumbered));
        Map<Acl, Long> ids = count(named.stream().filter(acl -> !plain.acls().contains(acl)));
        Set<Acl> acls = new HashSet<>(plain.acls());
        acls.removeIf(acl -> isNumbered(acl) && ids.getOrDefault(anonymous(acl), 0L) >= numbers.get(anonymous(acl)));
        acls.addAll(named);
        return new Listing(acls, plain.unknown());
    }

    /** How many principals have each ACL. */
    private static Map<Acl, Long> count(Stream<Acl> acls) {
        return acls.collect(Collectors.groupingBy(ResourceIds::anonymous, Collectors.counting()));
    }

    private static Acl anonymous(Acl acl) {
        return acl.withPrincipal("");
    }
}
