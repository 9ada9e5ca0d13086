package io.kagami.protocol.config;

import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Translates a configuration of librdkafka, the library behind kcat and most non-Java clients, to the keys of the Java client. */
final class Librdkafka {
    private static final Pattern CREDENTIAL = Pattern.compile(
            "\\s*(sasl\\.(username|password)|ssl\\.key(store)?\\.password"
                    + "|sasl\\.oauthbearer\\.(client\\.(credentials\\.client\\.)?(id|secret)|assertion\\.private\\.key\\.passphrase))\\s*=.*");

    private static final Pattern KEY = Pattern.compile("\\s*([a-z.]+)\\s*=.*");
    private static final Pattern HOST_WITHOUT_PORT = Pattern.compile("(\\w+://)?([\\w.-]+|\\[[\\w.%:]+])");

    private Librdkafka() {}

    /**
     * librdkafka's tools know no escapes. In a file with one of its connection keys, this doubles the backslashes of credentials, so that
     * the properties syntax keeps them. Line numbers do not change.
     */
    static String escapeCredentials(String text, String name, List<String> warnings) {
        List<String> lines = text.lines().toList();
        if (lines.stream().map(KEY::matcher).filter(Matcher::matches).noneMatch(key -> isOwnKey(key.group(1)))) {
            return text;
        }
        StringJoiner escaped = new StringJoiner("\n");
        boolean continued = false;
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            Matcher credential = CREDENTIAL.matcher(line);
            if (!continued && credential.matches()) {
                if (line.matches(".*\\\\[\\\\=:#!].*")) {
                    warnings.add(ConfigText.escape(name) + ":" + (i + 1) + ": " + credential.group(1)
                            + " is read without escapes, as in librdkafka, so each backslash is part of the value");
                }
                line = line.replace("\\", "\\\\");
            }
            continued = (continued || !line.matches("\\s*[#!].*")) && PropertiesSyntax.continues(line);
            escaped.add(line);
        }
        return escaped.toString();
    }

    /** @param brokerPaths whether the paths of stores are on the broker, so that they cannot be read here */
    static Translation translate(Map<String, String> written, boolean brokerPaths) {
        Translation config = new Translation(written);
        LibrdkafkaTls.hostNameCheck(config);
        // Some keys of both clients differ in their meaning, and only librdkafka's own keys tell which is meant.
        if (written.keySet().stream().noneMatch(Librdkafka::isOwnKey)) {
            return config;
        }
        config.rename("metadata.broker.list", "bootstrap.servers");
        config.values.computeIfPresent("bootstrap.servers", (key, servers) -> withPorts(servers));
        config.values.replace("connections.max.idle.ms", "0", "-1");
        config.values.replace("socket.receive.buffer.bytes", "0", "-1");
        config.refuse("topic.blacklist", "remove it; a mirror excludes topics with topics.exclude");
        config.refuse("plugin.library.paths", "remove it, as librdkafka's plug-ins cannot be loaded");
        new LibrdkafkaTls(config, brokerPaths).translate();
        new LibrdkafkaSasl(config).translate();
        return config;
    }

    private static boolean isOwnKey(String key) {
        return ClientKeys.LIBRDKAFKA.contains(key);
    }

    private static String withPorts(String servers) {
        return Stream.of(servers.split(","))
                .map(String::strip)
                .map(server -> HOST_WITHOUT_PORT.matcher(server).matches() ? server + ":9092" : server)
                .collect(Collectors.joining(","));
    }
}
