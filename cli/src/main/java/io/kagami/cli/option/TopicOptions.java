package io.kagami.cli.option;

import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options that select topics of a mirror. */
public final class TopicOptions {
    @Option(names = "--topics", paramLabel = "TOPICS", description = "Names or RE2 regexes, comma-separated, or 'all'.")
    private List<String> topics = new ArrayList<>();

    @Option(names = "--exclude", paramLabel = "TOPICS", description = "Names or regexes to exclude from --topics.")
    private List<String> exclude = new ArrayList<>();

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    public List<String> topics() {
        return entries(topics);
    }

    public List<String> exclude() {
        return entries(exclude);
    }

    public boolean isAll() {
        return topics().isEmpty() || topics().contains("all");
    }

    /** For commands that filter what the broker has sent. */
    public Predicate<String> filter() {
        Predicate<String> wanted = isAll() ? name -> true : TopicFilter.anyOf(topics(), spec);
        return wanted.and(TopicFilter.anyOf(exclude(), spec).negate());
    }

    public MirrorTopicsRequest request(String mirror, List<String> options) {
        return new MirrorTopicsRequest(mirror, topics(), exclude(), options);
    }

    /** For a change, which never defaults to all topics. */
    public void requireTopics() {
        if (topics().isEmpty()) {
            throw new ParameterException(
                    spec.commandLine(), "--topics is missing: specify topic names, regexes or 'all'");
        }
    }

    private List<String> entries(List<String> arguments) {
        List<String> entries = TopicFilter.split(arguments);
        if (entries.stream().anyMatch(String::isBlank)) {
            throw new ParameterException(spec.commandLine(), "--topics and --exclude must not contain an empty name");
        }
        return entries;
    }
}
