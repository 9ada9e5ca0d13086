package io.kagami.broker.metadata;

import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.raft.StoreFault;
import io.kagami.raft.store.FileRaftStore;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the metadata of a broker that does not run, without changing anything in its directory. */
public final class ClusterReader {
    /** Why a tool that works on files refuses a node of a larger cluster. */
    static final String NOT_OFFLINE =
            "This node belongs to a cluster of several nodes, whose metadata can only be used while it runs."
                    + " Start the cluster and run the command against it. For SCRAM credentials, use the users create command as a super user that has a certificate or a PLAIN password.";

    /** In the metadata directory while a recovery from a bucket is unfinished. */
    public static final String RECOVERY_JOURNAL = "kagami.recovery";

    private ClusterReader() {}

    public static void refuseUnfinishedRecovery(Path directory) {
        if (Files.exists(directory.resolve(RECOVERY_JOURNAL))) {
            throw new StoreFault(
                    "A recovery from a bucket into " + directory + " is unfinished. Run kagami bucket recover again."
                            + " To abandon it, empty this directory and the log directories.");
        }
    }

    /** An offline tool would found a cluster of one in the empty directory of a node that is configured to join others. */
    public static void requireUsableOffline(Path directory, boolean standalone) {
        refuseUnfinishedRecovery(directory);
        if (!standalone && !FileRaftStore.belongsToGroup(directory)) {
            throw new StoreFault(NOT_OFFLINE);
        }
    }

    /** Whether the directory holds the metadata of a Kagami. */
    public static boolean isMetadata(Path directory) {
        return FileRaftStore.belongsToGroup(directory);
    }

    /**
     * The newest state; that of an empty cluster when the directory is absent or new.
     *
     * @throws StoreFault when the files cannot be read, or the node is not the only voter
     */
    public static ClusterState read(Path directory) {
        if (!isMetadata(directory)) {
            return ClusterState.EMPTY;
        }
        ClusterMachine machine = new ClusterMachine((session, number, before, applied) -> {}, Runnable::run);
        if (!FileRaftStore.replayOffline(directory, machine)) {
            throw new StoreFault(directory + ": " + NOT_OFFLINE);
        }
        machine.applied();
        return machine.state();
    }
}
