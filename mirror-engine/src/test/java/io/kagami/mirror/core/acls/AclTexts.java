package io.kagami.mirror.core.acls;

import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;

/**
 * Reads ACLs such as {@code +a:READ:app.*@m}: an ALLOW or a DENY, the user, the operation, a name or a prefix, and the owner. The name is that of a topic, of
 * a group after {@code g/}, or of a transactional ID after {@code x/}.
 */
public final class AclTexts {
    /** The mirror "m" copies "app.in", and selects the groups that begin with "app". */
    public static final AclScope SCOPE = new AclScope(
            "m",
            "s",
            Set.of("app.in"),
            group -> group.startsWith("app"),
            acl -> !acl.principal().equals("User:unselected"));

    private AclTexts() {}

    private static Stream<String> words(String text) {
        return Stream.ofNullable(text).flatMap(all -> Stream.of(all.split(" +")));
    }

    private static Acl acl(String word) {
        String[] fields = word.substring(1).split("[:@]", -1);
        AclResource type = fields[2].startsWith("g/")
                ? AclResource.GROUP
                : fields[2].startsWith("x/") ? AclResource.TRANSACTIONAL_ID : AclResource.TOPIC;
        String name = fields[2].substring(fields[2].indexOf('/') + 1);
        boolean prefixed = name.length() > 1 && name.endsWith("*");
        return new Acl(
                type,
                prefixed ? name.replace("*", "") : name,
                prefixed ? PatternType.PREFIXED : PatternType.LITERAL,
                "User:" + fields[0],
                Acl.WILDCARD,
                AclOperation.valueOf(fields[1]),
                word.startsWith("+") ? AclPermissionType.ALLOW : AclPermissionType.DENY);
    }

    public static Set<Acl> acls(String text) {
        return words(text).map(AclTexts::acl).collect(Collectors.toSet());
    }

    public static Map<Acl, Set<String>> owners(String text) {
        return words(text)
                .collect(Collectors.groupingBy(
                        AclTexts::acl,
                        Collectors.mapping(word -> word.substring(word.indexOf('@') + 1), Collectors.toSet())));
    }

    public static SourceAcls source(String text) {
        return new SourceAcls("s", acls(text), List.of(), 0, List.of());
    }

    /** "app.out" has failed over, and "app.local" was created here. The mirrors "twin" and "idle" have the source of "m"; only "twin" and "other" run too. */
    public static DestinationAcls destination(String text, boolean allowIfNoAcl) {
        Map<String, DestinationAcls.Topic> topics = Map.of(
                "app.in",
                new DestinationAcls.Topic("m", true, false, null),
                "app.out",
                new DestinationAcls.Topic("m", false, false, null),
                "app.local",
                new DestinationAcls.Topic(null, false, false, null),
                "twins",
                new DestinationAcls.Topic("twin", true, false, null),
                "foreign",
                new DestinationAcls.Topic("other", true, false, null));
        return new DestinationAcls(
                Set.of("User:root"),
                allowIfNoAcl,
                owners(text),
                new TreeMap<>(topics),
                Map.of("m", "s", "twin", "s", "idle", "s", "other", "o", "stopped", "o"));
    }
}
