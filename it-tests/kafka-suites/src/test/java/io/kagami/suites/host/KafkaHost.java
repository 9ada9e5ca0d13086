package io.kagami.suites.host;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Properties;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.storage.Formatter;

/** The {@link Host} of the control. */
public final class KafkaHost {
    private KafkaHost() {}

    public static void main(String[] args) throws IOException {
        Host.serve(args[0], KafkaHost::start);
    }

    private static AutoCloseable start(Path file) throws Exception {
        Properties keys = Utils.loadProps(file.toString());
        KafkaConfig config = KafkaConfig.fromProps(keys, false);
        // The test kits of 4.4 have formatted theirs.
        new Formatter()
                .setClusterId(keys.getProperty("cluster.id"))
                .setNodeId(config.nodeId())
                .setDirectories(config.logDirs())
                .addDirectory(config.metadataLogDir())
                .setMetadataLogDirectory(config.metadataLogDir())
                .setControllerListenerName(config.controllerListenerNames().getFirst())
                .setIgnoreFormatted(true)
                .run();
        KafkaRaftServer server = new KafkaRaftServer(config, Time.SYSTEM);
        server.startup();
        return server::shutdown;
    }
}
