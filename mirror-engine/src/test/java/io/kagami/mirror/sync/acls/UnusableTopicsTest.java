package io.kagami.mirror.sync.acls;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.acls.DestinationAcls;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnusableTopicsTest {
    /** Each ACL of the topic is a permission, a user and an operation. */
    private static List<Acl> acls(String text) {
        return Stream.of(Objects.requireNonNullElse(text, "").split(",", -1))
                .filter(acl -> !acl.isBlank())
                .map(acl -> acl.strip().split(" ", -1))
                .map(words -> new Acl(
                        AclResource.TOPIC,
                        "t",
                        PatternType.LITERAL,
                        "User:" + words[1],
                        "*",
                        AclOperation.valueOf(words[2]),
                        AclPermissionType.valueOf(words[0])))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # destination                         | source        | open  | finding
                                                  |               | false | ERROR read or write
                                                  |               | true  |
                                                  | ALLOW app ALL | false |
            ALLOW mirror ALL                      |               | true  | ERROR read or write
            ALLOW app DESCRIBE                    |               | false | ERROR read or write
            ALLOW app ALL, DENY * ALL             |               | false | ERROR read or write
            ALLOW app ALL, DENY app WRITE         |               | false | WARNING write
            ALLOW app WRITE, ALLOW mirror READ    |               | false | WARNING read
            ALLOW * READ, ALLOW app WRITE         |               | false |
            """)
    void aTopicNeedsAnApplicationThatMayUseIt(String destination, String source, boolean open, String finding) {
        DestinationAcls local = new DestinationAcls(
                Set.of(),
                open,
                acls(destination).stream().collect(Collectors.toMap(acl -> acl, acl -> Set.of("m"))),
                new TreeMap<>(),
                Map.of());
        assertThat(UnusableTopics.find(local, acls(source), List.of("t"), "User:mirror"::equals).stream()
                        .map(found ->
                                found.severity() + " " + found.notice().values().get("operations")))
                .isEqualTo(Stream.ofNullable(finding).toList());
    }
}
