package io.kagami.mirror;

import io.kagami.mirror.config.CutPolicy;
import java.util.Map;

/**
 * One mirror as the metadata log has it.
 *
 * @param sourceClusterId null before the first contact
 * @param configs as they are stored
 * @param transactional whether the mirror has ever copied a transaction
 * @param paired whether the mirror has a prefix, and its source copied this cluster too when it last responded
 */
public record MirrorSpec(
        String name, String sourceClusterId, Map<String, String> configs, boolean transactional, boolean paired) {
    /** A mirror that has learned nothing about its source's topics. */
    public MirrorSpec(String name, String sourceClusterId, Map<String, String> configs) {
        this(name, sourceClusterId, configs, false, false);
    }

    /** The source cluster ID, or null if there is no such mirror. */
    public static String sourceOf(MirrorSpec mirror) {
        return mirror == null ? null : mirror.sourceClusterId;
    }

    public MirrorSpec withConfigs(Map<String, String> changed) {
        return new MirrorSpec(name, sourceClusterId, changed, transactional, paired);
    }

    public MirrorSpec pinnedTo(String clusterId) {
        return new MirrorSpec(name, clusterId, configs, transactional, paired);
    }

    public MirrorSpec withTransactions() {
        return new MirrorSpec(name, sourceClusterId, configs, true, paired);
    }

    public MirrorSpec withPairing(boolean changed) {
        return new MirrorSpec(name, sourceClusterId, configs, transactional, changed);
    }

    public boolean keepsCut() {
        return CutPolicy.of(configs).keepsCut(transactional);
    }
}
