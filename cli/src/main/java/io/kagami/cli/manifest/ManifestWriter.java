package io.kagami.cli.manifest;

import io.kagami.protocol.PatternList;
import io.kagami.protocol.security.SecurityKeys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Writes a manifest that changes nothing when it is applied to the same cluster. */
public final class ManifestWriter {
    private static final String SECRETS_NOTE =
            "# " + ManifestSecrets.STORED + " keeps the secret that the cluster has. To set it, write a reference\n"
                    + "# such as ${env:NAME}, or the path of a key store or trust store.\n";

    private ManifestWriter() {}

    /** @param mirrors the configs that each mirror sets, with null for a secret */
    public static String write(Map<String, Map<String, String>> mirrors) {
        List<Map<String, Object>> list = new ArrayList<>();
        new TreeMap<>(mirrors).forEach((name, configs) -> list.add(fields(name, new TreeMap<>(configs))));
        DumperOptions options = new DumperOptions();
        options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
        options.setIndicatorIndent(2);
        options.setIndentWithIndicator(true);
        options.setSplitLines(false);
        // ASCII survives every locale, and cannot control a terminal.
        options.setAllowUnicode(false);
        options.setNonPrintableStyle(DumperOptions.NonPrintableStyle.ESCAPE);
        boolean secrets = mirrors.values().stream()
                .flatMap(configs -> configs.values().stream())
                .anyMatch(Objects::isNull);
        return (secrets ? SECRETS_NOTE : "") + new Yaml(options).dump(Map.of(ManifestReader.MIRRORS, list));
    }

    private static Map<String, Object> fields(String name, Map<String, String> configs) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(ManifestReader.NAME, name);
        fields.put(ManifestReader.SOURCE, configs.remove(ManifestReader.BOOTSTRAP));
        for (String filter : ManifestReader.FILTERS) {
            Map<String, Object> lists = new LinkedHashMap<>();
            for (String key : ManifestReader.FILTER_KEYS) {
                String value = configs.remove(filter + "." + key);
                if (value != null) {
                    lists.put(key, filter.equals("acls") || value.isBlank() ? value : PatternList.split(value));
                }
            }
            if (!lists.isEmpty()) {
                fields.put(filter, lists);
            }
        }
        if (SecurityKeys.STORE_LOCATIONS.stream().map(configs::get).anyMatch(path -> path != null && !path.isBlank())) {
            fields.put(ManifestReader.BROKER_PATHS, true);
        }
        configs.replaceAll((key, value) -> Objects.requireNonNullElse(value, ManifestSecrets.STORED));
        if (!configs.isEmpty()) {
            fields.put(ManifestReader.CONFIGS, configs);
        }
        return fields;
    }
}
