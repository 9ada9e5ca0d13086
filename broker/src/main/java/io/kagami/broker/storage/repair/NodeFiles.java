package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.Cluster;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileCheck;
import io.kagami.mirror.credentials.MirrorCredentials;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** The scrub of all files of a node that belong to no segment. Each owner of such files adds itself when it starts. */
public final class NodeFiles implements FileScrub {
    public interface Owner {
        void scrub(FileCheck check, Pace pace) throws Pace.Stopped;
    }

    private final List<Owner> owners = new CopyOnWriteArrayList<>();

    public void add(Owner owner) {
        owners.add(owner);
    }

    public void addKeyFile(MirrorCredentials credentials, Cluster cluster, Path metadataDirectory) {
        credentials.rememberKeys();
        add((check, pace) -> {
            Map<String, Map<String, String>> configs = new TreeMap<>();
            cluster.image().mirrors().forEach((name, mirror) -> configs.put(name, mirror.configs()));
            credentials.scrubKeys(configs, metadataDirectory, check);
        });
    }

    @Override
    public Result run(Pace pace) throws Pace.Stopped {
        FileCheck check = new FileCheck();
        for (Owner owner : owners) {
            owner.scrub(check, pace);
            pace.spent(check.takeBytesRead());
        }
        return new Result(check.repaired(), check.unrepaired(), check.skipped());
    }
}
