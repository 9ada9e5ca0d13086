package io.kagami.cli.wire;

import io.kagami.protocol.MirrorMessages.MirrorListing;
import io.kagami.protocol.MirrorResource;
import io.kagami.protocol.client.admin.ConfigCalls;
import io.kagami.protocol.client.blocking.Wire;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads the configs that mirrors set. */
public final class StoredMirrors {
    private StoredMirrors() {}

    /**
     * The value of a secret is null.
     *
     * @param names empty for all visible mirrors
     */
    public static Map<String, Map<String, String>> read(Wire wire, List<String> names) {
        // A listing also makes the broker catch up with the metadata.
        List<String> all =
                wire.listMirrors().stream().map(MirrorListing::mirror).toList();
        Map<String, Map<String, String>> mirrors = new TreeMap<>();
        wire.callAny(ConfigCalls.describe(MirrorResource.TYPE, names.isEmpty() ? all : names, null))
                .forEach((name, result) -> {
                    Map<String, String> configs = new TreeMap<>();
                    wire.value(result, "Cannot describe mirror " + name).stream()
                            .filter(config -> config.source() == MirrorResource.SOURCE)
                            .forEach(config -> configs.put(config.name(), config.value()));
                    mirrors.put(name, configs);
                });
        return mirrors;
    }
}
