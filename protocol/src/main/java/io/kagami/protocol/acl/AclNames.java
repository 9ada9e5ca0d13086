package io.kagami.protocol.acl;

import java.util.Optional;
import java.util.Set;

/** Reads ACL constants as users write them: DESCRIBE_CONFIGS, DescribeConfigs or describe-configs. */
public final class AclNames {
    private AclNames() {}

    public static <E extends Enum<E>> Optional<E> find(String text, Set<E> choices) {
        String bare = text.strip().replaceAll("[_-]", "");
        return choices.stream()
                .filter(choice -> choice.name().replace("_", "").equalsIgnoreCase(bare))
                .findFirst();
    }
}
