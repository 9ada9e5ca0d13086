package io.kagami.cli.users;

import io.kagami.protocol.client.blocking.Refused;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;

/** Reads YAML documents as maps, lists and strings. It uses the parser's events, because the nodes of 10,000 secrets would fill the heap. */
final class YamlTrees {
    private static final int DEPTH_MAX = 64;

    private final InputFile file;
    private final Iterator<Event> events;
    private final Map<String, Object> anchors = new HashMap<>();

    private YamlTrees(InputFile file) {
        LoaderOptions options = new LoaderOptions();
        options.setCodePointLimit(Integer.MAX_VALUE);
        this.file = file;
        this.events = new Yaml(options).parse(new StringReader(file.text())).iterator();
    }

    /** Leaves out empty documents. */
    static List<Object> read(InputFile file) {
        List<Object> documents = new ArrayList<>();
        try {
            YamlTrees reader = new YamlTrees(file);
            while (reader.events.hasNext()) {
                if (reader.events.next() instanceof NodeEvent root) {
                    documents.add(reader.value(root, 0));
                }
            }
        } catch (YAMLException | NumberFormatException quotesTheText) {
            String where = quotesTheText instanceof MarkedYAMLException marked
                    ? " in line " + (marked.getProblemMark().getLine() + 1)
                    : "";
            throw file.refused("has truncated or invalid YAML" + where + ". Export it again.");
        }
        documents.removeIf(""::equals);
        return documents;
    }

    private Object value(NodeEvent event, int depth) {
        if (depth > DEPTH_MAX) {
            throw file.refused("is nested too deeply. Check that it is the right file.");
        }
        if (event instanceof AliasEvent) {
            return Optional.ofNullable(anchors.get(event.getAnchor()))
                    .orElseThrow(() -> refused("an undefined alias", event, "Quote a value that begins with *."));
        }
        Object value = event instanceof ScalarEvent scalar
                ? scalar.getValue()
                : event.is(Event.ID.MappingStart) ? mapping(depth + 1) : sequence(depth + 1);
        if (event.getAnchor() != null) {
            anchors.put(event.getAnchor(), value);
        }
        return value;
    }

    private List<Object> sequence(int depth) {
        List<Object> items = new ArrayList<>();
        while (events.next() instanceof NodeEvent item) {
            items.add(value(item, depth));
        }
        return items;
    }

    private Map<String, Object> mapping(int depth) {
        Map<String, Object> entries = new LinkedHashMap<>();
        while (events.next() instanceof NodeEvent key) {
            if (!(value(key, depth) instanceof String name) || name.equals("<<") || entries.containsKey(name)) {
                throw refused(
                        "a repeated, merged or complex key",
                        key,
                        "Write each key once, and separate documents with ---.");
            }
            entries.put(name, value((NodeEvent) events.next(), depth));
        }
        return entries;
    }

    private Refused refused(String what, Event event, String remedy) {
        return file.refused("has " + what + " in line " + (event.getStartMark().getLine() + 1) + ". " + remedy);
    }
}
