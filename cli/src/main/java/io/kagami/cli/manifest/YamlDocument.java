package io.kagami.cli.manifest;

import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.InvalidConfig;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads YAML as nodes and collects problems with their lines. No object is constructed, so {@code no} and {@code 010} stay text. The parser's
 * descriptions of syntax errors are not shown, because they quote the file, which may contain a secret.
 */
final class YamlDocument {
    private static final int PROBLEMS_MAX = 50;
    private static final int ALIASES_MAX = 10_000;
    private static final int MERGE_DEPTH_MAX = 10;
    private static final int EXPANDED_CHARACTERS_MAX = 4 << 20;
    /** The parser copies a word or a comment again for each further KiB of it. */
    private static final int LINE_CHARACTERS_MAX = 1 << 20;
    /** A node takes about 300 bytes, so millions of short ones would fill the heap. */
    private static final int NODES_MAX = 200_000;

    private static final String SHORTEN = "replace long lists with regexes, or split the file";
    private static final Set<Tag> TEXT_TAGS = Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.TIMESTAMP, Tag.MERGE);

    private final String name;
    private final Set<String> problems = new LinkedHashSet<>();
    private int expandedCharacters;

    YamlDocument(String file) {
        name = ConfigText.escape(file);
    }

    Node parse(String text) {
        requireReadableLines(text);
        LoaderOptions options = new LoaderOptions();
        options.setMaxAliasesForCollections(ALIASES_MAX);
        options.setCodePointLimit(EXPANDED_CHARACTERS_MAX);
        Node root = null;
        try {
            Composer documents = new Composer(new CountingParser(text, options), new Resolver(), options);
            while (documents.checkNode()) {
                Node document = documents.getNode();
                if (root == null || isNull(root)) {
                    root = document;
                } else if (!isNull(document)) {
                    problem(document, "a second YAML document begins; list all mirrors in the first");
                }
            }
        } catch (MarkedYAMLException e) {
            Mark at = e.getProblemMark();
            Mark start = e.getContextMark();
            String context = start == null || e.getContext() == null
                    ? ""
                    : ", " + e.getContext() + " from line " + (start.getLine() + 1);
            throw new InvalidConfig(
                    where(at) + ": invalid YAML in column " + (at.getColumn() + 1) + context + "; " + advice(text, at),
                    e);
        } catch (YAMLException | NumberFormatException e) {
            throw new InvalidConfig(
                    name + ": the YAML is nested too deeply, or has over " + ALIASES_MAX
                            + " aliases or an invalid \\U escape",
                    e);
        }
        if (root == null || isNull(root)) {
            throw new InvalidConfig(name + ":1: the file is empty; list the mirrors under the key mirrors");
        }
        return root;
    }

    private final class CountingParser extends ParserImpl {
        private int nodes;

        CountingParser(String text, LoaderOptions options) {
            super(new StreamReader(text), options);
        }

        @Override
        public Event getEvent() {
            Event event = super.getEvent();
            if (event instanceof NodeEvent && ++nodes > NODES_MAX) {
                throw new InvalidConfig(
                        where(event.getStartMark()) + ": the file has over " + NODES_MAX + " values; " + SHORTEN);
            }
            return event;
        }
    }

    private void requireReadableLines(String text) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).length() > LINE_CHARACTERS_MAX) {
                throw new InvalidConfig(name + ":" + (i + 1) + ": the line is longer than 1 MiB; " + SHORTEN);
            }
            if (!lines.get(i).codePoints().allMatch(StreamReader::isPrintable)) {
                throw new InvalidConfig(name + ":" + (i + 1)
                        + ": the line has a control character; remove it, and save the file as UTF-8");
            }
        }
    }

    private static String advice(String text, Mark at) {
        String line = text.lines().skip(at.getLine()).findFirst().orElse("");
        if (line.startsWith("\t", at.getColumn())) {
            return "replace the tab with spaces";
        } else if (line.startsWith("\\", at.getColumn() - 1)) {
            return "a backslash in double quotes begins an escape, so use single quotes";
        } else if (line.startsWith("*", at.getColumn()) || line.startsWith("*", at.getColumn() - 1)) {
            return "* refers to an earlier &anchor, so put a value that begins with it in single quotes";
        } else if (line.startsWith("```")) {
            return "remove the Markdown fence";
        }
        int noBreak = text.indexOf('\u00a0');
        if (noBreak >= 0) {
            return "line " + text.substring(0, noBreak + 1).lines().count()
                    + " has a no-break space, which YAML does not count as a space";
        }
        return "check the indentation, the closing quotes and the space after each colon, and put values with any of [ ] { } : # in single quotes";
    }

    /** The entries by key, including those that {@code <<} merges. A key without a value is an empty mapping. */
    Map<String, NodeTuple> mapping(Node node, String subject) {
        return mapping(node, subject, 0);
    }

    private Map<String, NodeTuple> mapping(Node node, String subject, int depth) {
        Map<String, NodeTuple> entries = new LinkedHashMap<>();
        count(node, 0);
        if (node instanceof MappingNode mapping) {
            for (NodeTuple entry : mapping.getValue()) {
                String key = text(entry.getKeyNode(), "a key");
                if (key.matches("(?s).*[=:\\s].*")) {
                    // Such a key includes its value, which may be a secret.
                    problem(entry.getKeyNode(), "expected key: value, with a space after the colon");
                    continue;
                }
                NodeTuple earlier = entries.putIfAbsent(key, entry);
                if (earlier != null) {
                    duplicate(entry.getKeyNode(), ConfigText.key(key), where(earlier.getKeyNode()));
                }
            }
        } else if (!isNull(node)) {
            problem(node, subject + " must consist of lines of the form key: value");
        }
        NodeTuple merge = entries.remove("<<");
        if (merge != null && depth == MERGE_DEPTH_MAX) {
            problem(merge.getKeyNode(), "<< merges itself, or is nested over " + MERGE_DEPTH_MAX + " times");
        } else if (merge != null) {
            items(merge.getValueNode())
                    .forEach(each -> mapping(each, "the value of <<", depth + 1).forEach(entries::putIfAbsent));
        }
        return entries;
    }

    /** A single value counts as a list of one. */
    static List<Node> items(Node node) {
        return node instanceof SequenceNode sequence ? sequence.getValue() : List.of(node);
    }

    /** Stripped; empty after a problem. */
    String text(Node node, String subject) {
        String text = "";
        if (isNull(node)) {
            problem(node, subject + " has no value; remove it, or write '' for an empty one");
        } else if (node instanceof ScalarNode scalar && TEXT_TAGS.contains(node.getTag())) {
            text = scalar.getValue();
        } else {
            problem(
                    node,
                    subject
                            + " must be text, not a mapping, list or tag; check the indentation, or put it in single quotes");
        }
        count(node, text.length());
        return text.strip();
    }

    private void count(Node node, int characters) {
        expandedCharacters += characters + 1;
        if (expandedCharacters > EXPANDED_CHARACTERS_MAX) {
            problem(node, "the aliases expand to more than 4 MiB; split the file");
            requireValid();
        }
    }

    private static boolean isNull(Node node) {
        return node.getTag().equals(Tag.NULL);
    }

    String where(Node node) {
        return where(node.getStartMark());
    }

    private String where(Mark mark) {
        return name + ":" + (mark.getLine() + 1);
    }

    void duplicate(Node node, String subject, String earlier) {
        problem(node, subject + " is also set at " + earlier + "; remove one of them");
    }

    void problem(Node node, String text) {
        problems.add(where(node) + ": " + text);
        if (problems.size() == PROBLEMS_MAX) {
            problems.add(name + ": the rest was not checked");
            requireValid();
        }
    }

    void requireValid() {
        if (!problems.isEmpty()) {
            throw new InvalidConfig(String.join("\n", problems));
        }
    }
}
