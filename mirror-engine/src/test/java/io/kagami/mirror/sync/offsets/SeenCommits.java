package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import java.util.stream.Stream;

/** Plays the syncs of the topic "t" for the tests of other packages. */
public final class SeenCommits {
    public final SourceCommits commits;
    private final MirrorContext mirror;

    public SeenCommits(MirrorContext mirror) {
        this.mirror = mirror;
        this.commits = new SourceCommits(mirror);
    }

    /** @param advanced the groups whose offsets it finds higher */
    public void sync(String... advanced) {
        Stream.of(advanced).forEach(group -> commits.onCommit("t", group, true));
        commits.onSynced("t", mirror.executor().elapsedMs());
    }
}
