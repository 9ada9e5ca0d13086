package io.kagami.protocol.acl;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.acl.AclMessages.Listing;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ResourceIdsTest {
    /** Each ACL is a principal and a topic. */
    private static Listing listing(String... acls) {
        return new Listing(
                Stream.of(acls)
                        .map(text -> text.split(" ", 2))
                        .map(words -> Acl.allowAll(AclResource.TOPIC)
                                .withPrincipal(words[0])
                                .narrowedTo(words[1]))
                        .collect(Collectors.toSet()),
                0);
    }

    @Test
    void numbersGiveWayToResourceIdsWhereTheyHaveACounterpart() {
        Listing plain = listing("User:12 a", "User:13 b", "User:* a", "User:pool-1 c");
        assertThat(ResourceIds.mayApplyTo(plain)).isTrue();
        assertThat(ResourceIds.resolve(plain, listing("UserV2:sa-x a")))
                .isEqualTo(listing("User:sa-x a", "User:13 b", "User:* a", "User:pool-1 c"));
    }

    @Test
    void aSourceThatTakesTheFilterForANameKeepsItsListing() {
        Listing plain = listing("User:12 a", "UserV2:* a");
        assertThat(ResourceIds.resolve(plain, listing("UserV2:* a"))).isEqualTo(plain);
        assertThat(ResourceIds.mayApplyTo(listing("User:app1 a"))).isFalse();
    }

    @Test
    void anEqualAclOfAnotherAccountDoesNotHideAnOmittedOne() {
        Listing plain = listing("User:12 a", "User:13 a", "User:pool-1 a");
        assertThat(ResourceIds.resolve(plain, listing("UserV2:sa-x a", "User:pool-1 a")))
                .isEqualTo(listing("User:12 a", "User:13 a", "User:pool-1 a", "User:sa-x a"));
        assertThat(ResourceIds.resolve(plain, listing("UserV2:sa-x a", "UserV2:sa-y a")))
                .isEqualTo(listing("User:pool-1 a", "User:sa-x a", "User:sa-y a"));
    }
}
