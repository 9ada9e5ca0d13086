package io.kagami.protocol.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * One direction of a MirrorMaker 2 configuration.
 *
 * @param prefixes those of the keys that apply to this flow; a later one takes precedence
 * @param foreign the prefixes of all clusters and flows
 */
record MirrorMakerFlow(String source, String target, List<String> prefixes, List<String> foreign) {
    /** More than any deployment has; it bounds the number of flows. */
    private static final int CLUSTERS_MAX = 64;

    /** The enabled flows, or the first one if none is enabled. Empty if this is not a MirrorMaker 2 configuration. */
    static List<MirrorMakerFlow> of(Map<String, String> configs) {
        if (configs.getOrDefault("connector.class", "").contains("Mirror")
                || configs.containsKey("source.cluster.bootstrap.servers")) {
            return List.of(new MirrorMakerFlow(
                    configs.getOrDefault("source.cluster.alias", "source"),
                    configs.getOrDefault("target.cluster.alias", "target"),
                    List.of("", "source.cluster.", "source.", "consumer.", "source.consumer."),
                    List.of("target.cluster.", "target.", "producer.")));
        }
        List<String> clusters = Stream.of(configs.getOrDefault("clusters", "").split(","))
                .map(String::strip)
                .filter(alias -> alias.matches("[\\w.-]{1,100}"))
                .distinct()
                .limit(CLUSTERS_MAX)
                .toList();
        List<String> foreign = new ArrayList<>();
        List<MirrorMakerFlow> flows = new ArrayList<>();
        for (String source : clusters) {
            foreign.add(source + ".");
            for (String target : clusters) {
                String flow = source + "->" + target + ".";
                List<String> prefixes = List.of(
                        "",
                        source + ".",
                        flow,
                        flow + "source.cluster.",
                        "consumer.",
                        source + ".consumer.",
                        flow + "consumer.",
                        flow + "source.consumer.");
                if (!source.equals(target)) {
                    foreign.add(flow);
                    flows.add(new MirrorMakerFlow(source, target, prefixes, foreign));
                }
            }
        }
        List<MirrorMakerFlow> enabled = flows.stream()
                .filter(flow -> Boolean.parseBoolean(configs.getOrDefault(flow + ".enabled", configs.get("enabled"))))
                .toList();
        return enabled.isEmpty() ? flows.stream().limit(1).toList() : enabled;
    }

    boolean isConnector() {
        return prefixes.contains("source.cluster.");
    }

    /** Whether a mirror with this name stands for this flow. */
    boolean isNamed(String mirror) {
        return source.equals(mirror) || (source + "-" + target).equals(mirror);
    }

    /** The longest known prefix of the key, which may be empty. */
    String prefixOf(String key) {
        return Stream.concat(prefixes.stream(), foreign.stream())
                .filter(key::startsWith)
                .reduce("", (a, b) -> b.length() > a.length() ? b : a);
    }

    /** Why keys with this prefix do not apply to the flow. */
    Optional<String> whyForeign(String prefix) {
        if (prefixes.contains(prefix)) {
            return Optional.empty();
        }
        return Optional.of(
                isConnector() || prefix.equals(target + ".")
                        ? "give the destination with --bootstrap-server and --command-config"
                        : "it belongs to another flow, which needs its own mirror");
    }

    @Override
    public String toString() {
        return source + "->" + target;
    }
}
