package io.kagami.broker.security.core;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.UserSource;
import io.kagami.mirror.MirrorSpec;
import io.kagami.protocol.Printable;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Relates the owners of imported users to the mirrors' sources. An owner is a cluster ID, or else a name, such as that of a Strimzi cluster.
 *
 * @param owners those that have a user
 * @param sources the cluster IDs of the mirrors' sources
 * @param hasUnknownSource whether a mirror has never reached its source
 */
public record ImportOwners(Set<String> owners, Set<String> sources, boolean hasUnknownSource) {
    private static final int NAMES_SHOWN = 10;

    public static ImportOwners of(ClusterImage image) {
        List<String> ids = image.mirrors().values().stream()
                .map(MirrorSpec::sourceClusterId)
                .toList();
        return new ImportOwners(
                image.security().imports().activeSources().stream()
                        .map(UserSource::name)
                        .collect(Collectors.toSet()),
                ids.stream().filter(Objects::nonNull).collect(Collectors.toSet()),
                ids.stream().anyMatch(Objects::isNull));
    }

    public boolean isClusterId(String owner) {
        return sources.contains(owner) || UserSource.looksLikeClusterId(owner);
    }

    /**
     * The owners whose users are those of a source. A name counts only if it is the only name, and this is the only source that has no import under
     * its ID.
     *
     * @param upstream the clusters that the source mirrors, where the applications log in
     */
    public Set<String> ofSource(String sourceClusterId, Set<String> upstream) {
        Set<String> own = owners.stream()
                .filter(owner -> owner.equals(sourceClusterId) || upstream.contains(owner))
                .collect(Collectors.toSet());
        Set<String> names = owners.stream().filter(owner -> !isClusterId(owner)).collect(Collectors.toSet());
        boolean onlyCandidate = (!hasUnknownSource || sourceClusterId == null)
                && sources.stream().allMatch(id -> id.equals(sourceClusterId) || owners.contains(id));
        return own.isEmpty() && names.size() == 1 && onlyCandidate ? names : own;
    }

    /**
     * Why an input seems to be that of the wrong cluster. An owner that has users was accepted before, so its scheduled import outlasts its mirror.
     *
     * @param readAsClusterId whether the input has its owner from a cluster's own files
     */
    public Optional<String> mismatch(String owner, boolean readAsClusterId) {
        boolean plausible = sources.isEmpty() || hasUnknownSource || sources.contains(owner) || owners.contains(owner);
        return plausible || !(readAsClusterId || isClusterId(owner))
                ? Optional.empty()
                : Optional.of("The input is from cluster " + Printable.of(owner) + ", but the mirrors copy from "
                        + Printable.list(new TreeSet<>(sources), Printable::of, NAMES_SHOWN) + ". Check its path.");
    }
}
