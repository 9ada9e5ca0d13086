package io.kagami.protocol.status;

import io.kagami.protocol.BuildInfo;
import io.kagami.protocol.Layout.Nullable;

/**
 * The build that one node runs.
 *
 * @param version null unless the node has reported it, as is the commit
 * @param formatVersion that of the node's last registration if it has not reported one; -1 if it is unknown
 * @param reason why the node is unreachable, or null
 */
public record NodeVersion(
        int node,
        State state,
        @Nullable String version,
        @Nullable String commit,
        int formatVersion,
        @Nullable String reason) {
    public enum State {
        REPORTED,
        UNREACHABLE,
        UNKNOWN
    }

    public static NodeVersion of(int node, BuildInfo build) {
        return new NodeVersion(node, State.REPORTED, build.version(), build.commit(), build.formatVersion(), null);
    }
}
