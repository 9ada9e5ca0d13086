package io.kagami.mirror.source;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.TopicPrefix;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Recognizes the copies of the destination's topics that a MirrorMaker 2 has written to the source, and that a mirror with a prefix would bring back.
 * They have new IDs, and are named ALIAS.TOPIC, with a further alias in front for each cluster on their way. No cluster knows its own alias, and a
 * third cluster's topic can have such a name, so two more signs must agree. If several aliases could be this cluster's, a copy
 * would repeat its records and an omission would lose them, so the operator must choose. Used on the mirror's loop only.
 *
 * @param sourceAliases the {@link #aliasesIn} the source's topics
 */
record MirrorMakerCopies(MirrorContext mirror, Set<String> sourceAliases) {
    /** In the order of their weight. */
    enum Verdict {
        NO_COPY,
        UNSURE,
        COPY
    }

    private static final int SIGNS_MIN = 2;
    private static final String HEARTBEATS = ".heartbeats";

    /** On either cluster of a flow, these topics are named after the other one. */
    private static final List<String> INTERNAL_TOPICS = List.of(
            "%s.checkpoints.internal",
            "mm2-offsets.%s.internal",
            "mm2-offset-syncs.%s.internal",
            "mm2-configs.%s.internal",
            "mm2-status.%s.internal");

    private static final List<Pattern> INTERNAL_NAMES = INTERNAL_TOPICS.stream()
            .map(name -> Pattern.compile(name.replace(".", "\\.").replace("%s", "([^.]+)")))
            .toList();

    /** The clusters that share a flow with the one that has these topics, and those whose heartbeats have come through them. */
    static Set<String> aliasesIn(Collection<String> topics) {
        Set<String> neighbours = topics.stream()
                .filter(name -> name.endsWith(".internal"))
                .flatMap(name -> INTERNAL_NAMES.stream().map(pattern -> pattern.matcher(name)))
                .filter(Matcher::matches)
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
        Set<String> aliases = new HashSet<>(neighbours);
        topics.stream()
                .filter(name -> name.endsWith(HEARTBEATS))
                .map(name -> path(name, name.length() - HEARTBEATS.length()))
                .filter(path -> neighbours.contains(path.get(0)))
                .forEach(aliases::addAll);
        return aliases;
    }

    private static List<String> path(String name, int end) {
        return List.of(name.substring(0, end).split("\\.", -1));
    }

    /** A topic that an operator has started by its name is no copy. */
    Verdict judge(String topic) {
        TopicPrefix prefix = mirror.config().prefix();
        if (prefix.isEmpty() || mirror.cluster().topic(topic).isPresent()) {
            return Verdict.NO_COPY;
        }
        String name = prefix.strip(topic);
        return IntStream.range(1, name.length())
                .filter(at -> name.charAt(at) == '.')
                .mapToObj(at -> judge(path(name, at), mirror.cluster().topic(name.substring(at + 1))))
                .max(Comparator.naturalOrder())
                .orElse(Verdict.NO_COPY);
    }

    private Verdict judge(List<String> path, Optional<LocalTopic> original) {
        String origin = path.get(path.size() - 1);
        if (original.isEmpty() || isOtherCluster(origin)) {
            return Verdict.NO_COPY;
        }
        boolean knownPath = sourceAliases.containsAll(path);
        long signs = Stream.of(
                        knownPath,
                        isOnlyCandidate(origin) && readsDestination(),
                        mirror.name().equals(original.get().mirror()))
                .filter(sign -> sign)
                .count();
        if (signs >= SIGNS_MIN) {
            return Verdict.COPY;
        }
        return knownPath && readsDestination() ? Verdict.UNSURE : Verdict.NO_COPY;
    }

    /** MirrorMaker also copies the heartbeats that the destination has got from others, such as those under the mirror's prefix. */
    private boolean isOnlyCandidate(String alias) {
        return sourceAliases.stream()
                .allMatch(other -> other.equals(alias)
                        || isOtherCluster(other)
                        || mirror.cluster().topic(other + HEARTBEATS).isPresent());
    }

    private boolean isOtherCluster(String alias) {
        return INTERNAL_TOPICS.stream()
                .map(name -> name.replace("%s", alias))
                .anyMatch(name -> mirror.cluster().topic(name).isPresent()
                        && !mirror.cluster().wasCopied(name));
    }

    private boolean readsDestination() {
        return mirror.cluster().topicNames().stream()
                .anyMatch(name -> name.startsWith("mm2-")
                        && name.endsWith(".internal")
                        && !mirror.cluster().wasCopied(name));
    }
}
