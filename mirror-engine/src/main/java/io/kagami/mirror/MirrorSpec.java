package io.kagami.mirror;

import io.kagami.mirror.config.CutPolicy;
import java.util.Map;

/**
 * One mirror as the metadata log has it.
 *
 * @param sourceClusterId null before the first contact
 * @param configs as they are stored
 * @param transactional whether the mirror has ever copied a transaction
 */
public record MirrorSpec(String name, String sourceClusterId, Map<String, String> configs, boolean transactional) {
    /** A mirror that has copied no transaction. */
    public MirrorSpec(String name, String sourceClusterId, Map<String, String> configs) {
        this(name, sourceClusterId, configs, false);
    }

    public MirrorSpec withConfigs(Map<String, String> changed) {
        return new MirrorSpec(name, sourceClusterId, changed, transactional);
    }

    public MirrorSpec pinnedTo(String clusterId) {
        return new MirrorSpec(name, clusterId, configs, transactional);
    }

    public MirrorSpec withTransactions() {
        return new MirrorSpec(name, sourceClusterId, configs, true);
    }

    public boolean keepsCut() {
        return CutPolicy.of(configs).keepsCut(transactional);
    }
}
