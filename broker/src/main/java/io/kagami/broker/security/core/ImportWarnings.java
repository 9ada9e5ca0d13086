package io.kagami.broker.security.core;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.SecurityChange.QuotasSynced;
import io.kagami.broker.metadata.core.UserSource;
import io.kagami.mirror.MirrorSpec;
import io.kagami.protocol.MirrorMessages.ImportedUser;
import io.kagami.protocol.MirrorMessages.ImportedUser.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;

/**
 * Warns that an import can lock out the applications that have migrated. Blocking a user on the source looks like a revocation, and a
 * revocation must not be held back, so the import still applies.
 */
public final class ImportWarnings {
    private static final int NAMES_SHOWN = 10;

    private ImportWarnings() {}

    /** Whether topics have moved here from a source of users. A deleted mirror leaves only local topics behind. */
    public static boolean hasMoved(ClusterImage image, String source) {
        List<MirrorSpec> mirrors = mirrorsOf(image, source);
        return mirrors.isEmpty()
                ? hasLocalTopic(image)
                : mirrors.stream()
                        .map(MirrorSpec::sourceClusterId)
                        .anyMatch(id -> id != null && QuotasSynced.isFrozen(image, id));
    }

    /** The warning of an import with these outcomes. */
    public static Optional<Notice> ofImport(ClusterImage image, String source, List<ImportedUser> outcomes) {
        List<String> revoked = outcomes.stream()
                .filter(user -> user.outcome() == Outcome.UPDATED || user.outcome() == Outcome.DELETED)
                .map(ImportedUser::name)
                .toList();
        boolean inUse = hasMoved(image, source) || (!isClusterId(image, source) && hasLocalTopic(image));
        return inUse && !revoked.isEmpty()
                ? Optional.of(
                        StatusCode.USER_IMPORT_REVOKES.of("users", Printable.list(revoked, Printable::of, NAMES_SHOWN)))
                : Optional.empty();
    }

    /** The warning of a command that lets applications move here from the mirror's source. */
    public static Optional<Notice> ofMove(ClusterImage image, String mirror) {
        return image.security().imports().activeSources().stream()
                .map(UserSource::name)
                .flatMap(source -> mirrorsOf(image, source).stream())
                .filter(spec -> spec.name().equals(mirror))
                .findAny()
                .map(spec -> StatusCode.USER_IMPORT_COPIES_FENCES.of());
    }

    /** A source without a cluster ID may be that of any mirror. */
    private static List<MirrorSpec> mirrorsOf(ClusterImage image, String source) {
        boolean identified = isClusterId(image, source);
        return image.mirrors().values().stream()
                .filter(mirror -> !identified || source.equals(mirror.sourceClusterId()))
                .toList();
    }

    private static boolean isClusterId(ClusterImage image, String source) {
        return UserSource.looksLikeClusterId(source)
                || image.mirrors().values().stream().anyMatch(mirror -> source.equals(mirror.sourceClusterId()));
    }

    private static boolean hasLocalTopic(ClusterImage image) {
        return image.topics().values().stream()
                .anyMatch(topic -> !OwnTopics.contains(topic.name()) && topic.mirror() == null);
    }
}
