package io.kagami.it.twin;

import io.kagami.it.support.security.TestAcls;
import io.kagami.it.twin.Verdict.Kind;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** The ACLs that apply to each topic. */
final class RightsProbe implements Probe {
    private final Collection<AclBinding> expected;

    RightsProbe(Survey original) {
        expected = acls(original.site());
    }

    @Override
    public void judge(Survey twin, Verdict verdict) {
        Collection<AclBinding> actual = acls(twin.site());
        twin.names().stream()
                .filter(topic -> !rights(expected, topic).equals(rights(actual, topic)))
                .forEach(topic -> verdict.differs(
                        Kind.RIGHTS, topic, rights(actual, topic) + " instead of " + rights(expected, topic)));
    }

    private static Collection<AclBinding> acls(Site site) {
        return site.abilities().contains(Ability.ACLS) ? TestAcls.list(site.admin()) : List.of();
    }

    private static Set<AccessControlEntry> rights(Collection<AclBinding> acls, String topic) {
        ResourcePatternFilter covers = new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH);
        return acls.stream()
                .filter(acl -> covers.matches(acl.pattern()))
                .map(AclBinding::entry)
                .collect(Collectors.toSet());
    }
}
